package swarm

import (
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// progress reports on each operation. It reads the nodes' plans, so these must be set first. issued
// is set if all secrets exist.
func progress(c *lifecycle.Cluster, issued bool) map[string]kind.Progress {
	created, all, managers := c.Wanted.Count(lifecycle.HasAddress), len(c.Wanted), c.Control
	return map[string]kind.Progress{
		opInitiate: nodestate.Progress(true, created == all && issued, fmt.Sprintf("%d of %d nodes have an address", created, all)),
		opManagers: nodestate.Progress(created > 0, managers.Serving() == len(managers.Wanted), c.ControlPlaneStatus()),
		opWorkers: nodestate.Progress(managers.Up(), managers.Up() && managers.Leader.Done(stepNodes),
			c.Details(opWorkers, fmt.Sprintf("%d of %d workers joined", c.Workers.Count(lifecycle.IsMember), len(c.Workers)), "")),
	}
}

// meshFeature is the kernel feature that the routing mesh requires.
const meshFeature = "ip_vs"

const withoutMesh = "publish ports with mode=host, and create services with --endpoint-mode dnsrr"

func meshCondition(nodes nodeList) model.Condition {
	mesh := model.Condition{Type: "RoutingMesh", Status: "Unknown", Reason: "Waiting", Message: "no node has reported its kernel's features yet"}
	for _, n := range nodes {
		switch {
		case n.Node == nil || n.Node.Report == nil || mesh.Status == "False":
		case slices.Contains(n.Node.Report.Facts.Features, "userns"):
			mesh.Status, mesh.Reason = "False", "NodeIsUnprivileged"
			mesh.Message = "node " + n.Spec.Name + " is an unprivileged container and cannot use IP_VS: " + withoutMesh
		case slices.Contains(n.Node.Report.Facts.Features, meshFeature):
			mesh.Status, mesh.Reason, mesh.Message = "True", "KernelHasIPVS", "published ports of services are open on every node"
		default:
			mesh.Status, mesh.Reason = "False", "KernelLacksIPVS"
			mesh.Message = "the kernel of node " + n.Spec.Name + " has no IP_VS: " + withoutMesh
		}
	}
	return mesh
}
