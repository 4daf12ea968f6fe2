package lifecycle

import "github.com/pleiad/pleiad/internal/kind/programs"

// Software is what a kind knows about the programs on its nodes. Its methods read the plan that a
// node last received and its report, never the desired plan. They get only nodes that exist.
type Software interface {
	// Traits describes the software.
	Traits() Traits
	// Founds reports whether a control plane node was told to create the cluster.
	Founds(n *Node) bool
	// Standing returns how far a node has come. Node.Founder is already set.
	Standing(n *Node) Standing
	// Symptoms returns what a member says about itself.
	Symptoms(n *Node) Symptoms
	// Programs returns the programs that a node needs. One that others depend on comes before them.
	Programs(n *Node) []programs.Program
	// Complaints returns what the leader of a group says about the nodes in its charge, by name.
	Complaints(leader *Node) (map[string]Complaint, Sight)
	// ForgetStep returns the id of the leader's step after which the cluster no longer knows a node.
	ForgetStep(n *Node) string
	// Bequeaths reports whether a leader can read what users have set on a member; see Cluster.Heritages.
	Bequeaths(leader, n *Node) bool
	// Heritage returns the part of what the leader has read that the node's successor gets, or "".
	Heritage(n *Node, output string) string
	// Operation returns the operation of a task that a node is working on. It reads the desired plan.
	Operation(n *Node) string
	// Idle says why a node that has done all its steps is not up, e.g. "is waiting for etcd".
	Idle(n *Node) string
}

// Traits are the facts about a cluster's software that do not depend on its nodes.
type Traits struct {
	// ControlRole is the role of the control plane nodes. ServiceRole, if any, is that of a second
	// group with a leader of its own. Nodes of all other roles are workers.
	ControlRole, ServiceRole string
	// Stateless is set if the control plane nodes keep no data, so that any new one can take over.
	Stateless bool
	// EverUp is set if the API has ever worked. Until then, a new founder may start from nothing.
	EverUp bool
	// Restorable is set if the cluster can have backups.
	Restorable bool
	// FixedSize is set if the control plane allows only one number of nodes.
	FixedSize bool
	// ListsWorkloads is set if the kind calls CheckWorkloads.
	ListsWorkloads bool
	// Endpoint is the URL of the cluster's API, and Port its port.
	Endpoint string
	Port     int
	// ShardedRoles are the roles whose nodes each have a share of the data.
	ShardedRoles []string
	// Removal is the operation that removes nodes.
	Removal string

	// Words for users: a control plane node ("manager"), what has a quorum ("the swarm"), and what
	// the option --force does ("does not wait for tasks").
	ControlNode, Quorum, Force string
	// Server is what answers at the endpoint ("the database"), if that is not an API.
	Server string
}

// Admission is how far a node has come in joining its group.
type Admission int

// Values of Admission.
const (
	Outside  Admission = iota // it cannot join yet
	Prepared                  // it waits for its turn
	Joining                   // it was told to join, and no other node may
	Joined
)

// Departure is how far a surplus node has come in leaving its group.
type Departure int

// Values of Departure.
const (
	Staying   Departure = iota
	Withdrawn           // it works until it is removed, although its report no longer shows that
	Dismissed           // it has lost its vote, so the quorum does not need it
)

// Standing is how far a node has come.
type Standing struct {
	// Known is set if the cluster may have a record of the node, which must go before its VM does.
	Known bool
	// Member is set once the node has been a working part of the cluster.
	Member bool
	// StopsFirst is set if the node must leave before its successor can join.
	StopsFirst bool
	// Duty is what the node says that it does at present, or empty.
	Duty string

	// The other fields are for the nodes of a group. Up is set once the node has served.
	Up bool
	// Voter is set if the node may count for the group's quorum.
	Voter bool
	// Revivable is set if the node can make itself the only voter.
	Revivable bool
	// Leads is set if the node's last plan has the leader's work.
	Leads     bool
	Admission Admission
	Departure Departure
}

// Symptoms are what a node has observed about itself.
type Symptoms struct {
	// Cause is what is wrong, e.g. "its kubelet is not running", or empty.
	Cause string
	// Unhealthy is set if a node of a group, or one with a share of the data, does not serve.
	Unhealthy bool
	// Permanent is set if the cause will not go away by itself.
	Permanent bool
	// Working is set if the node is mending itself, for example by loading its data.
	Working bool
	// Phase tells one trouble from the next. When it changes, the time until the remedies and the
	// replacement starts again. A working node changes it as it makes progress.
	Phase string
	// Advice is what a user can do, if Pleiad has no remedy.
	Advice string
}

// Complaint is what the cluster has observed about a node.
type Complaint struct {
	// Reason is one word for a condition, and Text a clause, e.g. "the swarm reports it as down".
	Reason, Text string
	// Unhealthy and Permanent are as in Symptoms.
	Unhealthy, Permanent bool
}
