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

// BackupSteps returns the steps of the running backup in the form that its node's agent accepts. stepsOf is as for BackupFailure.
func (g *Group) BackupSteps(stepsOf func(*Node) []plan.Step) []plan.Step {
	for _, n := range g.Nodes {
		steps := stepsOf(n)
		if steps != nil && n.Node.Report.HasLanes() {
			return nodestate.InLane(nodestate.LaneBackup, steps...)
		}
		if steps != nil {
			return steps
		}
	}
	return nil
}

// BackupFailure returns why the running backup cannot succeed, or nil. stepsOf returns its steps for
// the node that takes it, and nil for the others.
func (g *Group) BackupFailure(stepsOf func(*Node) []plan.Step) *model.Error {
	for _, n := range g.Nodes {
		steps := stepsOf(n)
		if steps == nil || n.absent() {
			continue
		}
		return kind.BackupFailure(*n.Node, steps)
	}
	return model.Errorf(model.CodeNodeNotReporting, "the node that was taking the backup is gone").WithAction("try again")
}
