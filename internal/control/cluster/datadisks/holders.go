package datadisks

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// generationOf returns the generation of the data that a cluster's nodes hold once they serve.
func generationOf(cl *model.Cluster) int64 {
	generation := cl.DataGeneration
	if cl.Restore != nil {
		generation = max(generation, cl.Restore.StartedTime)
	}
	if cl.Recovery != nil {
		generation = max(generation, cl.Recovery.StartedTime)
	}
	if cl.Conversion.Is(model.ConversionCopying) {
		generation = max(generation, cl.Conversion.Since)
	}
	return generation
}

// isCurrent reports whether a disk, which may be nil, holds its cluster's present data.
func isCurrent(cl *model.Cluster, d *model.Disk) bool {
	return d != nil && d.HasData() && d.Data.Generation == cl.DataGeneration
}

// record notes on the disks of the holders which data they have. It returns the cluster and its disks as
// they are then. A node gets clients only after this, so no write reaches a disk that counts as empty.
func (k *Keeper) record(
	ctx context.Context, cl *model.Cluster, nodes []*model.VM, holders []kind.Holder,
) (*model.Cluster, []*model.Disk, error) {
	all, err := ofCluster(k.Store, cl.ID)
	if err != nil || len(unrecorded(cl, nodes, holders, all)) == 0 {
		return cl, all, err
	}

	recorded := *cl
	recorded.DataGeneration = generationOf(cl)
	err = k.Update(ctx, func(tx *store.Tx) error { return recordIn(tx, cl, nodes, holders) })
	if err != nil {
		return nil, nil, err
	}

	all, err = ofCluster(k.Store, cl.ID)
	return &recorded, all, err
}

func recordIn(tx *store.Tx, was *model.Cluster, nodes []*model.VM, holders []kind.Holder) error {
	cl, err := store.Clusters.Get(tx, was.ID)
	if err != nil {
		return err
	}
	if generationOf(cl) != generationOf(was) {
		return errStale
	}
	all, err := ofCluster(tx, cl.ID)
	if err != nil {
		return err
	}

	var errs []error
	for _, d := range unrecorded(cl, nodes, holders, all) {
		errs = append(errs, store.Disks.Put(tx, d))
	}
	if cl.DataGeneration != generationOf(cl) {
		cl.DataGeneration = generationOf(cl)
		errs = append(errs, store.Clusters.Put(tx, cl))
	}
	return errors.Join(errs...)
}

// unrecorded returns corrected copies of the disks whose record does not say what their nodes hold.
func unrecorded(cl *model.Cluster, nodes []*model.VM, holders []kind.Holder, all []*model.Disk) (corrected []*model.Disk) {
	for _, v := range nodes {
		holder := slices.IndexFunc(holders, func(h kind.Holder) bool { return h.NodeID == v.ID })
		at := slices.IndexFunc(all, func(d *model.Disk) bool { return slices.Contains(d.VMs, v.ID) }) // it may be promised to a successor
		if holder < 0 || at < 0 {
			continue
		}

		h := holders[holder]
		data := model.DiskData{Empty: h.Shed, Generation: generationOf(cl), Group: v.Pool, Sharded: h.Sharded}
		if all[at].Data != data {
			d := *all[at]
			d.Data = data
			corrected = append(corrected, &d)
		}
	}
	return corrected
}

// MarkEmpty sets kind.Node.LacksData in a view.
func MarkEmpty(r store.Reader, v *kind.View) error {
	cl := v.Cluster
	loadsBackup := cl.Restore != nil && (cl.Restore.Rebuilds() || cl.Restore.Copy)
	if loadsBackup || !slices.ContainsFunc(v.Nodes, func(n kind.Node) bool { return n.VM.DataDisk.SizeGB > 0 }) {
		return nil
	}

	all, err := ofCluster(r, cl.ID)
	for i, n := range v.Nodes {
		d := diskOf(all, n.VM)
		v.Nodes[i].LacksData = d != nil && !isCurrent(cl, d)
	}
	return err
}

// Current returns the data disks that hold a cluster's present data.
func Current(r store.Reader, cl *model.Cluster) []*model.Disk {
	all, _ := ofCluster(r, cl.ID) // fails only for an unknown index
	return slices.DeleteFunc(all, func(d *model.Disk) bool { return d.Deleting || !isCurrent(cl, d) })
}

// Holders returns the nodes that a spec wants in a group, and whose disks hold the cluster's present data.
func Holders(r store.Reader, cl *model.Cluster, group string) (nodes []*model.VM, _ error) {
	all, err := ofCluster(r, cl.ID)
	if err != nil {
		return nil, err
	}

	for _, d := range all {
		v, err := store.VMs.Get(r, d.NodeID)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && v.Pool == group && needsDisk(cl, v) && !d.Deleting && isCurrent(cl, d) {
			nodes = append(nodes, v)
		}
	}
	return nodes, nil
}

// CheckKept refuses to change a cluster's nodes so that none of its control plane, or of its service, has the data.
func CheckKept(r store.Reader, before, after *model.Cluster) error {
	for _, group := range []string{"", model.ServiceGroup} {
		holders, err := Holders(r, before, group)
		if err != nil {
			return err
		}

		remaining := after.Group(group)
		shrinks := remaining.Count < before.Group(group).Count
		stays := func(v *model.VM) bool { return remaining.Has(v.Number) }
		if shrinks && len(holders) > 0 && !slices.ContainsFunc(holders, stays) {
			return model.Errorf(model.CodeStateError, "node %s has the data of cluster %s, and none of the remaining nodes has it yet", holders[0].Name, before.Name).
				WithAction("wait until they are Ready; or keep that node, and then move its disk to a new one with 'pleiad node replace %s'", holders[0].Name)
		}
	}
	return nil
}
