package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/plan"
)

// MaxLeaving is the number of nodes that a leader removes at once. Each needs up to three steps in
// its plan, which has at most plan.MaxSteps.
const MaxLeaving = 40

// Leaving returns the surplus nodes that the leader of a group should remove now. Those that are
// gone come first, and at most one is of the group itself.
func (c *Cluster) Leaving(g *Group) Nodes {
	free := c.InCharge(g, c.Surplus).Where(c.mayLeave)
	gone := func(n *Node) bool { return n.Health.Gone() }
	leaving := slices.Concat(free.Where(gone), free.Where(func(n *Node) bool { return !gone(n) }))
	own := leaving.First(func(n *Node) bool { return !isWorker(n) })
	return leaving.Where(func(n *Node) bool { return isWorker(n) || n == own })
}

func (c *Cluster) mayLeave(n *Node) bool {
	switch {
	case !n.Known || n.Unsettled || n == c.wardenOf(n).Leader: // a node cannot remove itself
		return false
	case neededForQuorum(n):
		return false
	case n.Health.Gone():
		return true
	case n.Node.VM.PowerOff, n.Health.LongSilent() && mayStop(n): // wait until it is powered off
		return false
	}
	return !c.awaitsSuccessor(n)
}

func neededForQuorum(n *Node) bool {
	neverCounted := !n.Voter && !n.Up && n.Departure == Staying
	if isWorker(n) || !n.Known || neverCounted || n.Departure == Dismissed {
		return false
	}

	return !n.group.HoldsWithout(n)
}

// awaitsSuccessor reports whether a node that is being replaced is still of use, and the wanted
// nodes cannot do its work yet. On the control plane, that includes holding the API's address. A node
// that stops first only waits until its successor has booted.
func (c *Cluster) awaitsSuccessor(n *Node) bool {
	updating := c.View.Cluster.Update != nil // after a rollback, the node has the right flavor again
	replaced := updating || n.Health.MoveReason() != "" || n.Complaint.Text != ""
	useful := (n.Up || isWorker(n) && n.Member) && !n.Unhealthy() && !n.Health.LongSilent()
	if !replaced || !useful {
		return false
	}
	if n.StopsFirst {
		return !c.Wanted.Every(func(o *Node) bool { return o.Spec.Pool != n.Spec.Pool || HasReported(o) })
	}
	return !c.InCharge(c.wardenOf(n), c.Wanted).Every(IsMember) || n.group == c.Control && !c.Control.Wanted.Every(holdsAddress)
}

// Eviction has the leader's steps that remove one node, in order.
type Eviction []Stage

// Stage is a command of an Eviction.
type Stage struct {
	plan.Step
	// Patient is set if the cluster's users can hold up the command, as with a disruption budget.
	Patient bool
}

// Evictions returns the steps of a leader for the first of the leaving nodes. A drain that waits
// does not delay the removal of a node that is gone.
func Evictions(leader *Node, leaving Nodes, of func(*Node) Eviction) []plan.Step {
	var steps []plan.Step
	first := map[string]string{} // by lane; the clock of the other nodes starts when it is their turn
	for _, n := range leaving[:min(len(leaving), MaxLeaving)] {
		lane := nodestate.LaneDrain
		if n.Health.Gone() {
			lane = nodestate.LaneMembership
		}
		if first[lane] == "" {
			first[lane] = n.Spec.Name
		}
		for _, stage := range of(n) {
			step := nodestate.WithVariable(stage.Step, "PLEIAD_VM", n.Node.VM.ID) // a new VM with the same name is another node
			if stage.Patient {
				step = leader.Patient(step, first[lane])
			}
			step.Lane = lane
			steps = append(steps, step)
		}
	}
	return steps
}

// stoppable returns the ids of the surplus nodes to power off because they are silent, so that
// their workloads do not run twice.
func (c *Cluster) stoppable() []string {
	return ids(c.Surplus.Where(func(n *Node) bool { return n.Known && n.Health.Stoppable() && mayStop(n) }))
}

// removable returns the ids of the surplus nodes that the cluster has forgotten, or never knew.
func (c *Cluster) removable() []string {
	return ids(c.Surplus.Where(func(n *Node) bool {
		g := c.wardenOf(n)
		return !n.Node.VM.Deleting && (!n.Known || g.Up() && g.Leader.Done(c.software.ForgetStep(n)))
	}))
}

// ids returns the ids of the nodes' VMs.
func ids(nodes Nodes) []string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.Node.VM.ID)
	}
	return out
}
