package wizard

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// noun describes a type of object that the user chooses by name.
type noun[T any] struct {
	word     string // also the name of its flag
	proposed string // name for the first one
	ref      func(T) Ref
}

var (
	tenants  = noun[types.Tenant]{"tenant", DefaultTenant, func(t types.Tenant) Ref { return Ref{t.ID, t.Name} }}
	projects = noun[types.Project]{"project", DefaultProject, func(p types.Project) Ref { return Ref{p.ID, p.Name} }}
	clusters = noun[types.Cluster]{"cluster", DefaultCluster, func(c types.Cluster) Ref { return Ref{c.ID, c.Name} }}
)

// findOrName returns the object that a flag names. Without the flag it returns the preferred object,
// or else any. If it returns nil, name is that of the object to create.
func findOrName[T any](r *run, n noun[T], all []T, name *string, preferred Ref) (*T, error) {
	if *name == "" && len(all) == 0 {
		return nil, r.Terminal.Ask(Question{Flag: n.word, Prompt: "Name of the " + n.word, Value: name, Fallback: n.proposed})
	}
	i := slices.IndexFunc(all, func(v T) bool { return n.ref(v).Name == cmp.Or(*name, n.proposed) })
	if i < 0 { // a new one with this name would be refused
		i = slices.IndexFunc(all, func(v T) bool { return strings.EqualFold(n.ref(v).Name, cmp.Or(*name, n.proposed)) })
	}
	if *name == "" {
		current := slices.IndexFunc(all, func(v T) bool { return preferred.ID != "" && n.ref(v).ID == preferred.ID })
		if i = max(i, 0); current >= 0 {
			i = current
		}
	}
	if i < 0 {
		return nil, nil
	}
	*name = n.ref(all[i]).Name
	r.Terminal.Say("Using %s %s", n.word, *name)
	return &all[i], nil
}
