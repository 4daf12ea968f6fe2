package disks

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Owned returns a disk that belongs to the cluster, or to no cluster if clusterID is empty.
// A cluster cannot tell the disks of others from those that do not exist.
func Owned(r store.Reader, clusterID, id string) (*model.Disk, error) {
	d, err := store.Lookup(r, store.Disks, id, model.CodeDiskNotFound)
	switch {
	case err == nil && d.ClusterID == clusterID:
		return d, nil
	case clusterID != "" && (err == nil || errors.Is(err, model.ErrorOf(model.CodeDiskNotFound))):
		return nil, model.Errorf(model.CodeDiskNotFound, "the cluster has no volume %q", model.Clip(id))
	case err != nil:
		return nil, err
	}
	return nil, model.Errorf(model.CodeInvalidOperation, "disk %s is a volume of cluster %s, which manages it", d.Name, d.ClusterID).
		With("id", id).With("clusterId", d.ClusterID).WithAction("change its claim in the cluster, or take it back with 'pleiad disk unassign'")
}

// AssignDisk makes a detached disk a volume of a cluster in its project, or of none.
func (s *Service) AssignDisk(ctx context.Context, id string, op model.DiskAssignOperation) (*model.Task, error) {
	task := s.CompletedTask(opAssign, model.Entity{ID: id, Kind: Kind})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
		if err != nil {
			return err
		}
		if len(d.VMs) > 0 {
			return StateError(d, opAssign, "it is in use").With("vm", d.VMs[0]).WithAction("detach it, or stop the pods that use it")
		}
		d.ClusterID = op.ClusterID
		if err := checkCluster(tx, d); err != nil {
			return err
		}
		if err := nameCluster(tx, d); err != nil {
			return err
		}
		return errors.Join(tasks.SetProject(tx, task, d.ProjectID), store.Disks.Put(tx, d), store.Tasks.Put(tx, task))
	})
}

// nameCluster updates the cluster's name in a disk that has changed hands. The rest of the claim
// stays, because a copy of a cluster has the same claims.
func nameCluster(tx *store.Tx, d *model.Disk) error {
	if d.ClusterID == "" {
		d.ClusterName = ""
		return nil
	}
	cl, err := store.Clusters.Get(tx, d.ClusterID)
	if err != nil {
		return err
	}
	d.ClusterName = cl.Name
	if _, claim, ok := strings.Cut(d.Claim, "/"); ok {
		d.Claim = cl.Name + "/" + claim
	}
	return nil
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
func ReleaseVolumes(ctx context.Context, b tasks.Base, w tasks.Writer, cl *model.Cluster) (int, error) {
	volumes, _, err := store.Disks.List(b.Store, store.Query{Index: "clusterId", Value: cl.ID})
	for _, d := range volumes {
		if d.Deleting {
			continue
		}
		err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error {
			d, err := store.Disks.Get(tx, d.ID)
			if err != nil || d.ClusterID != cl.ID || d.Deleting {
				return store.IgnoreNotFound(err)
			}
			if !cl.DeleteVolumes {
				d.ClusterID, d.ClusterName = "", ""
				return store.Disks.Put(tx, d)
			}
			return beginDelete(tx, b, d, b.NewTask(opDelete, model.Entity{ID: d.ID, Kind: Kind}, opDelete))
		}))
	}
	return len(volumes), err
}
