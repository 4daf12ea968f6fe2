package backups

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// prune deletes the scheduled backups that neither the schedule keeps nor a change log needs.
func (r *Reconciler) prune(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, all []*model.ClusterBackup) error {
	needed, err := changelogs.Needed(r.Store, cl, all, r.Now())
	if err != nil {
		return err
	}

	var errs []error
	scheduled := slices.DeleteFunc(slices.Clone(all), func(b *model.ClusterBackup) bool { return !b.Scheduled || b.State != model.StateReady })
	for _, b := range scheduled[min(len(scheduled), cl.BackupSchedule.Kept()):] {
		if !slices.Contains(needed, b) {
			errs = append(errs, removeUnused(ctx, w, b.ID))
		}
	}
	return errors.Join(errs...)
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
			errs = append(errs, removeUnused(ctx, w, b.ID))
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

func removeUnused(ctx context.Context, w tasks.Writer, id string) error {
	return ignore(w.Update(ctx, func(tx *store.Tx) error { return remove(tx, id) }), model.CodeStateError)
}
