package lifecycle

import (
	"cmp"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// replaceTroubledAfter is how long the remedies get before a node whose agent answers is replaced.
const replaceTroubledAfter = 10 * time.Minute

// replacer decides which nodes to replace.
type replacer struct{ *Cluster }

// replacements returns the nodes to replace now, as many as the cluster can spare at once.
func (c replacer) replacements() []kind.Replacement {
	if abandoned := recovery(c).replacements(); len(abandoned) > 0 {
		return abandoned
	}
	out := c.failedOf(c.Control)
	out = append(out, c.failedWorkers()...)
	out = append(out, c.failedOf(c.Service)...)
	if len(out) > 0 || !c.atRest() {
		return out
	}
	// Other nodes go one at a time. If a cause is not in the nodes, the first successor fails as well,
	// and the cluster does not come to rest.
	if n := c.Wanted.NextInTurn(func(n *Node) bool { return c.incurableReason(n) != "" }); n != nil {
		return repair(n, c.incurableReason(n))
	}
	if n := c.Wanted.NextInTurn(c.mustMove()); n != nil && c.mayMove() {
		return replace(n, moveOperation(n), n.Health.MoveReason())
	}
	return nil
}

// mustMove returns a test for the healthy nodes that need a successor. An upgrade waits while a program
// crashes on a node that it has made, because the next would get the same image.
func (c replacer) mustMove() func(*Node) bool {
	isUpgradeHeld := c.Wanted.Any(func(n *Node) bool { return n.Crash != nil && !n.Health.AwaitsUpgrade() })
	return func(n *Node) bool { return n.Health.MoveReason() != "" && (n.Node.VM.Leaving || !isUpgradeHeld) }
}

// mayMove reports whether a healthy node may get a successor. What users have asked for comes first.
func (c replacer) mayMove() bool {
	spec := c.View.Cluster
	return spec.SideTaskID() == "" && !c.Restoring && (!c.Reconfiguring || spec.TaskID == "")
}

// moveOperation returns the operation behind Health.MoveReason.
func moveOperation(n *Node) string {
	switch {
	case n.Node.VM.Leaving:
		return model.OpEvacuateNode
	case n.Health.Outdated():
		return model.OpChangeClusterVersion
	}
	return model.OpUpdateCluster
}

// atRest reports whether no node is joining or leaving, and the leaders report.
func (c replacer) atRest() bool {
	return len(c.Surplus) == 0 && c.Wanted.Every(IsMember) && c.Control.Responsive() && (len(c.Service.Wanted) == 0 || c.Service.Responsive())
}

// failedOf returns at most one failed node of a group. One that has served needs a quorum without
// it, and waits until the last lost one has left.
func (c replacer) failedOf(g *Group) []kind.Replacement {
	orphaned := g == c.Control && !g.Up() && c.Stateless && c.EverUp
	vacating := c.Surplus.Any(func(n *Node) bool { return n.group == g && n.absent() })
	for _, n := range g.Wanted {
		lost, broken := lostReason(n), brokenReason(n)
		switch {
		case lost == "" && broken == "":
		case orphaned && (n.Health.Inactive() || failedUpgrade(n)):
			return repair(n, cmp.Or(lost, broken))
		case g.Responsive() && (broken != "" || !vacating && c.Budget.CanLose(n)):
			return repair(n, cmp.Or(lost, broken))
		}
	}
	return nil
}

// failedUpgrade reports whether a node never served with an image or a flavor that the cluster has since left, and
// will stop before its successor starts.
func failedUpgrade(n *Node) bool { return !n.Member && n.StopsFirst && n.Health.AwaitsUpgrade() }

// failedWorkers returns the workers that never worked, and lost ones while fewer than a fifth of
// all are joining.
func (c replacer) failedWorkers() (out []kind.Replacement) {
	if !c.Control.Responsive() {
		return nil
	}
	budget := max(1, len(c.Workers)/5) - (len(c.Workers) - c.Workers.Count(IsMember))
	for _, n := range c.Workers {
		if why := brokenReason(n); why != "" {
			out = append(out, repair(n, why)...)
		} else if why := lostReason(n); why != "" && budget > 0 {
			out = append(out, repair(n, why)...)
			budget--
		}
	}
	return out
}

func replace(n *Node, operation, why string) []kind.Replacement {
	return []kind.Replacement{{NodeID: n.Node.VM.ID, Operation: operation, Why: why}}
}

// repair replaces a node that does not work. For one that never has, the reason may be an upgrade.
func repair(n *Node, why string) []kind.Replacement {
	if why == n.Health.MoveReason() {
		return replace(n, moveOperation(n), why)
	}
	return replace(n, model.OpRepairNode, why)
}

// lostReason returns why a member is lost, or "".
func lostReason(n *Node) string {
	if !n.Member {
		return ""
	}
	return n.Health.LostReason(n.Complaint.Text)
}

// brokenReason returns why a node that has never been a member must be replaced, or "".
func brokenReason(n *Node) string {
	if n.Node == nil || n.Member {
		return ""
	}
	return n.Health.BrokenReason()
}

// incurableReason returns why a node whose agent answers must be replaced, or "". A symptom alone is
// not enough, unless the node has stopped serving and its group can spare it.
func (c replacer) incurableReason(n *Node) string {
	failing := n.Complaint.Text != ""
	if n.Unhealthy() {
		failing = c.Budget.CanLose(n)
	}
	if !failing || !n.Health.Responsive() || mayStillRecover(n) {
		return ""
	}
	return "it has not recovered in " + nodestate.FormatMinutes(n.TroubledFor()) + ": " + n.trouble()
}

// mayStillRecover reports whether the remedies for a node's trouble, or for its latest symptom, need more time.
func mayStillRecover(n *Node) bool {
	return n.Health.Unexcused(n.overdue()) < replaceTroubledAfter || n.symptomFor() < secondRemedy
}
