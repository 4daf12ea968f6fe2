package model

import (
	"slices"
	"time"
)

// Operations that Pleiad starts by itself. They have no task of the cluster.
const (
	OpRepairNode      = "REPAIR_NODE"
	OpEvacuateNode    = "EVACUATE_NODE"
	OpReconfigureNode = "RECONFIGURE_NODE"
)

// GrantLimit is how long a grant excuses a node that does not work. Afterwards the node counts as failed.
const GrantLimit = 10 * time.Minute

// Disruption is the reason why a node is down or leaving. It ends when the node serves again, or when it is gone
// and its successor serves.
type Disruption struct {
	NodeID    string `json:"nodeId"`
	Node      string `json:"node" doc:"Name of the node."`
	Pool      string `json:"pool,omitempty"`
	Operation string `json:"operation" example:"EVACUATE_NODE"`
	TaskID    string `json:"taskId,omitempty"`
	Reason    string `json:"reason" example:"it must leave host h1"`

	StartedTime int64 `json:"startedTime" doc:"Milliseconds since the Unix epoch."`
	GrantedTime int64 `json:"grantedTime,omitempty" doc:"When the cluster could spare the node. Omitted while a node that will leave still serves."`
	Forced      bool  `json:"forced,omitempty" doc:"Whether a user has accepted the loss of the quorum."`

	Leaves    bool   `json:"leaves,omitempty" doc:"Whether the node is removed. Otherwise it comes back."`
	Successor string `json:"successor,omitempty" doc:"Name of the node that takes its place."`
	Handover  bool   `json:"handover,omitempty" doc:"Whether the successor continues alone, from this node's data disk."`

	Steps []string `json:"steps,omitempty" doc:"Steps of the node's plan that interrupt it, and that wait until it serves again."`
	Agent string   `json:"agent,omitempty" doc:"Run of the node's agent that a restart ends."`

	Heritage      string        `json:"heritage,omitempty" doc:"What users have set on the node inside the cluster, such as labels."`
	HeritageStage HeritageStage `json:"heritageStage,omitempty" enum:"read,passed"`
}

// HeritageStage is how far a successor is from having what users have set on its predecessor.
type HeritageStage string

// Values of HeritageStage, apart from the empty one.
const (
	HeritageRead   HeritageStage = "read"
	HeritagePassed HeritageStage = "passed"
)

// NewDisruption returns a disruption of a node that has not been granted yet.
func NewDisruption(node *VM, operation, reason string, now int64) Disruption {
	return Disruption{NodeID: node.ID, Node: node.Name, Pool: node.Pool, Operation: operation, Reason: reason, StartedTime: now}
}

// Granted reports whether the node may be down. It is false for nil.
func (d *Disruption) Granted() bool { return d != nil && d.GrantedTime != 0 }

// InTime reports whether the disruption was granted, and has not run out.
func (d *Disruption) InTime(now int64) bool {
	return d.Granted() && now-d.GrantedTime < GrantLimit.Milliseconds()
}

// Predicate says what happens to the node, without naming it: "is being removed, because the cluster shrinks".
func (d *Disruption) Predicate() string {
	switch {
	case d.Successor != "":
		return "is being replaced by " + d.Successor + ", because " + d.Reason
	case d.Leaves:
		return "is being removed, because " + d.Reason
	}
	return "is out of service, because " + d.Reason
}

// String says what happens to which node.
func (d *Disruption) String() string { return d.Node + " " + d.Predicate() }

// is reports whether two records are about the same disruption. A node can leave only once.
func (d *Disruption) is(o Disruption) bool {
	return d.NodeID == o.NodeID && d.Leaves == o.Leaves && (d.Leaves || d.Operation == o.Operation)
}

// Disruptions are those of one cluster, oldest first. Their methods never change the list that they get.
type Disruptions []Disruption

// First returns the first disruption that matches, or nil.
func (l Disruptions) First(match func(Disruption) bool) *Disruption {
	if i := slices.IndexFunc(l, match); i >= 0 {
		return new(l[i])
	}
	return nil
}

// Departure returns why a node is leaving, or nil.
func (l Disruptions) Departure(nodeID string) *Disruption {
	return l.First(func(d Disruption) bool { return d.NodeID == nodeID && d.Leaves })
}

// Interruption returns why a node is down for a while, or nil.
func (l Disruptions) Interruption(nodeID string) *Disruption {
	return l.First(func(d Disruption) bool { return d.NodeID == nodeID && !d.Leaves })
}

// With adds disruptions, or replaces their earlier records.
func (l Disruptions) With(changed ...Disruption) Disruptions {
	l = slices.Clone(l)
	for _, d := range changed {
		if i := slices.IndexFunc(l, d.is); i >= 0 {
			l[i] = d
		} else {
			l = append(l, d)
		}
	}
	return l
}

// Without removes disruptions.
func (l Disruptions) Without(ended ...Disruption) (left Disruptions) {
	for _, d := range l {
		if !slices.ContainsFunc(ended, d.is) {
			left = append(left, d)
		}
	}
	return left
}

// NoteSuccessor records that a node is replaced. Call it once the cluster's spec has the successor. That also succeeds
// the nodes which the replaced one had yet to succeed.
func (c *Cluster) NoteSuccessor(d Disruption, successor string, hasDataDisk bool) {
	hasLeader := d.Pool == "" || d.Pool == ServiceGroup
	d.Leaves, d.Successor = true, successor
	d.Handover = hasDataDisk && hasLeader && c.Group(d.Pool).Count == 1

	c.Disruptions = c.Disruptions.With(d)
	for i, earlier := range c.Disruptions {
		if earlier.Successor == d.Node {
			c.Disruptions[i].Successor = successor
		}
	}
}
