package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// The founder of the control plane runs kubeadm init. The other nodes wait for its API and
// then join etcd one after the other, since etcd changes its membership in single steps. After
// that they start their own API servers in parallel. One of the nodes that are up is the
// leader, which runs the cluster-wide steps.

// controlPlane is the state of the control plane: which nodes are up, which one leads, and
// which may join.
type controlPlane struct {
	cluster *model.Cluster
	store   *datastore
	// endpoint is the API's address, or the zero Addr if it is not known yet.
	endpoint netip.Addr
	// masters are the control plane nodes that have an address, wanted ones first.
	masters nodeList
	// retired are the nodes that a restore replaces.
	retired nodeList
	// leader is the node that runs the cluster-wide steps, or nil if none can.
	leader *node
}

func newControlPlane(v *kind.View, nodes *nodeSet, store *datastore) *controlPlane {
	return &controlPlane{cluster: v.Cluster, store: store, endpoint: v.Addresses[kind.EndpointAddress], masters: nodes.all.withRole(RoleMaster), retired: nodes.retired}
}

// findLeader determines which node is the founder, which are up, and which is the leader.
func (c *controlPlane) findLeader() {
	var founder *node
	everUp := c.everUp()
	for _, n := range c.masters {
		if (n.ToldTo(stepInit) || n.ToldTo(stepDownload)) && (everUp || n.wanted) {
			founder = n
		}
	}
	if founder == nil && !everUp && len(c.masters) > 0 && c.masters[0].wanted {
		founder = c.masters[0]
	}
	if founder != nil {
		founder.founder = true
	}
	for _, n := range c.masters {
		proof := apiStep(n.Address())
		if n.founder {
			proof = initStep()
		}
		n.up = n.Node.Report.Done(proof)
	}
	c.leader = c.masters.choose(stepSystem)
	if c.leader == nil && founder != nil && !everUp && !c.waits(founder) {
		c.leader = founder // no node is up yet
	}
}

// everUp reports whether the API has ever worked. Before that, a founder that fails may be
// replaced. During a restore, only the new control plane counts.
func (c *controlPlane) everUp() bool {
	return c.cluster.Endpoint != "" && (c.cluster.Restore == nil || slices.ContainsFunc(c.masters, func(n *node) bool {
		return n.Node.Report.Done(initStep()) || n.Node.Report.Done(apiStep(n.Address()))
	}))
}

// apiUp reports whether the leader's API server is up.
func (c *controlPlane) apiUp() bool { return c.leader != nil && c.leader.up }

// responsive reports whether the leader is up and has reported recently.
func (c *controlPlane) responsive() bool { return c.apiUp() && c.leader.Health.Responsive() }

// serving returns the number of wanted control plane nodes that are up and healthy.
func (c *controlPlane) serving() int {
	return c.masters.count(func(n *node) bool { return n.wanted && n.up && !n.unhealthy() })
}

// waits reports whether the founder must wait for etcd, or for retired nodes to stop. A node that
// is down with its host counts as stopped, because there may be no room to replace it yet.
func (c *controlPlane) waits(founder *node) bool {
	stopped := c.retired.every(func(n *node) bool { return n.Health.Gone() || n.Node.HostSilent && n.Health.LongSilent() })
	return (!stopped || c.store.external && !c.store.ready()) && !founder.ToldTo(stepInit)
}

// founderElects reports whether the founder's controller manager and scheduler use leader
// election. No other instances may run until they do.
func (c *controlPlane) founderElects() bool {
	return !slices.ContainsFunc(c.masters, func(n *node) bool {
		return n.founder && !n.Health.Gone() && (!n.up || !n.Node.Report.Done(electStep()))
	})
}

// elects reports whether a node's controller manager and scheduler need leader election. They
// do unless the founder is the only control plane node.
func (c *controlPlane) elects(n *node) bool {
	return !n.founder || c.cluster.ControlPlane.Count > 1 || len(c.masters) > 1 || n.ToldTo(stepElect)
}

// nextToJoin returns the control plane node that may join etcd now, or nil. Only one joins
// at a time, all members must be healthy, and lost ones must have been removed, because
// another member that does not work would bring etcd closer to losing its quorum.
func (c *controlPlane) nextToJoin() *node {
	if !c.apiUp() || !c.founderElects() {
		return nil
	}
	var next *node
	for _, n := range c.masters {
		switch {
		case n.founder || n.released() || n.Node.Report.Done(etcdStep()):
			// A released node may still be a member, although its plan no longer shows it.
			if !n.Health.Responsive() || n.Health.Gone() {
				return nil
			}
		case n.ToldTo(stepEtcd):
			return nil
		case next == nil && n.wanted && n.ToldTo(stepKubelet) && n.Node.Report.Done(startKubelet()):
			next = n
		}
	}
	return next
}
