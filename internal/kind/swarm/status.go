package swarm

import (
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// status describes a cluster to its users: progress, conditions and failures. It reads the
// nodes' plans, so these must be set first.
type status struct {
	view    *kind.View
	nodes   *nodeSet
	control *controlPlane
	quorum  *quorum
	repair  *repair
	// issued is set if all secrets exist.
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
	d.Ready = failed == nil && published && !outdated && len(s.nodes.surplus) == 0 && s.control.responsive() &&
		s.nodes.wanted.every((*node).ready)
	d.Progress = s.progress(failed)
	d.Conditions = s.conditions()
	for _, n := range s.nodes.wanted {
		if !n.joined() || s.control.isDown(n) || !n.Health.Responsive() {
			d.NotReady = append(d.NotReady, n.Spec.Name)
		}
	}
}

// failure is why the cluster's task cannot continue, and the operation that failed.
type failure struct {
	operation string
	err       *model.Error
}

// failure returns the first failure, or nil. Failures of managers come before those of workers.
func (s *status) failure() *failure {
	for _, n := range s.nodes.all {
		if n.Node != nil && n.wanted && !n.joined() && n.Health.Outdated() {
			continue // it will be replaced
		}
		// A surplus node can only fail the operation that removes it.
		if n.Node == nil || n.AllDone() || (!n.wanted && n != s.control.leader && (!n.Planned(stepLeave) || n.Health.Gone() || n.Health.LongSilent())) {
			continue
		}
		operation, next := n.operation(), "resume the cluster"
		if operation == opRemove {
			next = "resume the cluster, or resize it again with --force, which does not wait for tasks to finish"
		}
		// The loss of a node that was part of the swarm does not fail the task, because the
		// node is replaced.
		if err := n.Failure(n.joined() && s.control.responsive(), next); err != nil {
			return &failure{operation, err}
		}
	}
	return nil
}

// operation returns the operation that the node is working on.
func (n *node) operation() string {
	at := n.FirstPending()
	switch {
	case at >= 0 && (isRemovalStep(n.Plan.Steps[at].ID) || n.Planned(stepLeave)):
		return opRemove
	case n.Spec.Role == RoleManager && (at < 0 || n.Plan.Steps[at].ID != stepNodes):
		return opManagers
	default:
		return opWorkers
	}
}

// progress reports on each operation.
func (s *status) progress(failed *failure) map[string]kind.Progress {
	created := s.nodes.wanted.count(func(n *node) bool { return n.Address().IsValid() })
	all, managers := len(s.nodes.wanted), len(s.nodes.wanted)-s.nodes.workers
	joined := s.nodes.wanted.count(func(n *node) bool { return n.Spec.Role == nodespec.RoleWorker && n.joined() })
	progress := map[string]kind.Progress{
		opInitiate: nodestate.Progress(true, created == all && s.issued,
			fmt.Sprintf("%d of %d nodes have an address", created, all)),
		opManagers: nodestate.Progress(created > 0, s.control.serving() == managers, s.controlPlaneStatus()),
		opWorkers: nodestate.Progress(s.control.apiUp(), s.control.apiUp() && s.control.leader.Done(stepNodes),
			s.details(fmt.Sprintf("%d of %d workers joined", joined, s.nodes.workers))),
		opRemove: nodestate.Progress(true, len(s.nodes.surplus) == 0, s.removalStatus()),
	}
	if failed != nil {
		p := progress[failed.operation]
		p.State, p.Error = model.TaskError, failed.err
		progress[failed.operation] = p
	}
	return progress
}

// controlPlaneStatus describes the state of the managers.
func (s *status) controlPlaneStatus() string {
	summary := fmt.Sprintf("%d of %d managers are ready", s.control.serving(), len(s.nodes.wanted)-s.nodes.workers)
	if s.control.leader == nil && s.control.everUp {
		return "no manager is ready"
	}
	for _, n := range s.nodes.wanted {
		switch {
		case n.Spec.Role != RoleManager || n.serves():
		case n.up:
			return summary + "; " + n.Spec.Name + " has not reported for " + nodestate.FormatMinutes(n.Health.Silence())
		default:
			return summary + "; " + n.Activity("is waiting for its turn to join")
		}
	}
	return summary + "; the API answers at " + endpointURL(s.control.endpoint)
}

// details appends the first failing worker's problem to a summary.
func (s *status) details(summary string) string {
	for _, n := range s.nodes.wanted {
		if n.Node != nil && n.operation() == opWorkers && n.FailedStep() != nil {
			return summary + "; " + n.Activity("")
		}
	}
	return summary
}

// removalStatus describes the progress of removing nodes.
func (s *status) removalStatus() string {
	if len(s.nodes.surplus) == 0 {
		return "all nodes have been removed"
	}
	left := model.Count(len(s.nodes.surplus), "node") + " left to remove"
	for _, n := range s.nodes.surplus {
		switch {
		case n.Node.VM.Deleting:
		case n.Node.VM.PowerOff && !n.Health.Gone():
			return left + "; " + n.Spec.Name + " is being powered off"
		case n.Planned(stepLeave) && n.FirstPending() >= 0:
			return left + "; " + n.Activity("")
		case n.Spec.Role == RoleManager && n.mayBeKnown() && !s.quorum.holdsWithout(n):
			return left + "; " + n.Spec.Name + " is still needed for the quorum of the swarm"
		}
	}
	if n := s.control.leader; n != nil && n.FirstPending() >= 0 {
		return left + "; " + n.Activity("")
	}
	return left
}

// meshFeature is the kernel feature that the routing mesh requires.
const meshFeature = "ip_vs"

const withoutMesh = "publish ports with mode=host, and create services with --endpoint-mode dnsrr"

// conditions returns the observed conditions of the cluster.
func (s *status) conditions() []model.Condition {
	control := model.Condition{Type: "ControlPlaneReady", Status: "False", Reason: "Starting", Message: s.controlPlaneStatus()}
	switch {
	case s.control.apiUp() && !s.control.leader.Health.Responsive():
		control.Status, control.Reason = "Unknown", "NodeSilent"
		control.Message = fmt.Sprintf("leader %s has not reported for %s", s.control.leader.Spec.Name, nodestate.FormatMinutes(s.control.leader.Health.Silence()))
	case s.control.apiUp() && s.control.serving() == len(s.nodes.wanted)-s.nodes.workers:
		control.Status, control.Reason = "True", "Initialised"
	case s.control.apiUp():
		control.Reason = "NodesMissing"
	case s.control.everUp:
		control.Reason = "Lost"
	}
	nodes := nodestate.CountCondition("NodesReady", s.nodes.wanted.count((*node).joined), len(s.nodes.wanted), "nodes have joined")
	for _, n := range s.nodes.wanted {
		if n.joined() && s.control.isDown(n) {
			nodes.Status, nodes.Reason = "False", "NodeDown"
			nodes.Message += "; the swarm reports " + n.Spec.Name + " as down"
			break
		}
	}
	mesh := model.Condition{Type: "RoutingMesh", Status: "Unknown", Reason: "Waiting", Message: "no node has reported its kernel's features yet"}
	for _, n := range s.nodes.wanted {
		if n.Node == nil || n.Node.Report == nil {
			continue
		}
		if nodes.Reason != "NodeLost" {
			n.Health.ReportSilence(&nodes, func() string { return s.repair.lostReason(n) })
		}
		switch {
		case mesh.Status == "False":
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
	if len(s.nodes.surplus) > 0 && nodes.Status == "True" {
		nodes.Message += "; " + s.removalStatus()
	}
	out := append([]model.Condition{control, nodes, mesh}, s.egress...)
	for i := range out {
		out[i].Time = s.view.Now
	}
	return out
}
