package declared

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

// holders returns the nodes whose data disks have the cluster's present data. The plans must be set first.
func holders(c *cluster) (all []kind.Holder) {
	if c.restoring() {
		return nil
	}

	for _, n := range c.All.Where(hasAddress) {
		r := c.roleOf(n)
		hasServed := n.Up || n.Member && !r.hasLeader()
		if r.Disk != nil && hasServed && hasRestoredData(c, n) {
			healthy := c.works(n) && !n.Troubled() && n.Health.Responsive() && !n.Node.Missing
			all = append(all, kind.Holder{NodeID: n.Node.VM.ID, Healthy: healthy})
		}
	}
	return all
}

// hasRestoredData reports whether a node has caught up with the running restore, if there is one.
func hasRestoredData(c *cluster, n *node) bool {
	running := c.View.Cluster.Restore
	if running == nil {
		return true
	}

	step := restoredStep(running.StartedTime)
	return n.Wanted && (n.Done(step) || !n.Planned(step))
}

func restoredStep(started int64) string { return fmt.Sprint("restored/", started) }

// mayStartOver reports whether the wanted nodes of a group can found it again without losing data.
func mayStartOver(r *role, wanted nodeList) bool {
	return r.canStartOver(len(wanted)) && (r.Stateless || !wanted.Any(lifecycle.LacksData))
}
