package kubernetes

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
)

// node is the state of a node and its role in the control plane.
type node struct {
	nodestate.State
	// wanted is set if the spec asks for the node.
	wanted bool
	// founder marks the control plane node that ran kubeadm init. No other node can become the
	// founder unless this one is lost.
	founder bool
	// up is set if the node's API server (or etcd, on an etcd node) is up.
	up bool
}

func (n *node) joined() bool { return n.Spec.Role == RoleWorker && n.Done(stepJoined) }

func (n *node) ready() bool { return n.Done(stepReady) || (n.Spec.Role == RoleEtcd && n.up) }

func (n *node) resolvesNames() bool { return n.Done(stepDNS) }

// established reports whether the node has been a working part of the cluster.
func (n *node) established() bool {
	return n.Node != nil && !n.Node.VM.Deleting && n.ready()
}

// canTakeOver reports whether the node can do the work of one that it replaces, which on the
// control plane includes holding the API's address.
func (n *node) canTakeOver() bool {
	return n.established() && (n.Spec.Role != RoleMaster || n.ToldTo(floating.StepHold))
}

// released reports whether the control plane node was told to release the API's address.
func (n *node) released() bool { return n.ToldTo(floating.StepRelease) }

// unhealthy reports whether the node's own API server or etcd does not answer.
func (n *node) unhealthy() bool {
	if n.Spec.Role == RoleMaster {
		seen, _ := n.Node.Report.Saw(observeAPI)
		return strings.TrimSpace(seen) == apiFails
	}
	seen, _ := n.Node.Report.Saw(observeUnhealthy)
	return slices.Contains(strings.Fields(seen), n.Spec.Name)
}

// nodeList is an ordered list of nodes.
type nodeList []*node

// count returns the number of nodes that match.
func (l nodeList) count(match func(*node) bool) int {
	total := 0
	for _, n := range l {
		if match(n) {
			total++
		}
	}
	return total
}

// every reports whether all nodes match.
func (l nodeList) every(match func(*node) bool) bool { return l.count(match) == len(l) }

// withRole returns the nodes with this role that have an address.
func (l nodeList) withRole(role string) nodeList {
	var out nodeList
	for _, n := range l {
		if n.Spec.Role == role && n.Address().IsValid() {
			out = append(out, n)
		}
	}
	return out
}

// choose returns the node that runs a step on behalf of all, or nil. The node that already has
// the step keeps it as long as it reports. Otherwise the first node that is up takes over.
func (l nodeList) choose(step string) *node {
	rank := func(n *node) int {
		switch {
		case !n.up || n.Health.Gone():
			return 0
		case !n.Health.Responsive() || n.unhealthy():
			return 1
		case !n.wanted:
			return 2
		case !n.ToldTo(step):
			return 3
		default:
			return 4
		}
	}
	var best *node
	for _, n := range l {
		if rank(n) > 0 && (best == nil || rank(n) > rank(best)) {
			best = n
		}
	}
	return best
}

// nodeSet groups the nodes of a cluster by whether and why the spec asks for them.
type nodeSet struct {
	// kube are the control plane nodes and workers that the spec asks for, in its order.
	kube nodeList
	// etcd are the dedicated etcd nodes that the spec asks for.
	etcd nodeList
	// surplus are the nodes that the spec does not ask for any more, sorted by name.
	surplus nodeList
	// wanted is kube followed by etcd, and all is wanted followed by surplus.
	wanted, all nodeList
	// retired are the nodes that a restore replaces. They are in none of the other lists.
	retired nodeList
	// workers is the number of workers that the spec asks for.
	workers int
}

func newNodeSet(v *kind.View) *nodeSet {
	specs := Kind{}.Nodes(v.Cluster)
	active, retired := withoutRetired(*v, specs)
	wanted, surplus := nodestate.Of(specs, active)
	s := &nodeSet{kube: make(nodeList, 0, len(wanted)), retired: retired}
	nodes := make([]node, len(wanted)) // a single allocation, because clusters can be large
	for i, state := range wanted {
		nodes[i] = node{State: state, wanted: true}
		if state.Spec.Role == RoleEtcd {
			s.etcd = append(s.etcd, &nodes[i])
		} else {
			s.kube = append(s.kube, &nodes[i])
		}
	}
	for _, state := range surplus {
		s.surplus = append(s.surplus, &node{State: state})
	}
	s.wanted = slices.Concat(s.kube, s.etcd)
	s.all = slices.Concat(s.wanted, s.surplus)
	s.workers = s.kube.count(func(n *node) bool { return n.Spec.Role == RoleWorker })
	return s
}

// leaving returns the number of nodes that must still be deleted.
func (s *nodeSet) leaving() int { return len(s.surplus) + len(s.retired) }
