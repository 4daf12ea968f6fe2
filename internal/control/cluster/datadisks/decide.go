package datadisks

import (
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// lostAfter is how long a host can be silent before the disks that depend on it count as lost.
	lostAfter = time.Minute
	// heldFor is how long a host that answers gets to remove an orphan that still has a disk.
	heldFor = 5 * time.Minute
	// minPause and maxPause bound the time between attempts while the cluster has no task.
	minPause, maxPause = time.Minute, 30 * time.Minute
)

// situation is what is known about the data disks of one cluster.
type situation struct {
	now int64
	// taskStart is when the cluster's running task was queued, or 0 if it has none.
	taskStart int64
	// rebuildStart is when the cluster began to be rebuilt from a backup, or 0.
	rebuildStart int64
	// generation is that of the cluster's present data.
	generation int64
	// nodes are the wanted nodes that need a disk.
	nodes []node
}

// node is a wanted node that needs a disk.
type node struct {
	vm         *model.VM
	hostSilent bool
	// disk is nil if no disk is meant for the node.
	disk *model.Disk

	// The other fields are set only while the disk is not attached.

	// near is set if the node's host can attach the disk without a copy.
	near bool
	// obstacle is nil if nothing on another host keeps the disk from the node.
	obstacle *obstacle
	// attaching is the node's latest task, which attaches the disk, or nil.
	attaching *model.Task
}

// obstacle is a host that has to act before a disk can be attached.
type obstacle struct {
	host   string
	silent bool
	// orphan names the deleted node that still has the disk on a host that answers.
	orphan string
	since  int64
}

func (n node) attached() bool {
	return n.disk != nil && n.disk.State == model.DiskAttached && slices.Contains(n.disk.VMs, n.vm.ID)
}

// action is a change that brings a node closer to its disk.
type action int

const (
	none   action = iota
	create        // a blank disk, which takes the place and the quota of the node's disk if it has one
	attach
)

// step is what happens next for a node. It is zero if the node has its disk.
type step struct {
	action action
	// loss says why the action gives up a disk with data.
	loss string
	// waiting says why the node has no disk yet.
	waiting string
	// trouble is set instead if that will not end soon without help.
	trouble *model.Error
}

func wait(format string, args ...any) step { return step{waiting: fmt.Sprintf(format, args...)} }

// next decides what to do for a node.
func (s situation) next(n node) step {
	d := n.disk
	switch {
	case n.attached():
		return step{}
	case n.hostSilent: // the kind replaces the node if that lasts
		return wait("host %s does not answer", n.vm.Host)
	case d == nil:
		return creating()
	case slices.Contains(d.VMs, n.vm.ID):
		return wait("%s", progressOf(n.attaching))
	case len(d.VMs) > 0:
		return wait("its predecessor has not been deleted yet")
	case d.Blank && (!n.near || n.obstacle != nil): // nothing is worth a copy, or a wait
		return creating()
	case !d.Blank && d.CreatedTime < s.rebuildStart:
		return startingOver("the cluster is rebuilt from a backup")
	case d.State == model.DiskError:
		return s.retry(n, d.CreatedTime, creating(), d.Error)
	case d.State == model.DiskCreating && len(d.Conditions) > 0:
		return wait("%s", d.Conditions[0].Message)
	case d.State == model.DiskCreating:
		return wait("%s", creating().waiting)
	case n.obstacle != nil:
		return s.obstructed(n)
	case n.vm.State != model.VMStarted:
		return wait("the VM has not started")
	}
	attaching := step{action: attach, waiting: progressOf(nil)}
	cause := failureOf(n.attaching)
	switch {
	case cause == nil:
		return attaching
	case cause.Code == model.CodeDiskNotFound && d.Blank:
		return s.retry(n, n.attaching.EndTime, creating(), cause)
	case cause.Code == model.CodeDiskNotFound && s.replicated(n):
		return startingOver(cause.Message)
	}
	return s.retry(n, n.attaching.EndTime, attaching, cause)
}

// startingOver gives up a disk with data.
func startingOver(why string) step {
	st := creating()
	st.loss = why
	return st
}

func creating() step { return step{action: create, waiting: "the disk is being created"} }

// retry repeats a step that failed at some time. The failure ends the cluster's task, and a later task
// starts with a new attempt. Without a task, the pauses grow with the age of the node.
func (s situation) retry(n node, failed int64, again step, cause *model.Error) step {
	due := s.taskStart > failed
	if s.taskStart == 0 {
		due = s.since(failed) >= min(max(time.Duration(failed-n.vm.CreatedTime)*time.Millisecond, minPause), maxPause)
	}
	if due {
		return again
	}
	return step{trouble: cause}
}

