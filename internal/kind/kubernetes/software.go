package kubernetes

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
)

type (
	node     = lifecycle.Node
	nodeList = lifecycle.Nodes
)

// software describes Kubernetes to package lifecycle.
type software struct{ view *kind.View }

func newCluster(v *kind.View) *lifecycle.Cluster {
	c := lifecycle.New(v, Kind{}.Nodes(v.Cluster), software{v})
	for _, n := range c.Control.Nodes {
		n.Unsettled = !n.Wanted && mayBeJoining(c, n)
	}
	return c
}

func (s software) Traits() lifecycle.Traits {
	return lifecycle.Traits{
		ControlRole: RoleMaster, ServiceRole: RoleEtcd, Stateless: hasEtcdNodes(s.view.Cluster), EverUp: s.everUp(), Restorable: true,
		ListsWorkloads: true,
		Endpoint:       "https://" + s.view.Host() + ":" + kubesettings.APIPort, Port: apiPort, Removal: opRemove,
		ControlNode: "control plane node", Quorum: "etcd", Force: "ignores disruption budgets and finalizers",
	}
}

// everUp reports whether the API has ever worked. During a restore, only the new control plane counts.
func (s software) everUp() bool {
	c := s.view.Cluster
	return c.Endpoint != "" && (c.Restore == nil || slices.ContainsFunc(s.view.Nodes, func(n kind.Node) bool {
		current := n.VM.Role == RoleMaster && !n.VM.Deleting && !slices.Contains(c.Restore.Retired, n.VM.ID)
		return current && (n.Report.Completed(stepInit) || n.Report.Completed(stepAPI))
	}))
}

func (software) Founds(n *node) bool { return n.ToldTo(stepInit) || n.ToldTo(stepDownload) }

func (s software) Standing(n *node) lifecycle.Standing {
	switch n.Spec.Role {
	case RoleEtcd:
		return etcdStanding(s.view, n)
	case RoleMaster:
		return s.masterStanding(n)
	}
	return lifecycle.Standing{Known: n.ToldTo(stepKubelet), Member: n.Completed(stepReady)}
}

func (s software) masterStanding(n *node) lifecycle.Standing {
	st := lifecycle.Standing{
		Known:     n.ToldTo(stepInit) || n.ToldTo(stepKubelet) || released(n),
		Member:    n.Completed(stepReady),
		Up:        n.Founder && n.Completed(stepInit) || !n.Founder && n.Completed(stepAPI),
		Revivable: true,
		Leads:     n.ToldTo(stepSystem) || n.Observes(observeNotReady),
	}
	if released(n) {
		st.Departure = lifecycle.Withdrawn
	}
	switch {
	case hasEtcdNodes(s.view.Cluster):
	case n.Founder || released(n) || n.Completed(stepEtcd): // a released node's plan no longer shows that it joined
		st.Admission, st.Voter = lifecycle.Joined, true
	case n.ToldTo(stepEtcd):
		st.Admission, st.Voter = lifecycle.Joining, true
	case n.Did(stepKubelet):
		st.Admission = lifecycle.Prepared
	}
	return st
}

// released reports whether the control plane node was told to release the API's address.
func released(n *node) bool { return n.ToldTo(floating.StepRelease) }

// mayBeJoining reports whether a surplus control plane node may be joining etcd.
func mayBeJoining(c *lifecycle.Cluster, n *node) bool {
	if !c.Control.Up() || c.Stateless || n.Up || n.Health.Gone() || n.Health.LongSilent() {
		return false
	}
	told := n.Admission == lifecycle.Joining || released(n) && !c.Control.Leader.ToldTo(lifecycle.Drain.Step(n.Spec.Name))
	return told && !n.Completed(floating.StepRelease)
}

func (software) ForgetStep(n *node) string {
	if n.Spec.Role == RoleEtcd {
		return lifecycle.RemoveMember.Step(n.Spec.Name)
	}
	return lifecycle.Remove.Step(n.Spec.Name)
}

func (software) Operation(n *node) string {
	step := ""
	if current := n.Current(); current != nil {
		step = current.ID
	}
	switch role := n.Spec.Role; {
	case step == stepUnused || step == stepCordon || lifecycle.IsRemovalStep(step):
		return opRemove
	case role == RoleEtcd:
		return opEtcd
	case role == RoleMaster && (!n.Up || step == stepServers):
		return opMaster
	case role == RoleWorker && !n.Completed(stepJoined):
		return opWorkers
	default:
		return opNetwork
	}
}

func (software) Idle(n *node) string {
	switch role := n.Spec.Role; {
	case n.Up || role == RoleWorker:
		return "is done"
	case n.Planned(stepDownload):
		return "is waiting to start the restored control plane"
	case n.Founder:
		return "is waiting for etcd"
	case role == RoleMaster && !n.Planned(stepKubelet):
		return "is waiting for the API"
	default:
		return "is waiting for its turn to join"
	}
}
