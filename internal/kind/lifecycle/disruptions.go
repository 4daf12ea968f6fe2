package lifecycle

import (
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// RestartReason is the reason of a restart that a user has asked for.
const RestartReason = "a user restarts it"

// openBudget gives each node its stored disruptions, and ends those that are over. The leaders must be known.
func openBudget(c *Cluster) *Budget {
	b := &Budget{c: c, records: c.View.Cluster.Disruptions}
	for _, d := range c.View.Cluster.Disruptions {
		n := c.All.First(func(n *Node) bool { return n.Node != nil && n.Node.VM.ID == d.NodeID })
		if d.Successor != "" {
			d = heritage{c}.advance(b, d, n)
		}

		switch {
		case d.Leaves && hasLeft(c, d, n), !d.Leaves && isBack(c.View, d, n):
			b.records, b.noted, b.ended = b.records.Without(d), b.noted.Without(d), append(b.ended, d)
		case n == nil:
		case d.Leaves:
			n.Exit = &d
		default:
			n.Interruption = &d
		}
	}

	b.admitRestart()
	return b
}

// admitRestart grants the restart that a user is waiting for, if it can.
func (b *Budget) admitRestart() {
	restart := b.c.View.Cluster.Restart
	if restart == nil {
		return
	}

	n := b.c.Wanted.First(func(n *Node) bool { return n.Node != nil && n.Node.VM.ID == restart.NodeID })
	claim := Claim{Operation: model.OpRestartNode, Reason: RestartReason}
	hasBegun := restart.VMTaskID != "" // in a release that stored no reasons
	if n != nil && !b.Has(n, claim.Operation) && (hasBegun || b.Allows(n, claim)) {
		b.Grant(n, claim)
	}
}

// successorOf returns the wanted node that takes the place of a leaving one, or nil. d may be nil.
func successorOf(c *Cluster, d *model.Disruption) *Node {
	if d == nil || d.Successor == "" {
		return nil
	}
	return c.Wanted.First(func(n *Node) bool { return n.Spec.Name == d.Successor })
}

// Predecessors returns the surplus nodes whose place a node takes.
func (c *Cluster) Predecessors(n *Node) Nodes {
	return c.Surplus.Where(func(o *Node) bool { return o.Exit != nil && o.Exit.Successor == n.Spec.Name })
}

// hasLeft reports whether a departure is over. n is nil once the node is gone.
func hasLeft(c *Cluster, d model.Disruption, n *Node) bool {
	if n != nil {
		return n.Wanted
	}

	successor := successorOf(c, &d)
	return successor == nil || hasJoined(successor) && d.HeritageStage != model.HeritageRead
}

func hasJoined(n *Node) bool { return n.Member && (isWorker(n) || n.Up) }

// isBack reports whether an interruption is over. What a node has reported before it counts for nothing.
func isBack(v *kind.View, d model.Disruption, n *Node) bool {
	switch {
	case n == nil || !HasReported(n):
		return n == nil
	case d.TaskID != "" && d.TaskID == v.Cluster.SideTaskID():
		return false
	case d.Agent != "" && d.InTime(v.Now) && !hasRestarted(d, n):
		return false
	}
	return hasFinished(v, d, n) && n.alive() && !n.Unhealthy()
}

func hasRestarted(d model.Disruption, n *Node) bool {
	return n.Node.Report.Agent != d.Agent && HasCheckedItself(*n.Node) && n.Symptoms.Cause == ""
}

// hasFinished reports whether a node has done the steps of an interruption, or is stuck at one that fails.
func hasFinished(v *kind.View, d model.Disruption, n *Node) bool {
	for _, id := range d.Steps {
		told := n.Told(id)
		switch {
		case told == nil:
		case !n.hasTried(*told):
			return false
		case !n.Did(id), id == StepRemedy: // no step waits for its effect, so the node's next check must show it
			r := n.Node.Report.Result(id)
			age := time.Duration(v.Now-max(r.Started, r.Ended)) * time.Millisecond
			return age > ObserveEvery*time.Second || !d.InTime(v.Now)
		}
	}
	return true
}

// HasCheckedItself reports whether a node has made all its observations since its agent started. Until
// then, a lack of symptoms means nothing.
func HasCheckedItself(n kind.Node) bool {
	isMissing := func(wanted plan.Observation) bool {
		return !slices.ContainsFunc(n.Report.Observed, func(o plan.Observed) bool { return o.ID == wanted.ID })
	}
	return n.Plan == nil || !slices.ContainsFunc(n.Plan.Observe, isMissing)
}
