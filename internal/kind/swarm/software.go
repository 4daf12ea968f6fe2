package swarm

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

type (
	node     = lifecycle.Node
	nodeList = lifecycle.Nodes
)

// software describes swarm mode to package lifecycle.
type software struct{ view *kind.View }

func newCluster(v *kind.View) *lifecycle.Cluster {
	return lifecycle.New(v, Kind{}.Nodes(v.Cluster), software{v})
}

func (s software) Traits() lifecycle.Traits {
	return lifecycle.Traits{
		ControlRole: RoleManager, EverUp: s.view.Cluster.Endpoint != "",
		Endpoint: endpointURL(s.view.Addresses[kind.EndpointAddress]), Removal: opRemove,
		ControlNode: "manager", Quorum: "the swarm", Force: "does not wait for tasks to finish",
	}
}

func (software) Founds(n *node) bool { return n.ToldTo(stepInit) }

func (software) Standing(n *node) lifecycle.Standing {
	s := lifecycle.Standing{
		Known:  n.ToldTo(stepInit) || n.ToldTo(stepJoin) || n.ToldTo(stepLeave),
		Member: n.Did(stepInit) || n.Did(stepJoin),
	}
	if n.Spec.Role != RoleManager {
		return s
	}
	if n.ToldTo(stepLeave) { // it has been demoted
		s.Departure = lifecycle.Dismissed
	}
	s.Up = n.Completed(stepServe) && s.Departure == lifecycle.Staying
	s.Voter = (n.Founder || s.Known) && !n.Did(stepLeave)
	s.Leads = n.ToldTo(stepTokens) || n.ToldTo(stepRotate)
	switch {
	case s.Member && s.Up:
		s.Admission = lifecycle.Joined
	case s.Member || n.ToldTo(stepJoin):
		s.Admission = lifecycle.Joining
	default:
		s.Admission = lifecycle.Prepared
	}
	return s
}

func (software) ForgetStep(n *node) string { return stepRemove(n.Spec.Name) }

func (software) Operation(n *node) string {
	switch step := n.Current(); {
	case step != nil && (isRemovalStep(step.ID) || n.Planned(stepLeave)):
		return opRemove
	case n.Spec.Role == RoleManager && (step == nil || step.ID != stepNodes):
		return opManagers
	default:
		return opWorkers
	}
}

func (software) Idle(*node) string { return "is waiting for its turn to join" }
