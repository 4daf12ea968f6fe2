package rehearsal

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

func (w *World) settleCluster(ctx context.Context, id string) error {
	cl, err := store.Clusters.Get(w.Store, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	own := store.Query{Index: "clusterId", Value: id}
	if cl.TaskID != "" {
		if err := each(ctx, w, store.VMs, own, func(tx *store.Tx, v *model.VM) error { return w.settleNode(tx, cl, v) }); err != nil {
			return err
		}
	}
	if cl.State == model.ClusterPendingDelete {
		if _, err := (disks.Gate{Base: w.Base, Ledger: w.Ledger}).ReleaseVolumes(ctx, w.Writer, cl); err != nil {
			return err
		}
	}
	if err := each(ctx, w, store.Disks, own, w.settleVolume); err != nil {
		return err
	}
	return one(ctx, w, store.Clusters, id, func(tx *store.Tx, cl *model.Cluster) error { return clusters.AssumeDone(w.Core, tx, cl) })
}

// settleNode deletes a node that its cluster no longer wants, or turns it into its own successor.
func (w *World) settleNode(tx *store.Tx, cl *model.Cluster, v *model.VM) error {
	group := cl.Group(v.Pool)
	if cl.State == model.ClusterPendingDelete || group == nil || !group.Has(v.Number) {
		v.Deleting = true
		return w.VMs.AssumeDone(tx, v)
	}
	if cost, err := quota.Parse("cost", v.Cost); err == nil && v.Flavor != group.Flavor && v.Size == "" {
		size := quota.Capacity(cost)
		size.Disk = v.Reserved.Disk
		if w.Ledger.Resize(tx, v, size) == nil { // otherwise the successor goes to another host, which a plan does not follow
			v.Reserved = size
		}
	}
	v.State, v.Flavor, v.SourceImageID = model.VMStarted, group.Flavor, cl.ImageID
	return store.VMs.Put(tx, v)
}

func (w *World) settleVolume(tx *store.Tx, d *model.Disk) error {
	if _, err := store.VMs.Get(tx, d.NodeID); err != nil && d.IsDataDisk() {
		d.Deleting = true
	}
	return w.VMs.Disks.AssumeDone(tx, d)
}

// settleWarmPool deletes a pool with its clusters or spare nodes. It fills none, because a pool takes only the room that is left.
func (w *World) settleWarmPool(ctx context.Context, id string) error {
	if pool, err := store.WarmPools.Get(w.Store, id); err != nil || pool.State != model.StatePendingDelete {
		return store.IgnoreNotFound(err)
	}
	all, _, err := store.Clusters.List(w.Store, store.Query{Index: "projectId", Value: id})
	if err != nil {
		return err
	}
	service := &clusters.Service{Core: w.Core, Writer: w.Writer}
	for _, cl := range all {
		if _, err := service.DeleteCluster(ctx, cl.ID); err != nil && cl.State != model.ClusterPendingDelete {
			return err
		}
		if err := w.settleCluster(ctx, cl.ID); err != nil {
			return err
		}
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		spares, _, err := store.VMs.List(tx, store.Query{Index: "projectId", Value: id})
		for _, v := range spares {
			v.Deleting = true
			err = errors.Join(err, w.VMs.AssumeDone(tx, v))
		}
		return errors.Join(err, store.WarmPools.Delete(tx, id), store.Projects.Delete(tx, id))
	})
}
