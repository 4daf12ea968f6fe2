package kubernetes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// status describes a cluster to its users: progress, conditions and failures. It reads the
// nodes' plans, so these must be set first.
type status struct {
	view    *kind.View
	nodes   *nodeSet
	etcd    *etcdCluster
	store   *datastore
	control *controlPlane
	quorum  *quorum
	removal *removal
	repair  *repair
	unready unreadyNodes
	// issued is set if no secret is missing.
	issued bool
	// egress is the condition about outbound access, if there is one.
	egress []model.Condition
}

// report sets the fields of a decision that users see.
func (s *status) report(d *kind.Decision) {
	c := s.view.Cluster
	published := c.ExtendedProperties[propertyVersion] == c.Version
	outdated := slices.ContainsFunc(s.nodes.wanted, func(n *node) bool { return n.Health.Outdated() })
	if s.control.apiUp() {
		d.Endpoint = endpointURL(s.control.endpoint)
		if !published && !outdated {
			d.Publish = map[string]string{propertyVersion: c.Version}
		}
	}
	failed := s.failure()
	if failed != nil {
		d.Failed = failed.err
	}
	d.Ready = failed == nil && published && !outdated && s.nodes.leaving() == 0 && s.control.responsive() &&
		s.nodes.kube.every(func(n *node) bool { return n.AllDone() && n.resolvesNames() }) &&
		s.nodes.etcd.every(func(n *node) bool { return n.up && n.AllDone() })
	d.Progress = s.progress(published, failed)
	d.Conditions = s.conditions()
	for _, n := range s.nodes.wanted {
		if !n.ready() || s.unready.has(n) || !n.Health.Responsive() {
			d.NotReady = append(d.NotReady, n.Spec.Name)
		}
	}
}

// failure is why the cluster's task cannot continue, and the operation that failed.
type failure struct {
	operation string
	err       *model.Error
}

// failure returns the first failure, or nil. Failures of the control plane come before
// those of workers.
func (s *status) failure() *failure {
	nodes := slices.Concat(s.etcd.present, s.nodes.kube) // etcd first, because nothing works without it
	if s.control.leader != nil {
		nodes = append(nodes, s.control.leader) // it may be surplus
	}
	for _, n := range nodes {
		// A surplus etcd node can only fail the operation that removes it.
		leaves := n.Spec.Role == RoleEtcd && !n.wanted
		if n.Node == nil || n.AllDone() || (leaves && (!n.Planned(stepUnused) || n.Health.Gone() || n.Health.LongSilent())) {
			continue
		}
		if err := s.failureOf(n); err != nil {
			return &failure{n.operation(), err}
		}
	}
	return nil
}

func (s *status) failureOf(n *node) *model.Error {
	if n.wanted && !n.ready() && n.Health.Outdated() {
		return nil // it will be replaced
	}
	// The loss of a node that was part of the cluster does not fail the task, because the
	// node is replaced.
	replaceable := s.control.responsive()
	if n.Spec.Role == RoleEtcd {
		replaceable = s.etcd.responsive()
	}
	next := "resume the cluster"
	if n.operation() == opRemove {
		next = "resume the cluster, or resize it again with --force, which ignores disruption budgets"
	}
	return n.Failure(n.ready() && replaceable, next)
}

// progress reports on each operation. It depends only on the view, so repeated calls give
// the same result.
func (s *status) progress(published bool, failed *failure) map[string]kind.Progress {
	hasAddress := func(n *node) bool { return n.Address().IsValid() }
	created, etcd := s.nodes.kube.count(hasAddress), s.nodes.etcd.count(hasAddress)
	joined, workers := s.nodes.kube.count((*node).joined), s.nodes.workers
	ready, dns, all := s.nodes.kube.count((*node).ready), s.nodes.kube.count((*node).resolvesNames), len(s.nodes.kube)

	progress := map[string]kind.Progress{
		opInitiate: nodestate.Progress(true, created == all && etcd == len(s.nodes.etcd) && s.issued,
			fmt.Sprintf("%d of %d nodes have an address", created+etcd, all+len(s.nodes.etcd))),
		opMaster: nodestate.Progress(created > 0, s.control.apiUp() && s.control.serving() == all-workers, s.controlPlaneStatus()),
		opWorkers: nodestate.Progress(created > s.control.serving() || s.control.apiUp(), s.control.apiUp() && joined == workers,
			s.details(opWorkers, fmt.Sprintf("%d of %d workers joined", joined, workers))),
		opNetwork: nodestate.Progress(s.control.apiUp(), s.control.apiUp() && ready == all && dns == all,
			s.details(opNetwork, fmt.Sprintf("%d of %d nodes are Ready, DNS works on %d", ready, all, dns))),
		opPublish: nodestate.Progress(s.control.apiUp(), published, ""),
		opRemove:  nodestate.Progress(true, s.nodes.leaving() == 0, s.removalStatus()),
	}
	if s.store.external {
		progress[opEtcd] = nodestate.Progress(true, s.store.ready(), s.etcdStatus())
	}
	if failed != nil {
		p := progress[failed.operation]
		p.State, p.Error = model.TaskError, failed.err
		progress[failed.operation] = p
	}
	return progress
}