// obstructed decides for a node whose disk has data, and depends on another host.
func (s situation) obstructed(n node) step {
	o := n.obstacle
	switch {
	case !o.silent && s.since(o.since) < heldFor:
		return wait("host %s has not removed the deleted node %s yet", o.host, o.orphan)
	case !o.silent:
		return step{trouble: model.Errorf(model.CodeStateError, "the deleted node %s still has the disk on host %s", o.orphan, o.host).
			WithAction("ask an operator to find out with 'pleiad orphans list' why it has not been removed")}
	case s.since(o.since) < lostAfter:
		return wait("host %s does not answer", o.host)
	case s.replicated(n):
		return startingOver("host " + o.host + " does not answer")
	}
	return step{trouble: model.Errorf(model.CodeHostUnreachable, "the disk depends on host %s, which does not answer, and no other node has the data", o.host).
		WithAction("ask an operator to bring host %s back; if it is lost for good, run 'pleiad cluster recover NAME --backup BACKUP'", o.host)}
}

// replicated reports whether other nodes can give a node its data. One of the same group is enough, unless the data is sharded.
func (s situation) replicated(n node) bool {
	if n.disk.Data.Sharded {
		return s.hasOtherShards(n)
	}
	return slices.ContainsFunc(s.nodes, func(other node) bool {
		return other.vm.Pool == n.vm.Pool && s.holdsData(other) && !other.hostSilent
	})
}

// hasOtherShards reports whether a node's share is the only one that is missing. Any other node may have its last copies.
func (s situation) hasOtherShards(n node) bool {
	others := slices.DeleteFunc(slices.Clone(s.nodes), func(o node) bool {
		return o.vm.ID == n.vm.ID || o.disk == nil || !o.disk.Data.Sharded
	})
	isMissing := func(o node) bool { return !s.holdsData(o) || o.hostSilent }

	return len(others) > 0 && !slices.ContainsFunc(others, isMissing)
}

func (s situation) holdsData(n node) bool {
	return n.attached() && n.disk.HasData() && n.disk.Data.Generation == s.generation
}

// healthyCopies returns the ids of the disks from which healthy nodes serve the cluster's present data.
func (s situation) healthyCopies(holders []kind.Holder) (ids []string) {
	for _, n := range s.nodes {
		if s.holdsData(n) && !n.hostSilent && slices.Contains(holders, kind.Holder{NodeID: n.vm.ID, Healthy: true}) {
			ids = append(ids, n.disk.ID)
		}
	}
	return ids
}

func (s situation) since(t int64) time.Duration { return time.Duration(s.now-t) * time.Millisecond }

func progressOf(t *model.Task) string {
	if t != nil && t.Steps[0].Progress != "" {
		return t.Steps[0].Progress
	}
	return "the disk is being attached"
}

func failureOf(t *model.Task) *model.Error {
	if t == nil || t.State != model.TaskError || len(t.Steps[0].Errors) == 0 {
		return nil
	}
	return &t.Steps[0].Errors[0]
}

// Status says how far a cluster's nodes are from having their data disks.
type Status struct {
	// Condition is zero if the cluster has no data disks.
	Condition model.Condition
	// Trouble is the first reason why a node cannot get its disk without help.
	Trouble *model.Error
	// Busy is set while a disk has yet to be attached, or to return its quota.
	Busy bool
}

// summarize reports the first trouble, or else the first wait. steps has an element for each node.
func (s situation) summarize(steps []step) Status {
	c := model.Condition{Type: model.ConditionDataDisksAttached, Status: "False"}
	if i := slices.IndexFunc(steps, func(st step) bool { return st.trouble != nil }); i >= 0 {
		cause := *steps[i].trouble
		cause.Message = fmt.Sprintf("node %s cannot get its data disk: %s", s.nodes[i].vm.Name, cause.Message)
		if cause.Action == "" {
			cause.Action = "ask an operator to check the storage of host " + s.nodes[i].vm.Host + "; Pleiad tries again"
		}
		c.Reason, c.Message, c.Action = string(cause.Code), cause.Message, cause.Action
		return Status{Condition: c, Trouble: &cause, Busy: true}
	}
	if i := slices.IndexFunc(steps, func(st step) bool { return st.waiting != "" }); i >= 0 {
		c.Reason, c.Action = "Attaching", "wait; Pleiad attaches the disk as soon as it can"
		c.Message = fmt.Sprintf("node %s waits for its data disk: %s", s.nodes[i].vm.Name, steps[i].waiting)
		return Status{Condition: c, Busy: true}
	}
	c.Status, c.Reason, c.Message = "True", "AllAttached", model.Count(len(s.nodes), "data disk")+" attached"
	return Status{Condition: c}
}
