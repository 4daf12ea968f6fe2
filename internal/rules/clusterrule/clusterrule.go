// Package clusterrule finds the rules of a project that a cluster breaks.
package clusterrule

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/sources"
	"github.com/pleiad/pleiad/internal/model"
)

// The names of the rules.
const (
	Backups            = "backups"
	ThreeVoters        = "threeVoters"
	DeletionProtection = "deletionProtection"
	AllowedSources     = "allowedSources"
	Types              = "types"
	Flavors            = "flavors"
)

// titles are for messages, in which the command line would turn the name of a field into that of a flag.
var titles = map[string]string{ThreeVoters: "three voters", DeletionProtection: "deletion protection", AllowedSources: "allowed sources"}

const minVoters = 3

// Subject is a cluster with what the rules need to know about it.
type Subject struct {
	*model.Cluster
	Kind model.ClusterKind
	// ImageIsTooOld is set if its type has backups, but its image cannot take them.
	ImageIsTooOld bool
	// Provider is the cluster whose etcd nodes it uses, if any.
	Provider *model.Cluster
}

// Breach also has the advice for a request that is refused.
type Breach struct {
	model.RuleBreach
	instead string
}

// Breaches returns all ways in which a cluster breaks rules.
func Breaches(r model.ClusterRules, s Subject) (all []Breach) {
	if len(r.Types) > 0 {
		all = append(all, s.checkType(r.Types)...)
	}
	if r.Backups {
		all = append(all, s.checkBackups()...)
	}
	if r.ThreeVoters {
		all = append(all, s.checkVoters()...)
	}
	if r.DeletionProtection && !s.DeletionProtection {
		all = append(all, s.breach(DeletionProtection, "it has no deletion protection",
			"run 'pleiad cluster protect "+s.Name+"'", "pass --deletion-protection")...)
	}
	if r.AllowedSources && isOpen(s.AllowedSources) {
		all = append(all, s.breach(AllowedSources, "everybody may connect to it",
			"run 'pleiad cluster update "+s.Name+" --allowed-sources LIST'", "name those who may with --allowed-sources")...)
	}
	if len(r.Flavors) > 0 {
		all = append(all, s.checkFlavors(r.Flavors)...)
	}
	return all
}

// Added returns the breaches that a change brings. A cluster that breaks a rule can so still be changed in other ways.
// Deletion protection is left out, because nobody could delete a cluster otherwise.
func Added(r model.ClusterRules, before, after Subject) []Breach {
	r.DeletionProtection = false
	known := Breaches(r, before)
	return slices.DeleteFunc(Breaches(r, after), func(b Breach) bool {
		return slices.ContainsFunc(known, func(old Breach) bool { return old.Rule == b.Rule && old.Flavor == b.Flavor })
	})
}

// Refusal returns one error that names each broken rule, or nil.
func Refusal(project string, all []Breach) error {
	if len(all) == 0 {
		return nil
	}

	var names, causes, advice []string
	for _, b := range all {
		names, advice = append(names, b.Rule), append(advice, b.instead)
		causes = append(causes, fmt.Sprintf("the rule %q (%s)", cmp.Or(titles[b.Rule], b.Rule), b.Message))
	}

	return model.Errorf(model.CodeRuleBroken, "cluster %s would break %s of project %s", all[0].ClusterName, strings.Join(causes, " and "), project).
		With("rules", strings.Join(slices.Compact(names), ",")).
		WithAction("%s; or ask an owner of the tenant to change the rules", strings.Join(slices.Compact(advice), "; "))
}

func (s Subject) breach(rule, message, action, instead string) []Breach {
	return []Breach{{model.RuleBreach{ClusterID: s.ID, ClusterName: s.Name, Rule: rule, Message: message, Action: action}, instead}}
}

func (s Subject) checkType(allowed []string) []Breach {
	if slices.ContainsFunc(allowed, func(name string) bool { return model.ClusterTypeOf(name) == s.Type }) {
		return nil
	}
	return s.breach(Types, "its type is "+string(s.Type), "move its work to a cluster of the type "+input.Alternatives(allowed),
		"choose the type "+input.Alternatives(allowed))
}

func (s Subject) checkBackups() []Breach {
	switch {
	case !s.Kind.Has(model.FeatureBackups):
		return s.breach(Backups, "its type has no backups", "move its work to a type that has backups", "choose a type that has backups")
	case s.ImageIsTooOld:
		return s.breach(Backups, "its image is too old for backups", "upgrade it to a newer image", "choose a newer image")
	case s.BackupSchedule.Disabled:
		return s.breach(Backups, "its scheduled backups are off", "run 'pleiad cluster backup schedule "+s.Name+" --on'", "keep them on")
	}
	return nil
}

func (s Subject) checkVoters() []Breach {
	owner, group := s.Cluster, model.GroupControlPlane
	if s.Provider != nil {
		owner = s.Provider
	}

	count := owner.ControlPlane.Count
	if owner.Service.Count > 0 {
		count, group = owner.Service.Count, model.GroupService
	}
	if count >= minVoters {
		return nil
	}

	message, role := "it has "+model.Count(count, "voter"), s.Kind.RoleIn(group)
	if role == nil || len(role.Counts) > 0 && slices.Max(role.Counts) < minVoters {
		return s.breach(ThreeVoters, message, "move its work to a type that can have three", "choose a type that can have three")
	}

	flag := fmt.Sprintf("--role %s=%d", role.Name, minVoters)
	resize := "run 'pleiad cluster resize " + owner.Name + " " + flag + "'"
	if s.Provider != nil {
		return s.breach(ThreeVoters, message, resize, resize)
	}
	return s.breach(ThreeVoters, message, resize, "ask for three with "+flag)
}

func (s Subject) checkFlavors(allowed []string) (all []Breach) {
	for _, name := range s.GroupNames() {
		group, pool := s.Group(name), s.Pool(name)
		isUsed := group.Count > 0 || pool != nil && pool.Autoscales()
		isIt := func(flavor string) bool { return strings.EqualFold(flavor, group.Flavor) }
		isKnown := slices.ContainsFunc(all, func(b Breach) bool { return isIt(b.Flavor) })
		if !isUsed || isKnown || slices.ContainsFunc(allowed, isIt) {
			continue
		}

		choices := input.Alternatives(allowed)
		found := s.breach(Flavors, "it has nodes of the flavor "+group.Flavor,
			"change them to "+choices+"; see /manual/use/changes on the server", "choose the flavor "+choices)
		found[0].Flavor = group.Flavor
		all = append(all, found...)
	}
	return all
}

func isOpen(list string) bool {
	parsed, err := sources.Parse(list)
	return err != nil || slices.ContainsFunc(parsed.Ranges, func(r netip.Prefix) bool { return r.Bits() == 0 })
}
