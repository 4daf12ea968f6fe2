package lifecycle

import (
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A node's heritage is what users have set on it inside the cluster, such as labels. The leader reads it before the node is
// drained, and gives it to the successor once that has joined. It is stored in between, because the node may have to go first.

const (
	// heritageAttempts is how often a step may fail before a node that is of no use goes without it.
	heritageAttempts = 3
	// maxHeritages is how many the leader works on at once.
	maxHeritages = 20
)

type heritage struct{ *Cluster }

// leaderFor returns the node that works on the heritage of a departure, or nil.
func (c heritage) leaderFor(d model.Disruption) *Node {
	if d.Pool == model.ServiceGroup {
		return c.Service.Leader
	}
	return c.Control.Leader
}

// isUnread reports whether a leaving node may have a heritage that is not stored yet.
func (c heritage) isUnread(d model.Disruption, n *Node) bool {
	leader := c.leaderFor(d)
	wasMember := n != nil && (n.Member || n.Departure != Staying)
	return d.HeritageStage == "" && wasMember && leader != nil && c.software.Bequeaths(leader, n)
}

// advance stores what the leader has done. n is nil once the node is gone.
func (c heritage) advance(b *Budget, d model.Disruption, n *Node) model.Disruption {
	leader, step := c.leaderFor(d), Inherit.Step(d.Node)
	if c.isUnread(d, n) {
		step = Bequeath.Step(d.Node)
	}
	if leader == nil || d.HeritageStage == model.HeritagePassed || !leader.ToldTo(step) || !leader.hasTried(*leader.Told(step)) {
		return d
	}

	result := leader.Node.Report.Result(step)
	canWait := n != nil && outlivesJoin(n) && !d.Granted() && !c.View.Cluster.ForceDrain
	switch {
	case !leader.Did(step) && (canWait || result.Attempts < heritageAttempts):
		return d
	case leader.Did(step) && d.HeritageStage == "":
		d.Heritage = c.software.Heritage(n, result.Output)
	default:
		d.Heritage = ""
	}

	d.HeritageStage = model.HeritagePassed
	if d.Heritage != "" {
		d.HeritageStage = model.HeritageRead
	}
	b.note(d)
	return d
}

// holds reports whether a node must stay because of its heritage. For one that leaves before its successor joins,
// it is enough that the leader reads first.
func (c heritage) holds(n *Node) bool {
	switch {
	case successorOf(c.Cluster, n.Exit) == nil:
		return false
	case outlivesJoin(n):
		return c.isUnread(*n.Exit, n) || n.Exit.HeritageStage == model.HeritageRead
	}
	return n == c.leaderFor(*n.Exit) && isUseful(n) && c.isUnread(*n.Exit, n)
}

// Heritages returns steps of a group's leader, which must precede its Evictions. The output of bequeath goes to
// Software.Heritage, and the result of that to inherit.
func (c *Cluster) Heritages(g *Group, bequeath func(*Node) plan.Step, inherit func(n *Node, heritage string) plan.Step) []plan.Step {
	var steps []plan.Step
	h := heritage{c}
	for _, d := range c.Budget.records {
		successor := successorOf(c, &d)
		if successor == nil || h.leaderFor(d) != g.Leader || len(steps) == maxHeritages {
			continue
		}

		n := c.Surplus.First(func(n *Node) bool { return n.Node.VM.ID == d.NodeID })
		switch {
		case h.isUnread(d, n) && (successor.Member || !outlivesJoin(n)): // as late as possible
			step := bequeath(n)
			step.ID, step.Title, step.Command.Report = Bequeath.Step(d.Node), "Read what users have set on "+d.Node, true
			step.Lane = laneOf(n)
			steps = append(steps, step)
		case d.HeritageStage == model.HeritageRead && successor.Member:
			step := inherit(successor, d.Heritage)
			step.ID, step.Title = Inherit.Step(d.Node), "Give "+d.Successor+" what users have set on "+d.Node
			step.Lane = nodestate.LaneMembership
			steps = append(steps, step)
		}
	}
	return steps
}
