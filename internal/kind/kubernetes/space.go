package kubernetes

import (
	"github.com/pleiad/pleiad/internal/kind/etcdspace"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// The leader of the nodes that run etcd watches its size, and frees space when it runs short.

// The administrator's credentials for etcd on the control plane, and on dedicated nodes.
var (
	stackedClient = etcdspace.Client{
		CA: pkiDir + "/etcd/ca.crt", Certificate: pkiDir + "/etcd/healthcheck-client.crt", Key: pkiDir + "/etcd/healthcheck-client.key",
	}
	dedicatedClient = etcdspace.Client{CA: etcdDir + "/ca.crt", Certificate: etcdDir + "/admin.crt", Key: etcdDir + "/admin.key"}
)

// etcdGroup returns the nodes that run the cluster's etcd, which may be another cluster's, or nil.
func (s *situation) etcdGroup() (*lifecycle.Group, etcdspace.Client) {
	switch {
	case !s.store.external:
		return s.Control, stackedClient
	case s.store.etcd != nil:
		return s.store.etcd.Service, dedicatedClient
	}
	return nil, etcdspace.Client{}
}

// tendEtcd extends the plan of the node that watches the cluster's own etcd.
func (s *situation) tendEtcd() {
	g, client := s.etcdGroup()
	if s.View.Cluster.ProviderID != "" || !g.Up() || !s.Observing() {
		return
	}
	n := g.Leader
	n.Plan.Observe = append(n.Plan.Observe, etcdspace.Observation(client))
	if step := etcdspace.Remedy(client, n.Look(etcdspace.ObservationID).Output, n.Told(etcdspace.StepID), s.View.Now); step != nil {
		n.Append(nodestate.LaneRepair, *step)
	}
}

// spaceConditions returns no condition until etcd has been observed, so that the last one stays.
func (s *situation) spaceConditions() []model.Condition {
	g, _ := s.etcdGroup()
	if g == nil {
		return nil
	}
	return s.Observed(etcdspace.ConditionType, g.Look(etcdspace.ObservationID), etcdspace.Condition)
}
