package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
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
	if d, waits := lifecycle.Revive(s.Cluster, reviveStep); waits {
		return d
	}
	keys := rekeyer{s}
	renewing := keys.renewing(keys.kubeletRound())
	requests := slices.Concat(secretRequests(s.Cluster, s.endpoint, renewing), s.addOns.secrets(renewing), s.earlierRequests())
	requests = v.Keyring().Requests(requests, keyOf)
	system := newSystem(s.Cluster, img)
	var egress []model.Condition
	d := s.Cluster.Decide(requests, func(d *kind.Decision) {
		if !s.store.waitsForCredentials() {
			egress, d.AddOns = s.setPlans(d, img, system)
			keys.extendPlans(d)
			lifecycle.CheckWorkloads(s.Cluster, d, append([]string{"env", asAdmin}, shell(workloadsScript)...))
		}
	})
	s.restore.retire(&d)
	d.ForgottenUsers = s.etcd.dropped()
	s.Report(&d, s.status(system, len(d.Issue) == 0, egress))
	s.settings.report(&d)
	s.network.report(&d)
	s.publishEndpoint(&d)
	return d
}

func imagesOf(v kind.View) (images, error) {
	if err := lifecycle.MissingImage(v); err != nil {
		return images{}, err
	}
	return newImages(v.Image)
}

// situation holds the components of one decision.
type situation struct {
	*lifecycle.Cluster
	// endpoint is the API's address, or the zero Addr if it is not known yet.
	endpoint netip.Addr
	etcd     etcdCluster // the cluster's own etcd nodes; it may have none
	store    *datastore
	addOns   installer
	restore  restore
	network  podNetwork
	settings *rollout
}

func newSituation(v *kind.View) *situation {
	c := newCluster(v)
	store := newDatastore(c)
	return &situation{
		Cluster: c, endpoint: v.Addresses[kind.EndpointAddress], etcd: etcdCluster{c}, store: store,
		addOns: installer{view: v, cluster: c}, restore: restore{c, store}, network: newPodNetwork(c), settings: newRollout(c),
	}
}

// setPlans sets the plans of all nodes, and returns what they show about outbound access and
// add-ons. The order matters, because later parts extend the plans.
func (s *situation) setPlans(d *kind.Decision, img images, system *system) ([]model.Condition, map[string]kind.AddOnStatus) {
	v := s.View
	etcdPlanner{s.etcd}.setPlans()
	newWorkerPlanner(s).setPlans()
	(&masterPlanner{situation: s, images: img, system: system}).setPlans()
	s.restore.extendWorkerPlans(s.network.installed)
	appendMarks(s.Cluster)
	egress := rollOut(s.Cluster)
	s.protect(d)
	addOns := s.addOns.extendPlans()
	appendBackupSteps(v.Cluster, s.Control.Nodes)
	s.Mend(func(n *node) *lifecycle.Remedy { return remedy(v, n) })
	s.tendEtcd()
	appendUpgradeCheck(s.Cluster)
	return egress, addOns
}

// protect gives the nodes their firewall. Dedicated etcd nodes have no pods, and so only the allowed sources.
func (s *situation) protect(d *kind.Decision) {
	c := s.View.Cluster
	rules := firewall.New(*s.View, flannelPort, serviceAddress(c, apiServiceIndex), serviceAddress(c, dnsServiceIndex))
	if !hasFlannel(c) {
		rules = rules.WithCommonOverlays()
	}

	sources := firewall.Restrict(*s.View)
	for _, n := range s.InCharge(s.Control, s.All) {
		rules.ProtectWith(&n.State, sources)
		rules.Refresh(&n.State, sources, d)
	}
	for _, n := range s.Service.Nodes {
		firewall.Rules{}.ProtectWith(&n.State, sources)
	}
}
