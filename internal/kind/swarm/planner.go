package swarm

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// planner sets the plans of the nodes.
type planner struct {
	view    *kind.View
	nodes   *nodeSet
	control *controlPlane
	quorum  *quorum
	removal *removal
}

// setPlans sets the plans of all nodes, and returns the condition about outbound access, if
// there is one.
func (p *planner) setPlans() []model.Condition {
	p.planLeader() // first, because the other plans depend on the leader's progress
	p.planOthers()
	return p.rollOut()
}

// planLeader sets the leader's plan, which includes the work for the whole cluster.
func (p *planner) planLeader() {
	n := p.control.leader
	if n == nil {
		return
	}
	steps := append(p.steps(n, n.Told(stepJoin)), p.tokenStep())
	steps = append(steps, p.removal.steps()...)
	if p.nodes.allJoined() {
		steps = append(steps, p.nodesStep())
	}
	n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps, Observe: p.observations()})
}

// planOthers sets the plans of the other nodes. They prepare themselves at once, and join
// the swarm as soon as they can.
func (p *planner) planOthers() {
	forManagers, forWorkers, ok := p.control.tokens()
	remotes, next := p.control.remotes(), p.control.nextToJoin()
	for _, n := range p.nodes.all {
		if n == p.control.leader || !n.Address().IsValid() {
			continue
		}
		join := n.Told(stepJoin) // reuse the join step that the node already received
		switch {
		case p.removal.mayLeave(n):
			var steps []plan.Step
			if n.Spec.Role == RoleManager {
				steps = append(steps, floating.Release())
			}
			steps = append(steps, script(stepLeave, "Leave the swarm", leaveScript))
			n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps})
			continue
		case !n.wanted && !n.founder && join == nil: // it was never part of the swarm
			continue
		case n.joined() || !ok:
		case n.Spec.Role == nodespec.RoleWorker:
			step := p.joinStep(n, forWorkers, remotes)
			join = &step
		case n == next:
			step := p.joinStep(n, forManagers, remotes)
			join = &step
		}
		n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: p.steps(n, join)})
	}
}

// steps returns the steps of a node that is not being removed.
func (p *planner) steps(n *node, join *plan.Step) []plan.Step {
	steps := p.engineSteps(n)
	switch {
	case n.founder:
		steps = append(steps, n.Once(p.initStep(n)))
	case join != nil:
		steps = append(steps, n.Once(*join))
	default:
		return steps
	}
	if n.Spec.Role == RoleManager {
		steps = append(steps, serveStep(n))
		switch {
		case !n.up:
		case slices.Contains(p.removal.leaving(), n): // release the address before the manager is demoted
			steps = append(steps, floating.Release())
		case p.holders().Admits(&n.State):
			steps = append(steps, p.holdSteps(n)...)
		}
	}
	return steps
}

// pingScript succeeds while the node's Engine answers.
const pingScript = `#!/bin/sh
exec curl --silent --fail --max-time 2 --output /dev/null --unix-socket /run/docker.sock http://docker/_ping
`

// holdSteps returns the steps for a manager that may hold the API's address.
func (p *planner) holdSteps(n *node) []plan.Step {
	return floating.Hold(*n.Node, p.control.endpoint, p.view.Subnet, p.holders().Peers(&n.State), pingScript)
}

// holders returns the nodes that share the API's address.
func (p *planner) holders() floating.Group {
	var g floating.Group
	for _, n := range p.nodes.all {
		if n.Spec.Role == RoleManager && n.Node != nil {
			g = append(g, floating.Member{State: &n.State, Up: n.up})
		}
	}
	return g
}

// observations makes the leader observe the swarm's nodes, more often while one is silent. To
// save CPU there are no observations while a swarm is being created.
func (p *planner) observations() []plan.Observation {
	interval := 30
	if slices.ContainsFunc(p.nodes.all, func(n *node) bool { return n.joined() && n.Health.Silence() >= nodestate.SuspectAfter }) {
		interval = 10
	} else if p.view.Cluster.State == model.ClusterCreating {
		return nil
	}
	return []plan.Observation{{ID: observeDown, IntervalSeconds: interval, Argv: []string{"sh", "-c", downScript}}}
}
