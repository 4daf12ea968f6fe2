package lifecycle

import (
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/model"
)

// Budget decides which nodes a cluster can spare. Whatever takes a node down asks it first, and each grant is
// stored as a [model.Disruption] before any node hears of it. So a node is down if it was seen to fail, or if it has a grant.
//
// A node that has failed costs nothing. Users ask first in each decision, and background work gets what is left.
type Budget struct {
	c *Cluster
	// records are the cluster's disruptions as of this decision. noted and ended are the differences from the stored ones.
	records, noted, ended model.Disruptions
}

// Claim asks the budget to interrupt a node.
type Claim struct {
	// Operation and Reason are as in model.Disruption.
	Operation, Reason string
	// Steps are the ids of the steps that interrupt the node, and that wait until it serves again.
	Steps []string
	// Vital is set if a group cannot finish a change of its members without the interruption.
	Vital bool
}

// EgressClaim is for a restart with other certificates or another proxy.
var EgressClaim = Claim{
	Operation: model.OpReconfigureNode, Reason: "it restarts with new outbound access", Steps: []string{egress.StepApply, egress.StepBack},
}

// Take grants a claim if the cluster can spare the node now, and reports whether it has.
func (b *Budget) Take(n *Node, claim Claim) bool {
	allowed := b.Allows(n, claim)
	if allowed {
		b.Grant(n, claim)
	}
	return allowed
}

// Allows reports whether Take would grant a claim.
func (b *Budget) Allows(n *Node, claim Claim) bool {
	switch {
	case isDown(n):
		return true
	case claim.Operation != model.OpRepairNode && b.isHeldByBackup(n):
		return false
	case !claim.Vital && !n.Unhealthy() && missingShard(b.c, n) != nil:
		return false
	case isWorker(n), holdsWhileDown(n):
		return true
	}
	return isBestMoment(n) && (claim.Vital || b.otherGrant(n, func(model.Disruption) bool { return true }) == nil)
}

// isDown reports whether a node has stopped serving, so that taking it down costs nothing.
func isDown(n *Node) bool {
	if isWorker(n) {
		return n.Interruption != nil || !n.alive()
	}
	return n.Interruption != nil || !n.Up || failed(n)
}

// Grant records an interruption that has already been decided.
func (b *Budget) Grant(n *Node, claim Claim) {
	spec := b.c.View.Cluster
	d := model.NewDisruption(n.Node.VM, claim.Operation, claim.Reason, b.c.View.Now)
	d.GrantedTime, d.Steps = d.StartedTime, claim.Steps

	switch claim.Operation {
	case model.OpRestartNode, model.OpRunAction:
		d.TaskID = spec.SideTaskID()
	case model.OpUpdateCluster:
		d.TaskID = spec.TaskID
	}

	n.Interruption = &d
	b.note(d)
}

// Has reports whether a node has a grant for an operation.
func (b *Budget) Has(n *Node, operation string) bool {
	return b.records.First(func(d model.Disruption) bool {
		return d.NodeID == n.Node.VM.ID && d.Operation == operation && !d.Leaves
	}) != nil
}

// CanLose reports whether the rest of a node's group would work if the node were removed.
func (*Budget) CanLose(n *Node) bool { return isWorker(n) || holdsWithout(n) }

// CouldSpare reports whether a node may be interrupted now, or probably once the planned work on the others has ended.
func (b *Budget) CouldSpare(n *Node) bool {
	if missingShard(b.c, n) != nil && servesShard(n) {
		return b.PlannedWork(n) != nil
	}
	return isWorker(n) || isDown(n) || holdsWhileDown(n) || isBestMoment(n) || b.PlannedWork(n) != nil
}

// PlannedWork returns a disruption of another node that should end soon, or nil. A repair may never end.
// That node is in the same group, unless the data is sharded.
func (b *Budget) PlannedWork(n *Node) *model.Disruption {
	return b.otherGrant(n, func(d model.Disruption) bool { return d.Operation != model.OpRepairNode && d.InTime(b.c.View.Now) })
}

func (b *Budget) otherGrant(n *Node, match func(model.Disruption) bool) *model.Disruption {
	return b.records.First(func(d model.Disruption) bool {
		isRelated := d.Pool == n.Spec.Pool || n.Sharded
		return d.Granted() && isRelated && d.NodeID != n.Node.VM.ID && match(d)
	})
}

func (b *Budget) isHeldByBackup(n *Node) bool {
	return b.c.View.Cluster.Backup.Holds(n.Node.VM.ID, b.c.View.Now)
}

// isNeededForQuorum reports whether a surplus node must keep its vote for now.
func (b *Budget) isNeededForQuorum(n *Node) bool {
	neverCounted := !n.Voter && !n.Up && n.Departure == Staying
	return n.Known && !neverCounted && n.Departure != Dismissed && !b.CanLose(n)
}

// mayStop reports whether a node may be powered off. A voter may work although its agent is silent.
func (b *Budget) mayStop(n *Node) bool {
	switch {
	case !n.Voter || n.Departure == Dismissed:
		return true
	case n.Health.Gone():
		return b.CanLose(n)
	}
	return holdsWhileDown(n)
}

// release records that a surplus node may leave.
func (b *Budget) release(n *Node) {
	if n.Exit.Granted() {
		return
	}

	now := b.c.View.Now
	if n.Exit == nil {
		n.Exit = new(model.NewDisruption(n.Node.VM, model.OpResizeCluster, "the cluster no longer needs it", now))
		n.Exit.Leaves, n.Exit.TaskID = true, b.c.View.Cluster.TaskID
	}
	n.Exit.GrantedTime = now
	b.note(*n.Exit)
}

func (b *Budget) note(d model.Disruption) {
	b.records, b.noted, b.ended = b.records.With(d), b.noted.With(d), b.ended.Without(d)
}