// etcdStatus describes the state of the etcd nodes.
func (s *status) etcdStatus() string {
	used := s.store.etcd
	if used == nil {
		return "the cluster whose etcd it uses does not exist any more"
	}
	summary := fmt.Sprintf("%d of %d etcd nodes are ready", used.serving(), len(used.nodes.etcd))
	if used != s.etcd {
		summary += " in cluster " + used.view.Cluster.Name
	}
	for _, n := range used.nodes.etcd {
		if used == s.etcd && !n.up {
			return summary + "; " + n.activity()
		}
	}
	if !s.store.hasUser() {
		return summary + "; creating the cluster's etcd user"
	}
	return summary
}

// controlPlaneStatus describes the state of the control plane.
func (s *status) controlPlaneStatus() string {
	masters := len(s.nodes.kube) - s.nodes.workers
	answers := "the API answers at " + endpointURL(s.control.endpoint)
	switch {
	case s.control.leader == nil && s.control.everUp():
		return "no control plane node is ready"
	case !s.control.apiUp():
		if i := slices.IndexFunc(s.control.masters, func(n *node) bool { return n.founder }); i >= 0 {
			return s.control.masters[i].activity()
		}
		return s.nodes.kube[0].activity()
	case s.control.leader.unhealthy(): // it is only the leader if no other node works
		return "the API does not answer; see the log of kube-apiserver on " + s.control.leader.Spec.Name
	case masters == 1:
		return answers
	}
	answers += fmt.Sprintf("; %d of %d control plane nodes are ready", s.control.serving(), masters)
	for _, n := range s.nodes.kube {
		switch {
		case n.Spec.Role != RoleMaster:
		case !n.up:
			return answers + "; " + n.activity()
		case n.unhealthy():
			return answers + "; the API server of " + n.Spec.Name + " does not answer"
		}
	}
	return answers
}

// removalStatus describes the progress of removing nodes.
func (s *status) removalStatus() string {
	if s.nodes.leaving() == 0 {
		return "all nodes have been removed"
	}
	left := model.Count(s.nodes.leaving(), "node") + " left to remove"
	for _, n := range s.nodes.surplus {
		switch {
		case n.Node.VM.Deleting:
		case n.Node.VM.PowerOff && !n.Health.Gone():
			return left + "; " + n.Spec.Name + " is being powered off"
		case n.Spec.Role == RoleEtcd && n.FirstPending() >= 0 && !n.Health.Gone():
			return left + "; " + n.activity()
		case n.Spec.Role != RoleWorker && s.removal.mayBeKnown(n) && !s.quorum.holdsWithout(n):
			return left + "; " + n.Spec.Name + " is still needed for the quorum of etcd"
		}
	}
	if n := s.control.leader; n != nil && n.FirstPending() >= 0 {
		return left + "; " + n.activity()
	}
	return left
}

// unreadyStatus describes the problem of a node whose agent works, or returns "".
func (s *status) unreadyStatus(n *node) string {
	if !n.established() || !s.unready.has(n) {
		return ""
	}
	return fmt.Sprintf("Kubernetes has reported %s as not Ready for %s", n.Spec.Name, nodestate.FormatMinutes(s.unready[n.Spec.Name]))
}

// details appends to a summary the problem of the first node that is failing in this operation.
func (s *status) details(operation, summary string) string {
	for _, n := range s.nodes.kube {
		if n.Node != nil && n.operation() == operation && n.FailedStep() != nil {
			return summary + "; " + n.activity()
		}
	}
	return summary
}

