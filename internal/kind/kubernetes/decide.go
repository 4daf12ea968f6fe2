package kubernetes

import (
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/model"
)

// Decide works out the plan that every node should have, and returns what has to change.
func (Kind) Decide(v kind.View) kind.Decision {
	if err := validateCounts(v.Cluster); err != nil {
		return kind.Decision{Failed: model.AsError(err)}
	}
	img, err := imagesOf(v)
	if err != nil {
		return kind.Decision{Failed: model.AsError(err)}
	}
	s := newSituation(&v)
	var egress []model.Condition
	if s.canPlan {
		s.setPlans(img)
		egress = rollOut(v, s.nodes.all)
		appendBackupSteps(v.Cluster, s.control.masters)
	}
	d := kind.Decision{
		Issue:          s.missing,
		Stop:           s.removal.stoppable(),
		Remove:         s.removal.removable(),
		Replace:        s.repair.replacements(),
		Forget:         s.outdated,
		ForgottenUsers: s.etcd.dropped(),
	}
	s.restore.retire(&d)
	rules := firewall.New(v, flannelPort, serviceAddress(v.Cluster, apiServiceIndex), serviceAddress(v.Cluster, dnsServiceIndex))
	for _, n := range s.nodes.all {
		if n.Spec.Role != RoleEtcd {
			rules.Protect(&n.State)
		}
	}
	if s.canPlan {
		d.AddOns = s.addOns.extendPlans()
	}
	for _, n := range s.nodes.all {
		n.Tell(&d)
	}
	s.status(egress).report(&d)
	return d
}

func imagesOf(v kind.View) (images, error) {
	if v.Image == nil {
		return images{}, model.Errorf(model.CodeImageNotFound, "image %s of cluster %s does not exist any more", v.Cluster.ImageID, v.Cluster.Name)
	}
	return newImages(v.Image)
}

// situation holds the components of one decision. Each field depends only on the fields above it.
type situation struct {
	view    *kind.View
	nodes   *nodeSet
	etcd    *etcdCluster // the cluster's own etcd nodes; it may have none
	store   *datastore
	control *controlPlane
	addOns  installer
	unready unreadyNodes
	quorum  *quorum
	removal *removal
	repair  *repair
	restore *restore

	// missing are the secrets that can be requested now.
	missing []kind.Request
	// outdated are the names of the secrets of deleted nodes and clusters.
	outdated []string
	// canPlan is set if the API's address and all secrets exist. Until then there is no leader.
	canPlan bool
}

func newSituation(v *kind.View) *situation {
	s := &situation{view: v, nodes: newNodeSet(v)}
	s.etcd = newEtcdCluster(v, s.nodes)
	s.store = newDatastore(v, s.etcd)
	s.control = newControlPlane(v, s.nodes, s.store)
	s.addOns = installer{view: v, nodes: s.nodes, control: s.control}

	requests := secretRequests(v.Cluster, s.control, s.etcd, s.nodes.joining())
	requests = append(requests, s.addOns.secrets()...)
	s.missing = v.Missing(requests)
	if s.control.endpoint.IsValid() && len(s.missing) == 0 {
		s.outdated = v.Outdated(requests)
		s.canPlan = !s.store.waitsForCredentials()
	}
	if s.canPlan {
		s.control.findLeader()
	}
	if s.control.responsive() {
		s.unready = observedUnready(s.control.leader, time.UnixMilli(v.Now))
	}

	s.quorum = &quorum{nodes: s.nodes, external: s.store.external, unhealthy: s.etcd.unhealthy()}
	s.removal = &removal{cluster: v.Cluster, nodes: s.nodes, etcd: s.etcd, control: s.control, quorum: s.quorum, unready: s.unready}
	s.restore = &restore{view: v, nodes: s.nodes, control: s.control}
	s.repair = &repair{cluster: v.Cluster, nodes: s.nodes, etcd: s.etcd, control: s.control, quorum: s.quorum, unready: s.unready}
	return s
}

// setPlans sets the plans of all nodes. The order matters, because a node's progress is
// measured against its plan.
func (s *situation) setPlans(img images) {
	etcd := &etcdPlanner{view: s.view, nodes: s.nodes, etcd: s.etcd, removal: s.removal}
	masters := &masterPlanner{view: s.view, images: img, nodes: s.nodes, store: s.store, control: s.control,
		quorum: s.quorum, removal: s.removal, restore: s.restore}
	workers := newWorkerPlanner(s.view, s.nodes, s.control.endpoint)

	etcd.setPlans()
	workers.setPlans()
	masters.setPlans()
	if s.control.apiUp() {
		workers.admit(s.nodes.joining())
	}
	s.restore.extendWorkerPlans()
}

func (s *situation) status(egress []model.Condition) *status {
	return &status{
		view: s.view, nodes: s.nodes, etcd: s.etcd, store: s.store, control: s.control, quorum: s.quorum,
		removal: s.removal, repair: s.repair, unready: s.unready, issued: len(s.missing) == 0, egress: egress,
	}
}
