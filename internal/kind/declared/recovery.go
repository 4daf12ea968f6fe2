package declared

import (
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// After the loss of a quorum, a survivor runs the script revive. Without one, the cluster is rebuilt: all its
// nodes are deleted, and new ones found it again and load a backup before the endpoint answers.

// PlanRecovery implements kind.Recoverer.
func (r restorer) PlanRecovery(v kind.View, op model.ClusterRecoverOperation) (kind.Recovery, error) {
	return lifecycle.PlanRecovery(newCluster(r.kind, &v).Cluster, op)
}

// PlanRebuild retires all nodes.
func (r restorer) PlanRebuild(v kind.View, b *model.ClusterBackup, _ kind.Origin) (retired []string, err error) {
	for _, n := range v.Nodes {
		retired = append(retired, n.VM.ID)
	}
	v.Nodes = nil // only the new nodes must be able to read the backup
	return retired, r.checkBackup(v, b)
}

func (c *cluster) reviveStep(n *node) plan.Step {
	in := c.scopeOf(n)
	in.backup.restore = fmt.Sprint(c.View.Cluster.Recovery.StartedTime)
	return c.roleOf(n).Revive.step(in, "", "Continue as the only "+n.Spec.Role)
}

// awaitsData reports whether a cluster that is being rebuilt is still empty.
func (c *cluster) awaitsData() bool { return c.View.Cluster.Restore.Rebuilds() && c.restoring() }

// joinsBeforeLoad reports whether all nodes join before the running restore loads its backup. Otherwise the new
// nodes of a rebuilt cluster copy the data from the first one, which cannot hold all of it if it is sharded.
func (c *cluster) joinsBeforeLoad() bool {
	running := c.View.Cluster.Restore
	return running != nil && running.Copy || running.Rebuilds() && c.kind.spec.firstRole(isSharded) != nil
}

// everUp reports whether the cluster has ever worked. While it is rebuilt, only the new nodes count.
func (s software) everUp() bool {
	c := s.view.Cluster
	serves := func(n kind.Node) bool {
		return n.VM.Pool == "" && !slices.Contains(c.Restore.Retired, n.VM.ID) && n.Report.Completed(stepServe)
	}
	return c.Endpoint != "" && (!c.Restore.Rebuilds() || slices.ContainsFunc(s.view.Nodes, serves))
}
