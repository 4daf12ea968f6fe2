package cli

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/client/types"
)

// verdict is how the commands of a noun show the server's verdict on the health of its objects.
type verdict[T any] struct {
	of func(T) *types.Health
	// command tells more about an object whose name follows.
	command string
}

// health returns the zero value if the server gives no verdict.
func (v verdict[T]) health(item T) types.Health {
	if v.of == nil {
		return types.Health{}
	}
	return *cmp.Or(v.of(item), &types.Health{})
}

// column is for lists.
func (v verdict[T]) column() column[T] {
	return column[T]{"Health", func(item T) string { return string(v.health(item).Status) }}
}

// detail is for a single object.
func (v verdict[T]) detail() column[T] {
	return column[T]{"Health", func(item T) string {
		h := v.health(item)
		text := string(h.Status)
		if h.Problem != "" {
			text += ": " + oneLine(h.Problem)
		}
		if h.Action != "" {
			text += "\n  Next: " + oneLine(h.Action)
		}
		return text
	}}
}

// hint ends a list with the command for the first object that has a problem.
func (v verdict[T]) hint(p *printer, items []T, refOf func(T) ref) {
	ill := slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		return v.health(item).Problem == "" || v.health(item).Status == types.HealthPending
	})
	if len(ill) == 0 {
		return
	}

	first := refOf(ill[0])
	p.say("Not healthy: %d. To see why, run 'pleiad %s %s'", len(ill), v.command, cmp.Or(oneLine(first.Name), first.ID))
}

var clusterReadyNodes = column[types.Cluster]{"Ready nodes", func(c types.Cluster) string {
	if c.Health == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", c.Health.ReadyNodes, c.Health.Nodes)
}}
