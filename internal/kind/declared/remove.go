package declared

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A leader drains a surplus node and takes its vote. Then the node leaves, the leader forgets it,
// and its VM is deleted. A node that is gone is neither drained nor asked to leave.

// removalSteps returns a leader's steps to remove nodes, and to take back those that are wanted again.
func (p *planner) removalSteps(leader *node, in scope) (steps []plan.Step) {
	g := p.groupOf(leader)
	for _, n := range p.InCharge(g, p.Wanted) {
		name, undo := n.Spec.Name, in.kind.role(n.Spec.Role).Return
		if undo != nil && hasAddress(n) && (leader.ToldTo(lifecycle.Drain.Step(name)) || leader.ToldTo(lifecycle.Return.Step(name))) {
			in.Subject = p.facts(n)
			steps = append(steps, undo.step(in, lifecycle.Return.Step(name), "Take back "+name))
		}
	}
	evictions := lifecycle.Evictions(leader, p.InCharge(g, p.leaving), func(n *node) lifecycle.Eviction { return p.eviction(n, in) })
	return slices.Concat(nodestate.InLane(nodestate.LaneDrain, steps...), p.heritageSteps(leader, in), evictions)
}

// eviction uses the scripts in the leader's image, because that is where they run.
func (p *planner) eviction(n *node, in scope) (stages lifecycle.Eviction) {
	name, r := n.Spec.Name, in.kind.role(n.Spec.Role)
	in.Subject = p.facts(n)
	if r.Drain != nil && !n.Health.Gone() {
		stages = append(stages, lifecycle.Stage{Step: r.Drain.step(in, lifecycle.Drain.Step(name), "Drain "+name), Patient: true})
	}
	if r.Demote != nil {
		stages = append(stages, lifecycle.Stage{Step: r.Demote.step(in, lifecycle.Demote.Step(name), "Demote "+name)})
	}
	if n.Health.Gone() || n.Did(stepLeave) {
		stages = append(stages, lifecycle.Stage{Step: r.Forget.step(in, lifecycle.Remove.Step(name), "Remove "+name+" from "+in.kind.spec.Words.Cluster)})
	}
	return stages
}

// leaderHasDone reports whether the leader has done a step for a leaving node, if there is one.
func (p *planner) leaderHasDone(n *node, step string) bool {
	leader := p.groupOf(n).Leader
	return leader != nil && (leader.Done(step) || !leader.Planned(step))
}

// drained reports whether a leaving node has handed over its work.
func (p *planner) drained(n *node) bool { return p.leaderHasDone(n, lifecycle.Drain.Step(n.Spec.Name)) }

// mayLeave reports whether it is a surplus node's turn to run its last script.
func (p *planner) mayLeave(n *node) bool {
	switch {
	case n.Wanted || n.Health.Gone():
		return false
	case n.Departure == lifecycle.Dismissed, n.ToldTo(stepLeave), p.handsOver(n):
		return true
	}
	return slices.Contains(p.leaving, n) && p.drained(n) && !n.StillServes && p.leaderHasDone(n, lifecycle.Demote.Step(n.Spec.Name))
}

// handsOver reports whether the only node of a group must stop now, so that its successor can start.
func (p *planner) handsOver(n *node) bool {
	return n.StopsFirst && n.Known && p.isLast(n) && p.HandOver(n)
}

// heritageSteps use the scripts in the leader's image, like an eviction.
func (p *planner) heritageSteps(leader *node, in scope) []plan.Step {
	bequeath := func(n *node) plan.Step {
		in.Subject = p.facts(n)
		return in.kind.role(n.Spec.Role).Bequeath.step(in, "", "")
	}
	inherit := func(n *node, heritage string) plan.Step {
		in.Subject = p.facts(n)
		step := in.kind.role(n.Spec.Role).Inherit.step(in, "", "")
		step.Command.Stdin = []byte(heritage + "\n")
		return step
	}
	return p.Heritages(p.groupOf(leader), bequeath, inherit)
}
