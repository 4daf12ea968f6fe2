// Package disruptions stores why the nodes of a cluster are down or leaving, and undoes a replacement that has not
// gone far. The budget in package lifecycle makes the decisions.
package disruptions

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// adoptedReason is the reason of a replacement that Complete has found.
const adoptedReason = "an earlier operation has asked for it"

// Store records the disruptions of a decision, before any node gets its plan. was is the stored cluster behind the
// view. Store reports false if the decision is stale. The change that has made it so wakes the cluster again.
func Store(ctx context.Context, w tasks.Writer, was *model.Cluster, v kind.View, d kind.Decision) (current bool, _ error) {
	next := v.Cluster.Disruptions.Without(d.Ended...).With(d.Noted...)
	if reflect.DeepEqual(next, was.Disruptions) {
		return true, nil
	}

	err := w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, was.ID)
		current = err == nil && cl.TaskID == was.TaskID &&
			reflect.DeepEqual(cl.Disruptions, was.Disruptions) && reflect.DeepEqual(cl.Backup, was.Backup)
		if !current {
			return store.IgnoreNotFound(err)
		}

		cl.Disruptions = next
		return store.Clusters.Put(tx, cl)
	})
	return current, err
}

// Complete adds to a view the replacements that have no record. v0.6.0 has written none, and the cancellation of a resize
// does not know which node succeeds which. In both cases the old node has no quota, and its successor is the group's newest node.
func Complete(v *kind.View) {
	cl := v.Cluster
	for _, old := range v.Nodes {
		if isWanted(cl, old.VM) || len(old.VM.Cost) > 0 || old.VM.Deleting || cl.Disruptions.Departure(old.VM.ID) != nil {
			continue
		}

		var successor *model.VM
		for _, n := range v.Nodes {
			isNewest := n.VM.ID > old.VM.ID && (successor == nil || n.VM.ID > successor.ID) // ids grow with time
			if isNewest && n.VM.Pool == old.VM.Pool && isWanted(cl, n.VM) {
				successor = n.VM
			}
		}
		if successor != nil {
			d := model.NewDisruption(old.VM, model.OpReplaceNode, adoptedReason, successor.CreatedTime)
			cl.NoteSuccessor(d, successor.Name, successor.DataDisk.SizeGB > 0)
		}
	}
}

func isWanted(cl *model.Cluster, v *model.VM) bool {
	group := cl.Group(v.Pool)
	return group != nil && group.Has(v.Number)
}

// MayReturn reports whether a node that is being replaced can be taken back. A worker only gets its work again,
// but any other node may have lost its vote once it was allowed to leave.
func MayReturn(d model.Disruption) bool {
	isWorker := d.Pool != "" && d.Pool != model.ServiceGroup
	return d.Successor != "" && (isWorker || !d.Granted() && d.Reason != adoptedReason)
}

// TakeBack returns a node to its cluster, with its quota and its data disk, and drops its successor. all are the cluster's
// VMs, and the caller stores the cluster. It reports false if the successor is no longer wanted.
func TakeBack(tx *store.Tx, cl *model.Cluster, old *model.VM, all []*model.VM) (bool, error) {
	d := cl.Disruptions.Departure(old.ID)
	i := slices.IndexFunc(all, func(v *model.VM) bool { return v.Name == d.Successor && isWanted(cl, v) })
	if i < 0 {
		return false, nil
	}

	successor, group := all[i], cl.Group(old.Pool)
	*group = group.Without(successor.Number).With(old.Number)
	cl.Disruptions = cl.Disruptions.Without(*d)

	back, dropped := *old, *successor
	back.Cost, dropped.Cost = successor.Cost, []model.QuotaLineItem{}
	return true, errors.Join(store.VMs.Put(tx, &back), store.VMs.Put(tx, &dropped), datadisks.HandOver(tx, cl, successor, old))
}
