package lifecycle

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/model"
)

// IsPrimary reports whether the node has the duty of the primary.
func IsPrimary(n *Node) bool { return n.Duty == model.DutyPrimary }

// NextInTurn is like First, but returns the primary only if no other node matches. A rolling change
// then interrupts clients once, and only after it has worked on the other nodes.
func (l Nodes) NextInTurn(match func(*Node) bool) *Node {
	matching := l.Where(match)
	return cmp.Or(matching.First(func(n *Node) bool { return !IsPrimary(n) }), matching.First(IsPrimary))
}

// duties returns the duties of the nodes by id, or nil if none has one.
func duties(nodes Nodes) (all map[string]string) {
	for _, n := range nodes.Where(func(n *Node) bool { return n.Duty != "" }) {
		if all == nil {
			all = map[string]string{}
		}
		all[n.Node.VM.ID] = n.Duty
	}
	return all
}
