package swarm

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// planner sets the plans of the nodes.
type planner struct {
	*lifecycle.Cluster
	endpoint netip.Addr
	// leaving are the nodes to remove from the swarm now.
	leaving nodeList
}

// setPlans sets the plans of all nodes, and returns the condition about outbound access, if
// there is one.
func (p *planner) setPlans() []model.Condition {
	p.planLeader() // first, because the other plans depend on the leader's progress
	p.planOthers()
	egress := p.rollOut()
	rules := firewall.New(*p.View, overlayPort)
	for _, n := range p.All {
		rules.Protect(&n.State)
	}
	p.Mend(p.remedy)
	return egress
}

// planLeader sets the leader's plan, which includes the work for the whole cluster.
func (p *planner) planLeader() {
	n := p.Control.Leader
	if n == nil {
		return
	}
	steps := slices.Concat(p.steps(n, n.Told(stepJoin)), nodestate.InLane(nodestate.LaneMembership, p.tokenStep()), p.removalSteps())
	if p.Wanted.Every(lifecycle.IsMember) {
		steps = append(steps, p.nodesStep())
	}
	n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps, Observe: observations(p.Cluster, n)})
}

// planOthers sets the plans of the other nodes. They prepare themselves at once, and join
// the swarm as soon as they can.
func (p *planner) planOthers() {
	forManagers, forWorkers, ok := joinTokens(p.Control)
	managers, next := remotes(p.Control), p.Control.NextToJoin()
	for _, n := range p.All {
		if n == p.Control.Leader || !n.Address().IsValid() {
			continue
		}
		join := n.Told(stepJoin) // reuse the join step that the node already received
		switch {
		case p.mayLeave(n):
			var steps []plan.Step
			if n.Spec.Role == RoleManager {
				steps = append(steps, floating.Release())
			}
			steps = append(steps, script(stepLeave, "Leave the swarm", leaveScript))
			n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: steps})
			continue
		case !n.Wanted && !n.Founder && join == nil: // it was never part of the swarm
			continue
		case n.Member || !ok:
		case n.Spec.Role == nodespec.RoleWorker:
			step := p.joinStep(n, forWorkers, managers)
			join = &step
		case n == next:
			step := p.joinStep(n, forManagers, managers)
			join = &step
		}
		n.SetPlan(plan.Plan{NodeID: n.Node.VM.ID, Steps: p.steps(n, join), Observe: observations(p.Cluster, n)})
	}
}

// steps returns the steps of a node that is not being removed.
func (p *planner) steps(n *node, join *plan.Step) []plan.Step {
	steps := p.engineSteps(n)
	switch {
	case n.Founder:
		steps = append(steps, n.Once(p.initStep(n)))
	case join != nil:
		steps = append(steps, n.Once(*join))
	default:
		return steps
	}
	if n.Spec.Role == RoleManager {
		steps = append(steps, serveStep(n))
		switch {
		case !n.Up:
		case slices.Contains(p.leaving, n): // release the address before the manager is demoted
			steps = append(steps, floating.Release())
		case p.Holders().Admits(&n.State):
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
	return p.Holders().Hold(&n.State, p.endpoint, p.View.Subnet, pingScript)
}
