package lifecycle

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// MaxLeaving is the number of nodes that a leader removes at once. Each needs up to three steps in
// its plan, which has at most plan.MaxSteps.
const MaxLeaving = 40

// Leaving returns the surplus nodes that the leader of a group should remove now, and records that. Those that are
// gone come first, and at most one is of the group itself or has a share of the data.
func (c *Cluster) Leaving(g *Group) Nodes {
	free := c.InCharge(g, c.Surplus).Where(remover{c}.mayLeave)
	gone := func(n *Node) bool { return n.Health.Gone() }
	leaving := slices.Concat(free.Where(gone), free.Where(func(n *Node) bool { return !gone(n) }))

	goesAlone := func(n *Node) bool { return !isWorker(n) || n.Sharded }
	own := leaving.Where(goesAlone)
	next := cmp.Or(own.First(gone), own.First(func(n *Node) bool { return n.Exit.Granted() }), own.First(func(*Node) bool { return true }))
	leaving = leaving.Where(func(n *Node) bool { return !goesAlone(n) || n == next })

	for _, n := range leaving[:min(len(leaving), MaxLeaving)] {
		c.Budget.release(n)
		n.StillServes = ownEndpoint{c}.lingers(n) && !n.Completed(floating.StepRelease)
	}
	return leaving
}

// remover decides when surplus nodes go.
type remover struct{ *Cluster }

func (c remover) mayLeave(n *Node) bool {
	switch {
	case !n.Known || n.Unsettled || n == c.wardenOf(n).Leader: // a node cannot remove itself
		return false
	case c.Budget.isNeededForQuorum(n):
		return false
	case n.Health.Gone():
		return true
	case n.Node.VM.PowerOff, n.Health.CannotDrain() && c.Budget.mayStop(n): // wait until it is powered off
		return false
	}
	return c.obstacle(n) == ""
}

// obstacle says what a surplus node that runs is waiting for, apart from the quorum. It returns "" for nothing.
func (c remover) obstacle(n *Node) string {
	successor := successorOf(c.Cluster, n.Exit)
	switch {
	case n.Exit.Granted():
	case successor != nil && !c.canTakeOver(successor, n):
		return "its successor " + successor.Spec.Name
	case c.Budget.isHeldByBackup(n) && isUseful(n):
		return "the backup that it is taking"
	case missingShard(c.Cluster, n) != nil && servesShard(n):
		return missingShard(c.Cluster, n).Spec.Name + ", which has other copies of its data"
	case c.Restoring && isUseful(n):
		return "the restore"
	case census(c).isUnnoted() && isUseful(n):
		return "the list of the workloads"
	case heritage(c).holds(n):
		return "the transfer of its labels"
	default:
		return ownEndpoint(c).obstacle(n)
	}
	return ""
}

// canTakeOver has the order of each replacement. The successor reports first. It also joins first, unless it needs
// the old node's disk or that node has failed. On the control plane, it must be able to hold the API's address.
func (c remover) canTakeOver(successor, n *Node) bool {
	switch {
	case n.Health.LongSilent() || !n.Member && !n.Up:
		return true
	case !outlivesJoin(n):
		return HasReported(successor)
	}

	isWorse := successor.Crash != nil && n.Crash == nil
	return hasJoined(successor) && !isWorse && (n.group != c.Control || holdsAddress(successor))
}

// isUseful reports whether a node still does its work.
func isUseful(n *Node) bool {
	return (n.Up || isWorker(n) && n.Member) && !n.Unhealthy() && !n.absent()
}

// outlivesJoin reports whether a node stays until its successor has joined.
func outlivesJoin(n *Node) bool { return isUseful(n) && !n.StopsFirst }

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
		lane := laneOf(n)
		if first[lane] == "" {
			first[lane] = n.Spec.Name
		}
		for _, stage := range of(n) {
			if n.StillServes && stage.ID != Drain.Step(n.Spec.Name) {
				break
			}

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

func laneOf(leaving *Node) string {
	if leaving.Health.Gone() {
		return nodestate.LaneMembership
	}
	return nodestate.LaneDrain
}

// stoppable returns the ids of the surplus nodes to power off because they are silent, so that
// their workloads do not run twice.
func (c remover) stoppable() []string {
	return ids(c.Surplus.Where(func(n *Node) bool { return n.Known && n.Health.Stoppable() && c.Budget.mayStop(n) }))
}

// removable returns the ids of the surplus nodes that the cluster has forgotten, or never knew.
func (c remover) removable() []string {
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
