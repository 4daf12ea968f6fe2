package lifecycle

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// BackupNode returns the id of the node that takes a backup now. That is the leader, if it is able to.
func (c *Cluster) BackupNode(able func(*Node) bool) (string, error) {
	if !c.Control.Responsive() || !able(c.Control.Leader) {
		name := c.View.Cluster.Name
		return "", model.Errorf(model.CodeStateError, "no %s of cluster %s can take a backup now", c.ControlNode, name).
			WithAction("see the conditions in 'pleiad cluster show %s'", name)
	}
	return c.Control.Leader.Node.VM.ID, nil
}

// BackupSteps returns the steps of the running backup for its first node, in the form that its agent accepts.
// stepsOf is as for BackupFailure.
func BackupSteps(c *Cluster, stepsOf func(*Node) []plan.Step) []plan.Step {
	n := nodeWithID(c, c.View.Cluster.Backup.NodeID)
	if n == nil {
		return nil
	}

	steps := stepsOf(n)
	if steps != nil && n.Node.Report.HasLanes() {
		return nodestate.InLane(nodestate.LaneBackup, steps...)
	}
	return steps
}

// BackupFailure returns why the running backup cannot succeed, or nil. stepsOf returns its steps for a node that takes it.
func BackupFailure(c *Cluster, stepsOf func(*Node) []plan.Step) *model.Error {
	for _, id := range c.View.Cluster.Backup.NodeIDs() {
		n := nodeWithID(c, id)
		if n == nil || n.absent() || stepsOf(n) == nil {
			return model.Errorf(model.CodeNodeNotReporting, "the node that was taking the backup is gone").WithAction("try again")
		}

		if cause := kind.BackupFailure(*n.Node, stepsOf(n)); cause != nil {
			return cause
		}
	}
	return nil
}

func nodeWithID(c *Cluster, id string) *Node {
	return c.All.First(func(n *Node) bool { return HasAddress(n) && n.Node.VM.ID == id })
}
