package kubernetes

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// This file contains etcd on dedicated nodes, where it is a systemd service and not a part
// of Kubernetes. Several clusters can use it. Each is an etcd user with access only to the
// keys under its own prefix, including the cluster that the nodes belong to. Peers have a
// separate CA, so that a user's certificate is not accepted from a member.
//
// The initial members know each other and start at the same time. A later member adds itself as a
// learner, starts, and is promoted when it is up to date, one node after the other. One of the
// working members is the keeper: it manages the users and removes members.

// hasEtcdNodes reports whether the cluster's etcd runs on dedicated nodes, its own or
// another cluster's.
func hasEtcdNodes(c *model.Cluster) bool { return c.Service.Count > 0 || c.ProviderID != "" }

func clientURL(a netip.Addr) string { return "https://" + netip.AddrPortFrom(a, 2379).String() }
func peerURL(a netip.Addr) string   { return "https://" + netip.AddrPortFrom(a, 2380).String() }

// etcdCluster is the state of the etcd on a cluster's dedicated nodes.
type etcdCluster struct {
	// view and nodes are those of the cluster that owns the etcd nodes.
	view  *kind.View
	nodes *nodeSet
	// present are the etcd nodes that have an address, wanted ones first.
	present nodeList
	// keeper is the node that manages etcd's users and members, or nil if none can.
	keeper *node
}

func newEtcdCluster(v *kind.View, nodes *nodeSet) *etcdCluster {
	return &etcdCluster{view: v, nodes: nodes, present: nodes.all.withRole(RoleEtcd)}
}

// findKeeper determines which nodes are up, and which is the keeper.
func (e *etcdCluster) findKeeper() {
	for _, n := range e.present {
		// If etcd was started again with another configuration, earlier results do not count.
		serve := n.Told(stepServe)
		n.up = serve != nil && n.Node.Report.Done(*serve) && n.Node.Report.Done(servingStep(n.Address(), serve.Hash()))
	}
	e.keeper = e.present.choose(stepUsers)
}

// responsive reports whether there is a keeper that has reported recently.
func (e *etcdCluster) responsive() bool { return e.keeper != nil && e.keeper.Health.Responsive() }

// serving returns the number of wanted etcd nodes that are up.
func (e *etcdCluster) serving() int { return e.nodes.etcd.count(func(n *node) bool { return n.up }) }

// complete reports whether all wanted etcd nodes are up.
func (e *etcdCluster) complete() bool { return e.serving() == len(e.nodes.etcd) }

// unhealthy returns the names of the etcd nodes that do not answer the keeper.
func (e *etcdCluster) unhealthy() []string {
	if !e.responsive() {
		return nil
	}
	seen, _ := e.keeper.Node.Report.Saw(observeUnhealthy)
	return strings.Fields(seen)
}

// inUse reports whether a control plane may have written to etcd.
func (e *etcdCluster) inUse() bool {
	return e.view.Cluster.Endpoint != "" || slices.ContainsFunc(e.nodes.all, func(n *node) bool { return n.ToldTo(stepInit) })
}

// servers returns the URLs of the etcd members that API servers should use. complete is
// set if all wanted members are among them.
func (e *etcdCluster) servers() (urls []string, complete bool) {
	for _, n := range e.nodes.etcd {
		if a := n.Address(); a.IsValid() && (n.up || !e.inUse()) {
			urls = append(urls, clientURL(a))
		}
	}
	return urls, len(urls) == len(e.nodes.etcd)
}

// nextToJoin returns the etcd node that may join now, or nil. Only one joins at a time, and
// all members must be healthy, so lost ones are removed first.
func (e *etcdCluster) nextToJoin() *node {
	var next *node
	for _, n := range e.present {
		switch {
		case n.up:
			if !n.Health.Responsive() || n.Health.Gone() {
				return nil
			}
		case n.ToldTo(stepServe):
			return nil
		case next == nil && n.wanted && n.Node.Report != nil:
			next = n
		}
	}
	if e.keeper == nil {
		return nil
	}
	return next
}

// clusterIDs returns the ids of the clusters that use this cluster's etcd nodes.
func (e *etcdCluster) clusterIDs() []string {
	return append([]string{e.view.Cluster.ID}, e.view.Users...)
}

// usersStep creates the users. It runs again if etcd was started with another configuration.
func (e *etcdCluster) usersStep(n *node) plan.Step {
	var started []string
	if serve := n.Told(stepServe); serve != nil {
		started = []string{"STARTED=" + serve.Hash()}
	}
	return etcdctl(stepUsers, "Create the etcd users of the clusters", loopbackURL, started, usersScript, e.clusterIDs()...)
}

// dropped returns the deleted clusters whose data has been removed from etcd.
func (e *etcdCluster) dropped() []string {
	if gone := e.view.Cluster.FormerUsers; len(gone) > 0 && e.keeper != nil && e.keeper.Done(stepDrop) {
		return gone
	}
	return nil
}
