package kubernetes

import "github.com/pleiad/pleiad/internal/kind/lifecycle"

// The founder of the control plane runs kubeadm init. The other nodes wait for its API and
// then join etcd one after the other, since etcd changes its membership in single steps. After
// that they start their own API servers in parallel. One of the nodes that are up is the
// leader, which runs the cluster-wide steps.

// founderWaits reports whether the founder must wait for etcd, or for retired nodes to stop. A node
// that is down with its host counts as stopped, because there may be no room to replace it yet.
func founderWaits(c *lifecycle.Cluster, store *datastore, founder *node) bool {
	stopped := c.Retired.Every(func(n *node) bool { return n.Health.Gone() || n.Node.HostSilent && n.Health.LongSilent() })
	return (!stopped || store.external && !store.ready()) && !founder.ToldTo(stepInit)
}

// founderElects reports whether the founder's controller manager and scheduler use leader
// election. No other instances may run until they do.
func founderElects(c *lifecycle.Cluster) bool {
	return !c.Control.Nodes.Any(func(n *node) bool { return n.Founder && !n.Health.Gone() && (!n.Up || !n.Completed(stepElect)) })
}

// elects reports whether a node's controller manager and scheduler need leader election. They
// do unless the founder is the only control plane node.
func elects(c *lifecycle.Cluster, n *node) bool {
	return !n.Founder || c.View.Cluster.ControlPlane.Count > 1 || len(c.Control.Nodes) > 1 || n.ToldTo(stepElect)
}
