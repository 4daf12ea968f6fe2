package swarm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/plan"
)

// This file contains the removal of surplus nodes. The leader drains them and demotes
// managers. Then they leave the swarm, the leader removes their entries, and their VMs are
// deleted. Nodes that are gone only have their entries removed.

// Ids of the leader's steps for a surplus node.
func stepDrain(name string) string  { return "drain/" + name }
func stepDemote(name string) string { return "demote/" + name }
func stepRemove(name string) string { return "remove/" + name }
func stepReturn(name string) string { return "return/" + name }

// isRemovalStep reports whether a step removes a node.
func isRemovalStep(step string) bool {
	return slices.ContainsFunc([]func(string) string{stepDrain, stepDemote, stepRemove, stepReturn},
		func(id func(string) string) bool { return strings.HasPrefix(step, id("")) })
}

// removalSteps returns the leader's steps to remove nodes, and to reactivate nodes that are
// wanted again.
func (p *planner) removalSteps() []plan.Step {
	var steps []plan.Step
	leader := p.Control.Leader
	for _, n := range p.Wanted {
		name := n.Spec.Name
		if leader.ToldTo(stepDrain(name)) || leader.ToldTo(stepReturn(name)) {
			wait := 0
			if n.Member { // it may have to join again
				wait = drainSeconds
			}
			steps = append(steps, script(stepReturn(name), "Allow tasks on "+name+" again", returnScript, name, availability(p.View.Cluster, n), fmt.Sprint(wait)))
		}
	}
	return append(nodestate.InLane(nodestate.LaneDrain, steps...), lifecycle.Evictions(leader, p.leaving, p.eviction)...)
}

func (p *planner) eviction(n *node) (stages lifecycle.Eviction) {
	name, wait := n.Spec.Name, drainSeconds
	if p.View.Cluster.ForceDrain {
		wait = 0
	}
	if !n.Health.Gone() { // tasks of a lost node already run elsewhere
		stages = append(stages, lifecycle.Stage{Step: script(stepDrain(name), "Drain "+name, drainScript, name, fmt.Sprint(wait)), Patient: true})
	}
	if n.Spec.Role == RoleManager {
		stages = append(stages, lifecycle.Stage{Step: script(stepDemote(name), "Demote "+name+" to a worker", demoteScript, name)})
	}
	if n.Health.Gone() || n.Did(stepLeave) {
		stages = append(stages, lifecycle.Stage{Step: script(stepRemove(name), "Remove "+name+" from the swarm", removeScript, name)})
	}
	return stages
}

// mayLeave reports whether the node has been drained and, if it was a manager, demoted, so
// that it can leave.
func (p *planner) mayLeave(n *node) bool {
	if n.Wanted || n.Health.Gone() {
		return false
	}
	last := stepDrain(n.Spec.Name)
	if n.Spec.Role == RoleManager {
		last = stepDemote(n.Spec.Name)
	}
	return n.ToldTo(stepLeave) || (p.Control.Up() && p.Control.Leader.Done(last))
}
