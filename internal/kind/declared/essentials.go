package declared

import (
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const observeMissing = "missing"

// guardsEssentials reports whether a node looks for what users have deleted. All members of a role do,
// because only one of them may be able to put it back, such as a database's primary.
func guardsEssentials(c *cluster, n *node) bool {
	r := c.roleOf(n)
	return r.Missing != nil && r.hasServed(n) && c.View.Cluster.State != model.ClusterCreating
}

// guardEssentials extends a node's plan with the scripts missing and putBack.
func (r *role) guardEssentials(n *node, in scope, out *plan.Plan) {
	out.Observe = append(out.Observe, plan.Observation{ID: observeMissing, IntervalSeconds: lifecycle.ObserveEvery, Argv: r.Missing.exec(in)})
	out.Steps = append(out.Steps, n.PutBack(missingOn(n), func() plan.Step { return r.PutBack.step(in, "", "Put back what was deleted") })...)
}

func missingOn(n *node) (names []string) {
	for line := range strings.Lines(n.Look(observeMissing).Output) {
		if name := strings.TrimSpace(line); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// essentialsConditions needs the result of only one node. Other conditions name those that cannot look.
func essentialsConditions(c *cluster) []model.Condition {
	guards := c.All.Where(func(n *node) bool { return guardsEssentials(c, n) })
	if len(guards) == 0 {
		return nil
	}
	if n := guards.First(func(n *node) bool { return len(missingOn(n)) > 0 }); n != nil {
		return []model.Condition{c.Confirm(n.MissingCondition(missingOn(n)), n.Look(observeMissing))}
	}
	sight := guards.WorstSight(observeMissing)
	if n := guards.First(func(n *node) bool { return n.Look(observeMissing).Current() }); n != nil {
		sight = n.Look(observeMissing)
	}
	return c.Observed(lifecycle.ConditionSystem, sight, func(string) model.Condition {
		return model.Condition{Type: lifecycle.ConditionSystem, Status: "True", Reason: "Installed", Message: "nothing that Pleiad needs in the cluster is missing"}
	})
}
