package kubernetes

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// A node of the cluster is lost when two sources agree: its agent is silent, and either its
// host reports that the VM does not exist, or Kubernetes reports, through the leader, that
// the node is not Ready. So a controller or a leader that has lost its connections replaces
// nothing. A lost node is powered off if possible, removed from the cluster, and replaced.

// replaceUnreadyAfter is how long Kubernetes may report a node with a working agent as not
// Ready before the node is replaced.
const replaceUnreadyAfter = 10 * time.Minute

// repair decides which nodes to replace.
type repair struct {
	cluster *model.Cluster
	nodes   *nodeSet
	etcd    *etcdCluster
	control *controlPlane
	quorum  *quorum
	unready unreadyNodes
}

// replacements returns the nodes to replace now, as many as the cluster can spare at once:
// one control plane node if all others work, one etcd node likewise, and a fifth of the
// workers. While the leader (or the keeper of etcd) is silent it replaces nothing, because
// no node could remove the lost ones, and the controller itself may be cut off. An
// exception is a single master whose etcd is elsewhere: any new master can take over.
func (r *repair) replacements() []kind.Replacement {
	if r.cluster.State == model.ClusterCreating {
		return nil
	}
	hasLeader, hasKeeper := r.control.responsive(), r.etcd.responsive()
	alone := r.control.leader == nil && hasEtcdNodes(r.cluster) && r.control.everUp()
	joining, leaving := map[string]int{}, map[string]int{}
	nodes := r.nodes.wanted
	for _, n := range nodes {
		if !n.established() {
			joining[n.Spec.Role]++
		}
	}
	for _, n := range r.nodes.surplus { // healthy nodes may have to wait for the replacement of a lost one
		if n.Health.Gone() || n.Health.LongSilent() {
			leaving[n.Spec.Role]++
		}
	}
	var out []kind.Replacement
	replace := func(n *node, why string) {
		out = append(out, kind.Replacement{NodeID: n.Node.VM.ID, Why: why})
	}
	budget := max(1, r.nodes.workers/5) - joining[RoleWorker]
	replacing := map[string]int{} // number of control plane and etcd nodes to replace
	for _, n := range nodes {
		if n.Node == nil {
			continue
		}
		role := n.Spec.Role
		why, broken := r.lostReason(n), n.brokenReason()
		switch {
		case role == RoleMaster && alone && n.Health.Inactive() && why+broken != "" && replacing[role] == 0:
			replace(n, cmp.Or(why, broken))
			replacing[role]++
		case !hasLeader && role != RoleEtcd, !hasKeeper && role == RoleEtcd:
		case role == RoleWorker && broken != "": // already counted as joining
			replace(n, broken)
		case role == RoleWorker && why != "" && budget > 0:
			replace(n, why)
			budget--
		case role != RoleWorker && broken != "" && replacing[role] == 0:
			replace(n, broken)
			replacing[role]++
		case role != RoleWorker && why != "" && replacing[role] == 0 && leaving[role] == 0 && r.quorum.holdsWithout(n):
			replace(n, why)
			replacing[role]++
		}
	}
	if len(out) > 0 || len(joining)+len(r.nodes.surplus) > 0 || !hasLeader || (len(r.nodes.etcd) > 0 && !hasKeeper) {
		return out
	}
	// A healthy node is replaced only if all others are healthy and nothing else is being replaced.
	for _, n := range nodes {
		if why := cmp.Or(n.Health.MoveReason(), r.unreadyReason(n)); why != "" {
			replace(n, why)
			break
		}
	}
	return out
}

// lostReason returns why the node is lost, or "".
func (r *repair) lostReason(n *node) string {
	if !n.established() {
		return ""
	}
	return n.Health.LostReason(r.reportedProblem(n))
}

// reportedProblem returns what the cluster reports to be wrong with the node, or "" if nothing is
// wrong or the leader cannot be asked.
func (r *repair) reportedProblem(n *node) string {
	switch {
	case n.Spec.Role == RoleEtcd && slices.Contains(r.etcd.unhealthy(), n.Spec.Name):
		return "its etcd does not answer"
	case n.Spec.Role != RoleEtcd && r.unready.has(n):
		return "Kubernetes reports it as not Ready"
	}
	return ""
}

// unreadyReason returns why a node with a working agent must be replaced, or "". If several nodes
// are not Ready, the cause is probably not the node, so none is replaced.
func (r *repair) unreadyReason(n *node) string {
	others := slices.ContainsFunc(r.nodes.wanted, func(o *node) bool { return o != n && r.unready.has(o) })
	if others || !n.established() || !n.Health.Responsive() || n.Health.Unexcused(r.unready[n.Spec.Name]) < replaceUnreadyAfter {
		return ""
	}
	return "Kubernetes has reported it as not Ready for " + nodestate.FormatMinutes(r.unready[n.Spec.Name])
}

// brokenReason returns why a node that has never been part of the cluster must be replaced, or "".
func (n *node) brokenReason() string {
	if n.ready() {
		return ""
	}
	return n.Health.BrokenReason()
}
