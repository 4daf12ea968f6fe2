package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/contents"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// undoTime is how long the backup before a restore or a major upgrade stays, whatever the schedule keeps.
const undoTime = 7 * 24 * time.Hour

// Surplus returns the scheduled backups that neither a cluster's schedule keeps nor a change log needs, newest first.
func (c *Core) Surplus(cl *model.Cluster) (surplus []*model.ClusterBackup, _ error) {
	all, err := newestFirst(c.Store, cl.ID)
	if err != nil || cl.BackupSchedule.Disabled {
		return nil, err
	}
	needed, err := changelogs.Needed(c.Store, cl, all, c.Now())
	if err != nil {
		return nil, err
	}

	withVolumes, err := contents.Needed(c.Store, cl.ID)
	if err != nil {
		return nil, err
	}

	counted := 0
	for _, b := range all {
		precedesChange := b.Precedes == model.PrecedesRestore || b.Precedes == model.PrecedesUpgrade
		isWayBack := precedesChange && c.Now()-b.CreatedTime < undoTime.Milliseconds()
		if !b.Scheduled || b.State != model.StateReady || isWayBack {
			continue
		}

		counted++
		isNeeded := slices.Contains(needed, b) || slices.Contains(withVolumes, b.ID) || cl.RestoreTest.Reads(b.ID)
		if counted > cl.BackupSchedule.Kept() && !isNeeded {
			surplus = append(surplus, b)
		}
	}
	return surplus, nil
}

func (r *Reconciler) prune(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	surplus, err := r.Surplus(cl)
	for _, b := range surplus {
		err = errors.Join(err, removeUnused(ctx, w, r.Contents, b.ID))
	}
	return err
}

// expire cleans up after a deleted cluster.
func (r *Reconciler) expire(ctx context.Context, w *reconcile.Writer, all []*model.ClusterBackup) error {
	var errs []error
	for _, b := range all {
		switch {
		case b.State == model.StateCreating:
			errs = append(errs, w.Update(ctx, func(tx *store.Tx) error {
				return r.fail(tx, b.ID, model.Errorf(model.CodeConcurrentTask, "cluster %s was deleted", b.ClusterName))
			}))
		case b.ClusterDeletedTime == 0:
			errs = append(errs, w.Update(ctx, func(tx *store.Tx) error { return r.noteDeletion(tx, b.ID) }))
		case b.Scheduled && r.since(b.ClusterDeletedTime) >= model.KeptAfterDeletion:
			errs = append(errs, removeUnused(ctx, w, r.Contents, b.ID))
		}
	}
	return errors.Join(errs...)
}

// noteDeletion starts the time for which a backup outlives its cluster. The deletion of its project does
// that too, if it comes first.
func (r *Reconciler) noteDeletion(tx *store.Tx, id string) error {
	b, err := store.ClusterBackups.Get(tx, id)
	if err != nil || b.ClusterDeletedTime != 0 {
		return store.IgnoreNotFound(err)
	}

	p, err := store.Projects.Get(tx, b.ProjectID)
	if errors.Is(err, store.ErrNotFound) { // an earlier release has deleted it
		p = &model.Project{}
	} else if err != nil {
		return err
	}

	b.OutliveCluster(p, r.Now())
	return store.ClusterBackups.Put(tx, b)
}

func removeUnused(ctx context.Context, w tasks.Writer, volumes *contents.Core, id string) error {
	err := w.Update(ctx, func(tx *store.Tx) error { return remove(tx, volumes, id, nil) })
	return ignore(ignore(err, model.CodeStateError), model.CodeDeletionProtected)
}
