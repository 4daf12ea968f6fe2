package disks

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// VolumeFlavor returns the flavor of data disks, and of volumes that name none. It is created when it
// is first needed.
func VolumeFlavor() model.FlavorCreateSpec {
	return model.FlavorCreateSpec{Name: "cluster-volume", Kind: model.FlavorPersistentDisk,
		Cost: []model.QuotaLineItem{{Key: model.FlavorPersistentDisk, Value: 1, Unit: model.UnitCount}}}
}

// Owned returns a disk that belongs to the cluster, or to no cluster if clusterID is empty.
// A cluster cannot tell the disks of others, and its own data disks, from those that do not exist.
func Owned(r store.Reader, clusterID, id string) (*model.Disk, error) {
	d, err := store.Lookup(r, store.Disks, id, model.CodeDiskNotFound)
	switch {
	case err == nil && d.IsScratch():
		return nil, scratchError(d)
	case err == nil && d.ClusterID == clusterID && !d.IsDataDisk():
		return d, nil
	case clusterID != "" && (err == nil || errors.Is(err, model.ErrorOf(model.CodeDiskNotFound))):
		return nil, model.Errorf(model.CodeDiskNotFound, "the cluster has no volume %q", model.Clip(id))
	case err != nil:
		return nil, err
	case d.IsDataDisk():
		return nil, dataDiskError(d)
	}
	return nil, model.Errorf(model.CodeInvalidOperation, "disk %s is a volume of cluster %s, which manages it", d.Name, d.ClusterID).
		With("id", id).With("clusterId", d.ClusterID).WithAction("change its claim in the cluster, or take it back with 'pleiad disk unassign DISK'")
}

// OwnedFor is like Owned for the cluster of a VM, but also returns the VM's own data disk, and the scratch disks for its cluster.
func OwnedFor(r store.Reader, v *model.VM, id string) (*model.Disk, error) {
	if d, err := store.Disks.Get(r, id); err == nil && (d.NodeID == v.ID || d.Scratch.IsFor(v)) {
		return d, nil
	}
	return Owned(r, v.ClusterID, id)
}

func dataDiskError(d *model.Disk) error {
	return model.Errorf(model.CodeInvalidOperation, "disk %s is a data disk of cluster %s, which manages it", d.Name, d.ClusterName).
		With("id", d.ID).With("clusterId", d.ClusterID).
		WithAction("enlarge it with 'pleiad cluster update %s --data-disk-size GB'; shrink the cluster to delete the disk with its node, or delete the cluster to keep the disk", d.ClusterName)
}

// AssignDisk makes a detached disk a volume of a cluster in its project, or of none. Either ends
// the protection that it has from a former cluster.
func (s *Service) AssignDisk(ctx context.Context, id string, op model.DiskAssignOperation) (*model.Task, error) {
	task := s.CompletedTask(opAssign, model.Entity{ID: id, Kind: Kind})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
		if err != nil {
			return err
		}
		if d.IsDataDisk() {
			return dataDiskError(d)
		}
		if d.IsScratch() {
			return scratchError(d)
		}
		if d.HeldBy != "" {
			return busy(d, "backed up or restored")
		}
		if len(d.VMs) > 0 {
			return StateError(d, opAssign, "it is in use").With("vm", d.VMs[0]).WithAction("detach it, or stop the pods that use it")
		}
		if err := TakeBack(tx, d); err != nil {
			return err
		}
		if d.ClusterID != op.ClusterID {
			d.ClusterID, d.Handle = op.ClusterID, ""
		}
		if err := checkCluster(tx, d); err != nil {
			return err
		}
		if err := nameCluster(tx, d); err != nil {
			return err
		}
		return errors.Join(tasks.SetProject(tx, task, d.ProjectID), store.Disks.Put(tx, d), store.Tasks.Put(tx, task))
	})
}

// nameCluster updates the cluster's name in a disk that has changed hands.
func nameCluster(tx *store.Tx, d *model.Disk) error {
	if d.ClusterID == "" {
		d.SetCluster(nil)
		return nil
	}
	cl, err := store.Clusters.Get(tx, d.ClusterID)
	if err == nil {
		d.SetCluster(cl)
	}
	return err
}

// checkCluster checks that the cluster of a disk, if it has one, can get another volume.
func checkCluster(tx *store.Tx, d *model.Disk) error {
	if d.ClusterID == "" {
		return nil
	}
	cl, err := store.Lookup(tx, store.Clusters, d.ClusterID, model.CodeClusterNotFound)
	switch {
	case err != nil:
		return err
	case cl.ProjectID != d.ProjectID:
		return model.Errorf(model.CodeClusterNotFound, "the disk's project has no cluster %s", cl.ID).With("id", cl.ID)
	case cl.Warm:
		return model.Errorf(model.CodeStateError, "cluster %s gets volumes once a project has claimed it", cl.Name).With("id", cl.ID)
	case cl.State == model.ClusterPendingDelete:
		return model.Errorf(model.CodeStateError, "cluster %s is being deleted", cl.Name).With("id", cl.ID)
	}
	return nil
}

// ReleaseVolumes starts deleting the volumes of a deleted cluster, or leaves them to its project.
// It returns how many the cluster still had. The cluster's nodes must be gone.
func (g Gate) ReleaseVolumes(ctx context.Context, w tasks.Writer, cl *model.Cluster) (int, error) {
	volumes, _, err := store.Disks.List(g.Store, store.Query{Index: "clusterId", Value: cl.ID})
	for _, d := range volumes {
		if d.Deleting {
			continue
		}
		err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error {
			d, err := store.Disks.Get(tx, d.ID)
			if err != nil || d.ClusterID != cl.ID || d.Deleting {
				return store.IgnoreNotFound(err)
			}
			if cl.DeleteVolumes || cl.Warm || d.Blank {
				return g.GiveUp(tx, cl, d, Reason{Text: "its cluster was deleted"})
			}
			return LeaveBehind(tx, d, cl)
		}))
	}
	return len(volumes), err
}

// LeaveBehind gives a disk that its cluster no longer manages to the project, where only owners may use it.
func LeaveBehind(tx *store.Tx, d *model.Disk, cl *model.Cluster) error {
	former := formerOf(cl, d)
	d.SetCluster(nil)
	d.Protected, d.FormerOwners, d.Former = true, policy.ClusterOwners(cl), former
	return store.Disks.Put(tx, d)
}