// conditions returns the observed conditions of the cluster.
func (s *status) conditions() []model.Condition {
	all, dns := len(s.nodes.kube), s.nodes.kube.count((*node).resolvesNames)
	ready := s.nodes.kube.count(func(n *node) bool { return n.ready() && !s.unready.has(n) })
	api := model.Condition{Type: "ControlPlaneReady", Status: "False", Reason: "Starting", Message: s.controlPlaneStatus()}
	switch {
	case s.control.apiUp() && !s.control.leader.Health.Responsive():
		api.Status, api.Reason = "Unknown", "NodeSilent"
		api.Message = fmt.Sprintf("leader %s has not reported for %s", s.control.leader.Spec.Name, nodestate.FormatMinutes(s.control.leader.Health.Silence()))
	case s.control.apiUp() && s.control.serving() == all-s.nodes.workers:
		api.Status, api.Reason = "True", "Initialised"
	case s.control.apiUp() && s.control.leader.unhealthy():
		api.Reason = "NotServing"
	case s.control.apiUp():
		api.Reason = "NodesMissing"
	case s.control.everUp():
		api.Reason = "Lost"
	}
	nodes := nodestate.CountCondition("NodesReady", ready, all, "nodes are Ready")
	for _, n := range s.nodes.wanted {
		if n.Node == nil || n.Node.Report == nil {
			continue
		}
		if n.Health.ReportSilence(&nodes, func() string { return s.repair.lostReason(n) }) {
			break
		}
		if nodes.Status == "False" && !n.ready() && n.Spec.Role != RoleEtcd {
			nodes.Message += "; " + n.activity()
			break
		}
		if why := s.unreadyStatus(n); why != "" {
			nodes.Reason, nodes.Message = "NodeNotReady", nodes.Message+"; "+why
			break
		}
	}
	if len(s.nodes.surplus) > 0 && nodes.Status == "True" {
		nodes.Message += "; " + s.removalStatus()
	}
	out := []model.Condition{api, nodes, nodestate.CountCondition("DNSReady", dns, all, "nodes resolve names through the cluster's DNS")}
	if s.store.external {
		etcd := model.Condition{Type: "EtcdReady", Status: "False", Reason: "Waiting", Message: s.etcdStatus()}
		if s.store.ready() {
			etcd.Status, etcd.Reason = "True", "AllNodes"
			if unhealthy := s.store.etcd.unhealthy(); len(unhealthy) > 0 {
				etcd.Status, etcd.Reason = "False", "NodeUnhealthy"
				etcd.Message += "; the etcd of " + strings.Join(unhealthy, ", ") + " does not answer"
			}
		}
		out = append(out, etcd)
	}
	out = slices.Concat(out, s.egress, hardeningConditions(s.view))
	for i := range out {
		out[i].Time = s.view.Now
	}
	return out
}

// operation returns the operation that the node is working on.
func (n *node) operation() string {
	switch at := n.FirstPending(); {
	case n.Spec.Role == RoleEtcd && at >= 0 && (n.Plan.Steps[at].ID == stepUnused || strings.HasPrefix(n.Plan.Steps[at].ID, stepMember(""))):
		return opRemove
	case n.Spec.Role == RoleEtcd:
		return opEtcd
	case n.Spec.Role == RoleMaster && (!n.up || (at >= 0 && n.Plan.Steps[at].ID == stepServers)):
		return opMaster
	case n.Spec.Role == RoleMaster && at >= 0 && isRemovalStep(n.Plan.Steps[at].ID):
		return opRemove
	case n.Spec.Role == RoleWorker && !n.joined():
		return opWorkers
	default:
		return opNetwork
	}
}

// activity describes what the node is doing.
func (n *node) activity() string {
	idle := "is done"
	switch {
	case !n.up && n.Planned(stepDownload):
		idle = "is waiting to start the restored control plane"
	case n.Spec.Role == RoleMaster && !n.up && n.founder:
		idle = "is waiting for etcd"
	case n.Spec.Role == RoleMaster && !n.up && !n.Planned(stepKubelet):
		idle = "is waiting for the API"
	case n.Spec.Role != RoleWorker && !n.up:
		idle = "is waiting for its turn to join"
	}
	return n.Activity(idle)
}
