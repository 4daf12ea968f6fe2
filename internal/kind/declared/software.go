package declared

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// software describes a definition's nodes to package lifecycle.
type software struct {
	kind *Kind
	view *kind.View
	// kinds remembers the kinds of the nodes' images.
	kinds map[*model.NodeImage]*Kind
}

// roleOf returns a node's role, as its own image defines it.
func (s software) roleOf(n *node) *role {
	if n.Node == nil {
		return s.kind.role(n.Spec.Role)
	}
	image := n.Node.Image
	if s.kinds[image] == nil {
		s.kinds[image] = s.kind.kindOf(image)
	}
	return s.kinds[image].role(n.Spec.Role)
}

func (s software) Traits() lifecycle.Traits {
	k, control := s.kind, s.kind.control()
	t := lifecycle.Traits{
		ControlRole: control.Name, Stateless: control.canStartOver(s.view.Cluster.ControlPlane.Count), EverUp: s.everUp(), Restorable: control.Backup != nil,
		Endpoint: k.spec.Endpoint.url(s.view.Host()), Port: k.spec.Endpoint.Port, Removal: k.spec.operations().removal,
		ControlNode: control.Name, Quorum: k.spec.Words.Cluster, Force: k.spec.Words.Force, Server: k.spec.Words.Server,
		ListsWorkloads: control.Workloads != nil, FixedSize: len(control.Counts) == 1,
	}
	if r := k.roleIn(model.GroupService); r != nil {
		t.ServiceRole = r.Name
	}
	for i := range k.spec.Roles {
		if r := &k.spec.Roles[i]; isSharded(r) {
			t.ShardedRoles = append(t.ShardedRoles, r.Name)
		}
	}
	return t
}

func (software) Founds(n *node) bool { return n.ToldTo(stepInit) }

// admitted reports whether a node was told to found or to join, and not yet to leave.
func admitted(n *node) bool { return n.ToldTo(stepInit) || n.ToldTo(stepJoin) }

// mayBeJoining reports whether a node that reports has yet to finish its first attempt to join. It could get a vote after its demotion.
func mayBeJoining(n *node) bool {
	if !n.ToldTo(stepJoin) || n.Did(stepJoin) || !lifecycle.HasReported(n) || n.Health.Gone() || n.Health.LongSilent() {
		return false
	}
	return !slices.ContainsFunc(n.Node.Report.Results, func(r plan.StepResult) bool { return r.Error != "" })
}

func (s software) Standing(n *node) lifecycle.Standing {
	r, serves := s.roleOf(n), n.Completed(stepServe)
	st := lifecycle.Standing{Known: admitted(n) || n.ToldTo(stepLeave), StopsFirst: r.StopFirst}
	if n.Did(stepInit) || n.Did(stepJoin) {
		st.Member = serves || !n.ToldTo(stepServe) || r.Group == model.GroupControlPlane && r.joinsRunning()
	}
	if r.Duty != nil {
		st.Duty = dutyOf(n)
	}
	if !r.hasLeader() {
		return st
	}
	if n.ToldTo(stepLeave) {
		st.Departure = lifecycle.Dismissed
	}
	st.Up = serves && st.Departure == lifecycle.Staying
	withoutVote := n.Did(stepLeave) && r.Demote != nil // otherwise it counts until it is forgotten
	st.Voter = r.Votes && (n.Founder || st.Known) && !withoutVote
	st.Revivable = r.Revive != nil
	st.Leads = n.ToldTo(stepTokens) || n.ToldTo(stepRotate) || n.ToldTo(stepConfigure)
	switch {
	case st.Member && st.Up:
		st.Admission = lifecycle.Joined
	case admitted(n):
		st.Admission = lifecycle.Joining
	case !s.awaitsDisk(n):
		st.Admission = lifecycle.Prepared
	}
	return st
}

func (software) ForgetStep(n *node) string { return lifecycle.Remove.Step(n.Spec.Name) }

func (s software) Bequeaths(leader, n *node) bool {
	return s.roleOf(leader).kind.role(n.Spec.Role).Bequeath != nil
}

func (software) Heritage(_ *node, output string) string { return strings.TrimSpace(output) }

func (s software) Operation(n *node) string {
	ops, group := s.kind.spec.operations(), s.roleOf(n).Group
	switch step := n.Current(); {
	case step != nil && (lifecycle.IsRemovalStep(step.ID) || n.Planned(stepLeave)):
		return ops.removal
	case group == model.GroupService:
		return ops.service
	case group == model.GroupControlPlane && (step == nil || step.ID != stepNodes):
		return ops.control
	default:
		return ops.workers
	}
}

func (s software) Idle(n *node) string {
	if s.awaitsDisk(n) {
		return "is waiting for its data disk"
	}
	return "is waiting for its turn to join"
}
