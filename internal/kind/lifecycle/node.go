package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/kind/programs"
	"github.com/pleiad/pleiad/internal/model"
)

// Node is a node that the spec asks for, or a surplus one that still exists.
type Node struct {
	nodestate.State
	Standing
	// Wanted is set if the spec asks for the node.
	Wanted bool
	// Sharded is set if the node's role keeps a share of the data.
	Sharded bool
	// Founder marks the control plane node that creates the cluster, or has created it.
	Founder bool
	// Unsettled is set by the kind while a surplus node may still be joining its group. It would
	// remain a voter if it were removed now.
	Unsettled bool
	// StillServes is set while a leaving node waits for the user's own endpoint. Only its drain may begin meanwhile.
	StillServes bool
	// Symptoms and Complaint are empty until the node has worked.
	Symptoms  Symptoms
	Complaint Complaint
	// Crash is the first of its programs that keeps crashing, or nil. It calls for no remedy, because the node restarts the program.
	Crash *programs.Crash

	// Exit is why the node leaves, and Interruption why it is down for a while. Both may be nil.
	Exit, Interruption *model.Disruption

	// group is nil for a worker.
	group *Group
}

// Unhealthy reports whether a node of a group, or one with a share of the data, was seen not to serve.
func (n *Node) Unhealthy() bool { return n.Symptoms.Unhealthy || n.Complaint.Unhealthy }

// Troubled reports whether a member, or the cluster, has observed that something is wrong with it.
func (n *Node) Troubled() bool { return n.Symptoms.Cause != "" || n.Complaint.Text != "" }

// alive reports whether the node has reported recently and has not been stopped since.
func (n *Node) alive() bool { return n.Health.Responsive() && !n.Health.Gone() }

// absent reports whether the node cannot be expected to do any more steps.
func (n *Node) absent() bool { return n.Health.Gone() || n.Health.LongSilent() }

// Nodes is an ordered list of nodes.
type Nodes []*Node

// Count returns the number of nodes that match.
func (l Nodes) Count(match func(*Node) bool) int {
	total := 0
	for _, n := range l {
		if match(n) {
			total++
		}
	}
	return total
}

// Every reports whether all nodes match.
func (l Nodes) Every(match func(*Node) bool) bool { return l.Count(match) == len(l) }

// Any reports whether a node matches.
func (l Nodes) Any(match func(*Node) bool) bool { return slices.ContainsFunc(l, match) }

// First returns the first node that matches, or nil.
func (l Nodes) First(match func(*Node) bool) *Node {
	if i := slices.IndexFunc(l, match); i >= 0 {
		return l[i]
	}
	return nil
}

// Where returns the nodes that match.
func (l Nodes) Where(match func(*Node) bool) Nodes {
	var out Nodes
	for _, n := range l {
		if match(n) {
			out = append(out, n)
		}
	}
	return out
}

// WithRole returns the nodes with this role that have an address.
func (l Nodes) WithRole(role string) Nodes {
	return l.Where(func(n *Node) bool { return n.Spec.Role == role && n.Address().IsValid() })
}

// Names returns the names of the nodes.
func (l Nodes) Names() []string {
	names := make([]string, len(l))
	for i, n := range l {
		names[i] = n.Spec.Name
	}
	return names
}

// IsMember reports whether the node has been a working part of the cluster.
func IsMember(n *Node) bool { return n.Member }

// HasAddress reports whether the node exists and has an address.
func HasAddress(n *Node) bool { return n.Address().IsValid() }

// HasReported reports whether the node exists and its agent has registered.
func HasReported(n *Node) bool { return n.Node != nil && n.Node.Report != nil }

// LacksData reports whether the node exists, and its data disk does not hold the cluster's present data.
func LacksData(n *Node) bool { return n.Node != nil && n.Node.LacksData }

func isWorker(n *Node) bool { return n.group == nil }

func holdsAddress(n *Node) bool { return n.ToldTo(floating.StepHold) }

// MayRestartRuntime reports whether one of these nodes may restart its container runtime. Its
// containers keep running, so it keeps its vote. It waits until the others are idle, in case the restart fails.
func (l Nodes) MayRestartRuntime(n *Node) bool {
	return !l.Any(func(o *Node) bool { return o != n && !o.AllDone() && !o.absent() })
}
