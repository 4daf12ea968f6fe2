package swarm

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
)

// node is the state of a node and its role in the swarm.
type node struct {
	nodestate.State
	// wanted is set if the spec asks for the node.
	wanted bool
	// member is set if the node is or was a member of the swarm. It is cached because computing it
	// requires hashing plan steps.
	member bool
	// founder marks the manager that creates the swarm.
	founder bool
	// up is set if the node is a working manager.
	up bool
}

// joined reports whether the node is or was part of the swarm.
func (n *node) joined() bool { return n.member }

// did reports whether the node has completed this step of the plan it last received.
func (n *node) did(id string) bool {
	told := n.Told(id)
	return told != nil && n.Node.Report.Done(*told)
}

// ready reports whether the node has completed all its steps and is part of the swarm.
func (n *node) ready() bool {
	return n.AllDone() && n.joined() && (n.Spec.Role == nodespec.RoleWorker || n.up)
}

// serves reports whether a manager is presumed to be working: it came up and has not been lost since.
func (n *node) serves() bool { return n.up && !n.Health.Gone() && !n.Health.LongSilent() }

// mayBeKnown reports whether the node may have registered with the swarm.
func (n *node) mayBeKnown() bool {
	return n.ToldTo(stepInit) || n.ToldTo(stepJoin) || n.ToldTo(stepLeave)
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

// nodeSet groups the nodes of a cluster by whether the spec asks for them.
type nodeSet struct {
	// wanted are the managers and workers that the spec asks for, in its order.
	wanted nodeList
	// surplus are the nodes that the spec does not ask for any more, sorted by name.
	surplus nodeList
	// all is wanted followed by surplus.
	all nodeList
	// workers is the number of workers that the spec asks for.
	workers int
}

func newNodeSet(v *kind.View) *nodeSet {
	wanted, surplus := nodestate.Of(Kind{}.Nodes(v.Cluster), *v)
	s := &nodeSet{wanted: make(nodeList, len(wanted))}
	nodes := make([]node, len(wanted)) // a single allocation, because clusters can be large
	for i, state := range wanted {
		nodes[i] = node{State: state, wanted: true}
		s.wanted[i] = &nodes[i]
	}
	for _, state := range surplus {
		s.surplus = append(s.surplus, &node{State: state})
	}
	s.all = slices.Concat(s.wanted, s.surplus)
	for _, n := range s.all {
		n.member = n.Node != nil && !n.Node.VM.Deleting && (n.did(stepInit) || n.did(stepJoin))
	}
	s.workers = s.wanted.count(func(n *node) bool { return n.Spec.Role == nodespec.RoleWorker })
	return s
}

// allJoined reports whether all wanted nodes have joined the swarm.
func (s *nodeSet) allJoined() bool { return s.wanted.every((*node).joined) }
