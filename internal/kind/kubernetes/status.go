package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// status describes the cluster to its users. It reads the nodes' plans, so these must be set first.
// issued is set if no secret is missing.
func (s *situation) status(system *system, issued bool, egress []model.Condition) lifecycle.Status {
	why := obstacle(s.Cluster)
	return lifecycle.Status{
		Progress: s.progress(issued, why), Obstacle: why,
		Conditions: slices.Concat([]model.Condition{s.dnsCondition(system)}, s.etcdConditions(), system.conditions(),
			system.reviewConditions(), s.spaceConditions(), pressureConditions(s.Cluster), egress, hardeningConditions(s.View)),
	}
}

func resolvesNames(n *node) bool { return n.Completed(stepDNS) }

// progress reports on each operation. It depends only on the view, so repeated calls give
// the same result.
func (s *situation) progress(issued bool, obstacle string) map[string]kind.Progress {
	nodes, up := s.InCharge(s.Control, s.Wanted), s.Control.Up()
	created, addressed := nodes.Count(lifecycle.HasAddress), s.Wanted.Count(lifecycle.HasAddress)
	joined := s.Workers.Count(func(n *node) bool { return n.Completed(stepJoined) })
	ready, dns, all := nodes.Count(lifecycle.IsMember), nodes.Count(resolvesNames), len(nodes)

	progress := map[string]kind.Progress{
		opInitiate: nodestate.Progress(true, addressed == len(s.Wanted) && issued,
			fmt.Sprintf("%d of %d nodes have an address", addressed, len(s.Wanted))),
		opMaster: nodestate.Progress(created > 0, up && s.Control.Serving() == len(s.Control.Wanted), s.ControlPlaneStatus()),
		opWorkers: nodestate.Progress(created > s.Control.Serving() || up, up && joined == len(s.Workers),
			s.Details(opWorkers, fmt.Sprintf("%d of %d workers joined", joined, len(s.Workers)), obstacle)),
		opNetwork: nodestate.Progress(up, up && ready == all && dns == all,
			s.Details(opNetwork, fmt.Sprintf("%d of %d nodes are Ready, DNS works on %d", ready, all, dns), obstacle)),
		opPublish: nodestate.Progress(up, s.Published(), ""),
	}
	if !s.network.installed {
		progress[opNetwork] = nodestate.Progress(up, up && ready == all, fmt.Sprintf("%d of %d nodes are waiting for your network plugin", ready, all))
	}
	if s.store.external {
		progress[opEtcd] = nodestate.Progress(true, s.store.ready(), s.etcdStatus())
	}
	return progress
}

// dnsCondition counts the nodes on which the last lookup has succeeded.
func (s *situation) dnsCondition(system *system) model.Condition {
	const reasonFails = "LookupFails"
	nodes := s.InCharge(s.Control, s.Wanted)
	checked := nodes.Where(resolvesNames)
	failing := checked.Where(func(n *node) bool { return n.Look(observeSelf).Has(seenDNSFails) })
	cond := nodestate.CountCondition("DNSReady", len(checked)-len(failing), len(nodes), "nodes resolve names through the cluster's DNS")
	service, exists := system.live[dnsService]
	switch missing := system.missingForDNS(); {
	case missing != "":
		cond.Status, cond.Reason, cond.Message, cond.Action = "False", reasonFails, missing+" is missing", "wait: Pleiad puts it back"
	case len(failing) > 0 && exists && service["ours"] == "":
		cond.Reason, cond.Action = reasonFails, "check its address, or run 'kubectl -n kube-system delete service kube-dns' to get Pleiad's back"
		cond.Message = fmt.Sprintf("lookups at %s fail, and a user has replaced %s", serviceAddress(s.View.Cluster, dnsServiceIndex), dnsService)
	case len(failing) > 0:
		cond.Reason, cond.Action = reasonFails, "see 'kubectl -n kube-system logs deploy/coredns', the Corefile, and network policies in kube-system"
		cond.Message += "; a lookup fails on " + failing[0].Spec.Name
	}
	return s.Confirm(cond, checked.WorstSight(observeSelf), reasonFails)
}

// etcdConditions returns a condition if etcd runs on dedicated nodes.
func (s *situation) etcdConditions() []model.Condition {
	const reasonUnhealthy = "NodeUnhealthy"
	if !s.store.external {
		return nil
	}
	cond := model.Condition{Type: "EtcdReady", Status: "False", Reason: "Waiting", Message: s.etcdStatus()}
	if !s.store.ready() {
		return []model.Condition{cond}
	}
	g := s.store.etcd.Service
	cond.Status, cond.Reason = "True", "AllNodes"
	if unhealthy := g.Nodes.Where((*node).Unhealthy); len(unhealthy) > 0 {
		cond.Status, cond.Reason, cond.Action = "False", reasonUnhealthy, "wait: Pleiad restarts it, and replaces the node if the others have a quorum"
		cond.Message += "; the etcd of " + strings.Join(unhealthy.Names(), ", ") + " does not answer"
	}
	return []model.Condition{s.Confirm(cond, g.Sight, reasonUnhealthy)}
}

// etcdStatus describes the state of the etcd nodes.
func (s *situation) etcdStatus() string {
	used := s.store.etcd
	if used == nil {
		return "the cluster whose etcd it uses does not exist any more"
	}
	summary := fmt.Sprintf("%d of %d etcd nodes are ready", used.Service.Wanted.Count(lifecycle.IsMember), len(used.Service.Wanted))
	if used.Cluster != s.Cluster {
		summary += " in cluster " + used.View.Cluster.Name
	} else if n := s.Service.Wanted.First(func(n *node) bool { return !n.Up }); n != nil {
		return summary + "; " + s.Activity(n)
	}
	if !s.store.hasUser() {
		return summary + "; creating the cluster's etcd user"
	}
	return summary
}
