package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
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

// etcdCluster is the etcd on the dedicated nodes of the cluster that owns them. The leader of
// their group is the keeper.
type etcdCluster struct{ *lifecycle.Cluster }

func etcdStanding(v *kind.View, n *node) lifecycle.Standing {
	// If etcd was started again with another configuration, earlier results do not count.
	serve := n.Told(stepServe)
	up := n.Did(stepServe) && n.Did(stepServing) && nodestate.SameWork(*n.Told(stepServing), servingStep(n.Address(), serve.Hash()))
	st := lifecycle.Standing{Known: serve != nil && etcdInUse(v), Member: up, Up: up, Voter: serve != nil, Revivable: true, Leads: n.ToldTo(stepUsers)}
	switch {
	case up:
		st.Admission = lifecycle.Joined
	case serve != nil:
		st.Admission = lifecycle.Joining
	case n.Node.Report != nil:
		st.Admission = lifecycle.Prepared
	}
	return st
}

// etcdInUse reports whether a control plane may have written to etcd.
func etcdInUse(v *kind.View) bool {
	return v.Cluster.Endpoint != "" || slices.ContainsFunc(v.Nodes, func(n kind.Node) bool { return n.Plan != nil && nodestate.HasStep(*n.Plan, stepInit) })
}

// complete reports whether all wanted etcd nodes are up.
func (e etcdCluster) complete() bool { return e.Service.Wanted.Every(lifecycle.IsMember) }

// servers returns the URLs of the etcd members that API servers should use. complete is
// set if all wanted members are among them.
func (e etcdCluster) servers() (urls []string, complete bool) {
	for _, n := range e.Service.Wanted {
		if a := n.Address(); a.IsValid() && (n.Up || !etcdInUse(e.View)) {
			urls = append(urls, clientURL(a))
		}
	}
	return urls, len(urls) == len(e.Service.Wanted)
}

// clusterIDs returns the ids of the clusters that use this cluster's etcd nodes.
func (e etcdCluster) clusterIDs() []string {
	return append([]string{e.View.Cluster.ID}, e.View.Users...)
}

// usersStep creates the users. It runs again if etcd was started with another configuration.
func (e etcdCluster) usersStep(n *node) plan.Step {
	var started []string
	if serve := n.Told(stepServe); serve != nil {
		started = []string{"STARTED=" + serve.Hash()}
	}
	return etcdctl(stepUsers, "Create the etcd users of the clusters", loopbackURL, started, usersScript, e.clusterIDs()...)
}

// dropped returns the deleted clusters whose data has been removed from etcd.
func (e etcdCluster) dropped() []string {
	if gone := e.View.Cluster.FormerUsers; len(gone) > 0 && e.Service.Up() && e.Service.Leader.Done(stepDrop) {
		return gone
	}
	return nil
}
