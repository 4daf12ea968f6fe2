package contents

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Has reports whether a backup can restore a volume.
func Has(r store.Reader, backupID, diskID string) bool {
	data, err := store.DataBackups.Get(r, backupID)
	isDisk := func(p model.BackupPart) bool { return p.DiskID == diskID }
	return err == nil && !databackups.IsRunning(data) && slices.ContainsFunc(data.Saved(), isDisk)
}

// Check returns an error unless a backup has contents of volumes, and its storage answers.
func (c *Core) Check(ctx context.Context, b *model.ClusterBackup) error {
	data, err := store.DataBackups.Get(c.Store, b.ID)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return model.Errorf(model.CodeInvalidEntity, "backup %s does not have the contents of volumes", b.Name).
			WithAction("choose one that 'pleiad disk backup list' shows, or restore this one without --replace-volumes")
	case err != nil:
		return err
	case databackups.IsRunning(data):
		return model.Errorf(model.CodeStateError, "backup %s is still saving volumes", b.Name).WithAction("wait until it has ended")
	}
	return c.Repositories.Find(ctx, data)
}

// Restore begins the restore that follows a cluster's own. It fills the volumes that the cluster does not have, or all.
// Only for all is missing quota an error here, because the objects alone are still of use. The caller stores the cluster.
func (c *Core) Restore(tx *store.Tx, cl *model.Cluster, backupID string, all bool) error {
	if err := databackups.StopRestores(tx, cl, model.Errorf(model.CodeConcurrentTask, "the cluster is being restored")); err != nil {
		return err
	}

	cl.VolumesTaskID = ""
	data, err := store.DataBackups.Get(tx, backupID)
	if err != nil || databackups.IsRunning(data) {
		return store.IgnoreNotFound(err)
	}

	r, task := c.NewRestore(data.ID, data.OwnerID(), cl.ProjectID, model.Entity{ID: data.ID, Kind: data.Kind})
	r.ClusterID, r.FollowsCluster = cl.ID, true
	if r.Parts = partsFor(tx, cl, data, all); len(r.Parts) == 0 {
		return nil
	}

	if all {
		if err := databackups.CheckQuota(tx, cl.ProjectID, r.Parts, quota.Set{}); err != nil {
			return err
		}
	}

	cl.VolumesTaskID = task.ID
	return databackups.BeginRestore(tx, r, task)
}

func partsFor(tx *store.Tx, cl *model.Cluster, data *model.DataBackup, all bool) (parts []model.RestoredPart) {
	for _, p := range data.Saved() {
		part := model.RestoredPart{BackupPart: p, Target: p.Name}
		present, _ := volumes.Find(tx, cl.ID, cmp.Or(p.Handle, p.DiskID)) // nil if there is none
		if present != nil {
			part.Replaces = present.ID
		}

		if present == nil || all {
			parts = append(parts, part)
		}
	}
	return parts
}
