package lifecycle

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// ownEndpoint decides for a cluster whose clients come through the user's load balancer or DNS name. Pleiad cannot
// change either, so a node that works leaves in two stages, both of which --force skips:
//
//  1. It keeps all its duties until the load balancer checks every node that stays.
//  2. After its drain it fails its own check, but keeps running until the endpoint serves without it.
type ownEndpoint struct{ *Cluster }

func (c ownEndpoint) exists() bool { return c.View.Cluster.EndpointHost != "" }

func (c ownEndpoint) isPatient() bool { return c.exists() && !c.View.Cluster.ForceDrain }

// targetState is zero for a node that does not report.
func targetState(n *Node) plan.TargetState {
	if n.Node == nil || n.Node.Report == nil || n.Node.Report.Facts.Target == nil || !n.Health.Responsive() {
		return plan.TargetState{}
	}

	return *n.Node.Report.Facts.Target
}

func (c ownEndpoint) nodes() Nodes {
	return c.All.Where(func(n *Node) bool { return n.group == c.Control && n.Address().IsValid() })
}

// targets is nil for a cluster with a floating address.
func (c ownEndpoint) targets() (all []model.EndpointTarget) {
	if !c.exists() {
		return nil
	}

	for _, n := range c.nodes() {
		all = append(all, model.EndpointTarget{
			Node: n.Spec.Name, Address: n.Address().String(), Serves: targetState(n).Serves, Leaving: !n.Wanted,
			HealthCheck: fmt.Sprint("http://", netip.AddrPortFrom(n.Address(), model.TargetCheckPort), model.TargetCheckPath),
		})
	}

	return all
}

// extendPlans tells all nodes that have a plan where the control plane is.
func (c ownEndpoint) extendPlans() {
	if !c.exists() {
		return
	}

	e := plan.Endpoint{Host: c.View.Cluster.EndpointHost, Port: c.Port}
	for _, n := range c.nodes() {
		e.Targets = append(e.Targets, n.Address())
	}
	slices.SortFunc(e.Targets, netip.Addr.Compare)

	for _, n := range c.All {
		if e.Own = n.Address(); e.Own.IsValid() && len(n.Plan.Steps) > 0 {
			targets, follow := floating.Follow(e)
			n.Prepend(follow)
			n.Prepend(targets)
		}
	}
}

// obstacle says what a surplus node waits for in the first stage, or "". If nobody checks that node, there is no load balancer.
func (c ownEndpoint) obstacle(n *Node) string {
	if !c.isPatient() || !isUseful(n) || !targetState(n).Checked {
		return ""
	}

	unknown := c.nodes().First(func(o *Node) bool { return o.Wanted && o.Health.Responsive() && !targetState(o).Checked })
	if unknown == nil {
		return ""
	}

	return fmt.Sprintf("the load balancer of %s to check the new target %s (%s)", c.View.Cluster.EndpointHost, unknown.Address(), unknown.Spec.Name)
}

// delay describes a node that waits for the endpoint in either stage, or is "". Its successor may be waiting for its disk meanwhile.
func (c ownEndpoint) delay() string {
	for _, n := range c.Control.Nodes.Where(func(n *Node) bool { return !n.Wanted }) {
		switch {
		case n.StillServes && n.Did(floating.StepWithdraw):
			return c.Activity(n)
		case !n.Exit.Granted() && c.obstacle(n) != "":
			return n.Spec.Name + " waits for " + c.obstacle(n)
		}
	}

	return ""
}

// lingers reports whether a leaving node has a second stage. It has none if no other node could serve meanwhile.
func (c ownEndpoint) lingers(n *Node) bool {
	if !c.isPatient() || n.group != c.Control || !n.Health.Responsive() {
		return false
	}

	canServe := func(o *Node) bool { return o != n && isUseful(o) && holdsAddress(o) }

	return (n.ToldTo(floating.StepWithdraw) || isUseful(n) && holdsAddress(n)) && c.Control.Nodes.Any(canServe)
}

// Release returns the steps with which a control plane node stops serving the endpoint.
func Release(c *Cluster, n *Node) []plan.Step {
	if (ownEndpoint{c}).lingers(n) {
		return floating.ReleaseSlowly()
	}

	return []plan.Step{floating.Release()}
}
