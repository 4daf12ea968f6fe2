package swarm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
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

// removal decides when surplus nodes are powered off, removed from the swarm, and deleted.
type removal struct {
	cluster *model.Cluster
	nodes   *nodeSet
	control *controlPlane
	quorum  *quorum
}

// leaving returns the nodes to remove from the swarm now, first those that are gone. A
// silent node is powered off first, unless the swarm needs it for its quorum.
func (r *removal) leaving() nodeList {
	var gone, alive nodeList
	managers := 0
	for _, n := range r.nodes.surplus {
		switch {
		case n.Node.VM.Deleting || !n.mayBeKnown() || n == r.control.leader:
		case n.Spec.Role == RoleManager && (managers > 0 || !n.ToldTo(stepLeave) && !r.quorum.holdsWithout(n)):
		case n.Health.Gone():
			gone = append(gone, n)
		case n.Node.VM.PowerOff, n.Health.LongSilent() && r.quorum.mayStop(n): // wait until it is powered off
		case n.Health.MoveReason() != "" && n.joined() && !n.Health.LongSilent() && !r.replaced(n): // wait for its replacement
		default:
			alive = append(alive, n)
		}
		if n.Spec.Role == RoleManager && len(gone)+len(alive) > 0 {
			managers++
		}
	}
	out := append(gone, alive...)
	return out[:min(len(out), nodestate.MaxLeaving)]
}

// replaced reports whether the wanted nodes can do the work of n, which for a manager includes
// holding the API's address.
func (r *removal) replaced(n *node) bool {
	lacksAddress := func(o *node) bool { return o.Spec.Role == RoleManager && !o.ToldTo(floating.StepHold) }
	return r.nodes.allJoined() && (n.Spec.Role != RoleManager || !slices.ContainsFunc(r.nodes.wanted, lacksAddress))
}

// steps returns the leader's steps to remove nodes, and to reactivate nodes that are
// wanted again.
func (r *removal) steps() []plan.Step {
	var steps []plan.Step
	for _, n := range r.nodes.wanted {
		name := n.Spec.Name
		if r.control.leader.ToldTo(stepDrain(name)) || r.control.leader.ToldTo(stepReturn(name)) {
			wait := 0
			if n.joined() { // it may have to join again
				wait = drainSeconds
			}
			steps = append(steps, script(stepReturn(name), "Allow tasks on "+name+" again", returnScript, name, availability(r.cluster, n), fmt.Sprint(wait)))
		}
	}
	for _, n := range r.leaving() {
		name := n.Spec.Name
		forVM := func(step plan.Step) plan.Step { // a new VM with the same name is another node
			step.Command.Env = []string{"PLEIAD_VM=" + n.Node.VM.ID}
			return step
		}
		wait := drainSeconds
		if r.cluster.ForceDrain {
			wait = 0
		}
		if !n.Health.Gone() { // tasks of a lost node already run elsewhere
			steps = append(steps, forVM(script(stepDrain(name), "Drain "+name, drainScript, name, fmt.Sprint(wait))))
		}
		if n.Spec.Role == RoleManager {
			steps = append(steps, forVM(script(stepDemote(name), "Demote "+name+" to a worker", demoteScript, name)))
		}
		if n.Health.Gone() || n.did(stepLeave) {
			steps = append(steps, forVM(script(stepRemove(name), "Remove "+name+" from the swarm", removeScript, name)))
		}
	}
	return steps
}

// mayLeave reports whether the node has been drained and, if it was a manager, demoted, so
// that it can leave.
func (r *removal) mayLeave(n *node) bool {
	if n.wanted || n.Health.Gone() {
		return false
	}
	last := stepDrain(n.Spec.Name)
	if n.Spec.Role == RoleManager {
		last = stepDemote(n.Spec.Name)
	}
	return n.ToldTo(stepLeave) || (r.control.leader != nil && r.control.leader.Done(last))
}

// stoppable returns the ids of surplus nodes to power off because they are silent.
func (r *removal) stoppable() []string {
	var ids []string
	for _, n := range r.nodes.surplus {
		if n.mayBeKnown() && n.Health.Stoppable() && r.quorum.mayStop(n) {
			ids = append(ids, n.Node.VM.ID)
		}
	}
	return ids
}

// removable returns the ids of the nodes that have been removed from the swarm, or were
// never part of it.
func (r *removal) removable() []string {
	var ids []string
	for _, n := range r.nodes.surplus {
		if !n.Node.VM.Deleting && (!n.mayBeKnown() || (r.control.apiUp() && r.control.leader.Done(stepRemove(n.Spec.Name)))) {
			ids = append(ids, n.Node.VM.ID)
		}
	}
	return ids
}
