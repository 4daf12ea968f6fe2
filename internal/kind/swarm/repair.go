package swarm

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// A node of the swarm is lost when two sources agree: its agent is silent, and either its
// host reports that the VM does not exist, or the swarm reports, through the leader, that
// the node is down.

// repair decides which nodes to replace.
type repair struct {
	cluster *model.Cluster
	nodes   *nodeSet
	control *controlPlane
	quorum  *quorum
}

// replacements returns the nodes to replace now, as many as the swarm can spare at once: one
// manager if the others have a quorum, and a fifth of the workers. While the leader is silent
// it replaces nothing, because no node could remove the lost ones, and the controller itself
// may be cut off.
func (r *repair) replacements() []kind.Replacement {
	if r.cluster.State == model.ClusterCreating || !r.control.responsive() {
		return nil
	}
	var out []kind.Replacement
	replace := func(n *node, why string) { out = append(out, kind.Replacement{NodeID: n.Node.VM.ID, Why: why}) }
	joining := func(role string) int {
		return r.nodes.wanted.count(func(n *node) bool { return n.Spec.Role == role && !n.joined() })
	}
	managerLeaving := slices.ContainsFunc(r.nodes.surplus, func(n *node) bool { return n.Spec.Role == RoleManager && (n.Health.Gone() || n.Health.LongSilent()) })
	budget := max(1, r.nodes.workers/5) - joining(nodespec.RoleWorker)
	for _, n := range r.nodes.wanted {
		if n.Node == nil {
			continue
		}
		if !n.joined() {
			if why := n.Health.BrokenReason(); why != "" { // already counted as joining
				replace(n, why)
			}
			continue
		}
		why := r.lostReason(n)
		switch {
		case why == "":
		case n.Spec.Role == RoleManager && !managerLeaving && r.quorum.holdsWithout(n):
			replace(n, why)
			managerLeaving = true
		case n.Spec.Role != RoleManager && budget > 0:
			replace(n, why)
			budget--
		}
	}
	if len(out) > 0 || len(r.nodes.surplus) > 0 || joining(RoleManager)+joining(nodespec.RoleWorker) > 0 {
		return out
	}
	// A healthy node is replaced only if all others are healthy and nothing else is being replaced.
	for _, n := range r.nodes.wanted {
		if why := n.Health.MoveReason(); why != "" {
			replace(n, why)
			break
		}
	}
	return out
}

// lostReason returns why a node that was part of the swarm is lost, or "".
func (r *repair) lostReason(n *node) string {
	if n.Node == nil || n.Node.VM.Deleting || !n.joined() {
		return ""
	}
	problem := ""
	if r.control.isDown(n) {
		problem = "the swarm reports it as down"
	}
	return n.Health.LostReason(problem)
}
