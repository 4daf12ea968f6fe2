package declared

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
)

// holders returns the nodes whose data disks have the cluster's present data. The plans must be set first.
func holders(c *cluster) (all []kind.Holder) {
	if c.restoring() {
		return nil
	}

	for _, n := range c.All.Where(hasAddress) {
		r := c.roleOf(n)
		hasServed := n.Up || n.Member && !r.hasLeader()

		switch {
		case n.Did(stepShed):
			all = append(all, kind.Holder{NodeID: n.Node.VM.ID, Sharded: true, Shed: true})
		case r.Disk != nil && hasServed && hasRestoredData(c, n):
			healthy := c.works(n) && !n.Troubled() && n.Health.Responsive() && !n.Node.Missing
			all = append(all, kind.Holder{NodeID: n.Node.VM.ID, Healthy: healthy, Sharded: isSharded(r)})
		}
	}
	return all
}

// hasRestoredData reports whether a node has caught up with the running restore or conversion, if there is one.
func hasRestoredData(c *cluster, n *node) bool {
	step := restoredStep(c.View.Cluster)
	return step == "" || n.Done(step) || n.Wanted && !n.Planned(step)
}

// restoredStep returns the id of the step that waits until a node has the cluster's new data, or "" if there is none.
func restoredStep(c *model.Cluster) string {
	switch {
	case c.Restore != nil:
		return fmt.Sprint("restored/", c.Restore.StartedTime)
	case c.ActiveConversion().Is(model.ConversionCopying):
		return fmt.Sprint("restored/", c.Conversion.Since)
	}
	return ""
}

// mayStartOver reports whether the wanted nodes of a group can found it again without losing data.
func mayStartOver(r *role, wanted nodeList) bool {
	return r.canStartOver(len(wanted)) && (r.Stateless || !wanted.Any(lifecycle.LacksData))
}
