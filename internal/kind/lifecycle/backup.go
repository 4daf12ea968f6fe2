package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

const backupAttempts = 3

// BackupNode returns the id of the node that takes a backup now. That is the leader, if it is able to.
func (c *Cluster) BackupNode(able func(*Node) bool) (string, error) {
	if !c.Control.Responsive() || !able(c.Control.Leader) {
		name := c.View.Cluster.Name
		return "", model.Errorf(model.CodeStateError, "no %s of cluster %s can take a backup now", c.ControlNode, name).
			WithAction("see the conditions in 'pleiad cluster show %s'", name)
	}
	return c.Control.Leader.Node.VM.ID, nil
}

// BackupFailure returns why the running backup cannot succeed, or nil. stepsOf returns its steps for
// the node that takes it, and nil for the others.
func (g *Group) BackupFailure(stepsOf func(*Node) []plan.Step) *model.Error {
	for _, n := range g.Nodes {
		steps := stepsOf(n)
		if steps == nil || n.absent() {
			continue
		}
		steps = slices.DeleteFunc(steps, func(s plan.Step) bool {
			r := n.Node.Report.Result(s.ID)
			return r == nil || r.Attempts < backupAttempts
		})
		return n.Node.Report.Failure(n.Spec.Name, plan.Plan{Steps: steps})
	}
	return model.Errorf(model.CodeNodeNotReporting, "the node that was taking the backup is gone").WithAction("try again")
}
