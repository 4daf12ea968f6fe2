package lifecycle

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// In a handover, the only node of a group stops, and its successor continues from the same data disk. No other node can
// join until that is over, because there is nobody to join.

// FinishHandoverFirst returns the view for a decision. If a group has grown during its handover, that view has the group's former
// size and none of the new nodes, and pending is the handover. Otherwise it is v, and pending is nil.
func FinishHandoverFirst(v kind.View) (_ kind.View, pending *model.Disruption) {
	spec := v.Cluster
	pending = spec.Disruptions.First(func(d model.Disruption) bool { return d.Handover && spec.Group(d.Pool).Count > 1 })
	if pending == nil || spec.Restore.Rebuilds() || spec.Recovery != nil {
		return v, nil
	}

	group, successor := *spec.Group(pending.Pool), v.NodeNamed(pending.Successor)
	if successor == nil || !group.Has(successor.VM.Number) {
		return v, nil
	}

	v.Cluster = spec.Clone()
	alone := v.Cluster.Group(pending.Pool)
	alone.Count, alone.Numbers = 0, nil
	*alone = alone.With(successor.VM.Number)

	v.Nodes = slices.DeleteFunc(slices.Clone(v.Nodes), func(n kind.Node) bool {
		return n.VM.Pool == pending.Pool && group.Has(n.VM.Number) && !alone.Has(n.VM.Number)
	})
	return v, pending
}

// AwaitHandover keeps a decision from ending a task whose new nodes wait for a handover.
func AwaitHandover(d *kind.Decision, pending *model.Disruption) {
	d.Ready = false
	for operation, p := range d.Progress {
		if p.Error == nil {
			d.Progress[operation] = kind.Progress{State: model.TaskStarted, Message: "waiting while " + pending.String()}
		}
	}
}

// HandOver reports whether the last node of a group may stop now, so that its successor can start. That is the
// only way for a node to leave without a quorum that remains.
func (c *Cluster) HandOver(n *Node) bool {
	isNext := successorOf(c, n.Exit) != nil && len(n.group.Wanted) == 1
	if !isNext || (remover{c}).obstacle(n) != "" {
		return false
	}

	c.Budget.release(n)
	return true
}
