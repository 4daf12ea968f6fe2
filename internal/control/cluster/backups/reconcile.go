package backups

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// firstAfter is the time from the creation of a cluster, a failure, or the restore of a kind without a change log, to the next backup.
	firstAfter = 5 * time.Minute
	// withoutLogAfter is the time between backups while a cluster needs one to open a change log.
	withoutLogAfter = 15 * time.Minute
	// overdueAfter is how long a scheduled backup that is due may send no data before BackedUp is False.
	overdueAfter = 5 * time.Minute
	// reasonOverdue is the reason of BackedUp then.
	reasonOverdue = "Overdue"
)

// Reconciler follows the schedules, and rebuilds lost control planes. Its ids are those of
// clusters, including deleted ones that still have backups.
type Reconciler struct {
	*Core
	// Audit records a restore that no user requested.
	Audit func(context.Context, model.AuditEntry) error
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	existing, err1 := reconcile.IDs(r.Store, store.Clusters, func(c *model.Cluster) string { return c.ID })
	saved, err2 := reconcile.IDs(r.Store, store.ClusterBackups, clusterOf)
	return append(existing, saved...), errors.Join(err1, err2)
}

func clusterOf(b *model.ClusterBackup) string { return b.ClusterID }

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.New == nil || inService(e.New) || restoreFailed(e.New) || e.New.AwaitsLastBackup() {
			w.Wake(e.ID)
		}
	})
	deployment.WakeClustersOnPause(w)
}

// Reconcile implements reconcile.Noun.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	all, err := newestFirst(r.Store, id)
	if err != nil {
		return 0, err
	}
	cl, err := store.Clusters.Get(r.Store, id)
	switch {
	case errors.Is(err, store.ErrNotFound) && len(all) > 0:
		return time.Hour, r.expire(ctx, w, all)
	case err == nil && cl.AwaitsLastBackup():
		return time.Second, r.giveUp(ctx, w, cl, r.lastFailure(cl.Backup))
	case err == nil && restoreFailed(cl):
		return 0, r.abandonRestore(ctx, w, cl)
	case err != nil || !inService(cl):
		return 0, store.IgnoreNotFound(err)
	case r.isOverdue(cl) != showsOverdue(cl):
		return time.Second, w.Update(ctx, func(tx *store.Tx) error { return r.showOverdue(tx, id) })
	case cl.Backup != nil:
		return r.superviseAfter(cl), r.supervise(ctx, w, cl)
	case cl.Conversion.Is(model.ConversionBackingUp) && changelogs.NeedsFirstBackup(cl):
		return time.Second, r.beginFirst(ctx, w, cl)
	case cl.BackupSchedule.Disabled:
		return 0, nil
	}
	k, v, err := r.view(cl)
	if err != nil {
		return overdueAfter, ignore(err, model.CodeUnsupported)
	}
	if why := k.Lost(v); why != "" {
		return time.Minute, r.rebuild(ctx, w, cl, all, why)
	}
	if changelogs.NeedsFirstBackup(cl) && savesChanges(r.Core, cl) {
		return time.Second, r.beginFirst(ctx, w, cl)
	}
	return time.Minute, errors.Join(r.prune(ctx, w, cl), r.schedule(ctx, w, cl, k.BackupMethod(v.Image)))
}

func showsOverdue(cl *model.Cluster) bool {
	return model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Reason == reasonOverdue
}

// isOverdue reports whether the schedule is behind although no backup has failed.
func (r *Reconciler) isOverdue(cl *model.Cluster) bool {
	last := model.ConditionOf(cl.Conditions, model.ConditionBackedUp)
	late := last.Status == "True" && r.since(last.Time) >= cl.BackupSchedule.Interval()+overdueAfter
	return !cl.BackupSchedule.Disabled && (late && !r.receiving(cl) || showsOverdue(cl))
}

// receiving reports whether a cluster's running backup has sent data recently.
func (r *Reconciler) receiving(cl *model.Cluster) bool {
	if cl.Backup == nil {
		return false
	}
	b, err := store.ClusterBackups.Get(r.Store, cl.Backup.BackupID)
	return err == nil && r.since(b.ReceivedTime) < overdueAfter
}

// showOverdue reports an overdue backup, or withdraws the report if the schedule is off.
func (r *Reconciler) showOverdue(tx *store.Tx, id string) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil || r.isOverdue(cl) == showsOverdue(cl) {
		return store.IgnoreNotFound(err)
	}
	last := model.ConditionOf(cl.Conditions, model.ConditionBackedUp)
	if showsOverdue(cl) {
		cl.Conditions = slices.DeleteFunc(cl.Conditions, func(c model.Condition) bool { return c.Type == last.Type })
	} else {
		cl.Conditions = model.SetCondition(cl.Conditions, model.Condition{
			Type: last.Type, Status: "False", Reason: reasonOverdue, Time: r.Now(),
			Message: "a scheduled backup is overdue; " + last.Message,
			Action:  "Pleiad keeps trying; 'pleiad cluster backup create " + cl.Name + "' shows what is in the way",
		})
	}
	return store.Clusters.Put(tx, cl)
}

// schedule starts a backup if one is due.
func (r *Reconciler) schedule(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, method kind.BackupMethod) error {
	last, wait := model.ConditionOf(cl.Conditions, model.ConditionBackedUp), firstAfter
	if last.Status == "True" {
		wait = cl.BackupSchedule.Interval()
	}
	if log, err := changelogs.Open(r.Store, cl.ID); err != nil {
		return err
	} else if method.Log && log == nil {
		wait = min(wait, withoutLogAfter)
	}
	if r.since(max(last.Time, cl.CreatedTime)) < wait && !showsOverdue(cl) {
		return nil
	}
	return r.beginScheduled(ctx, w, cl, func(err error) error { return r.report(ctx, w, cl.ID, "", err) })
}

// beginFirst opens the next change log as soon as a cluster has its new history. In a recovery, that is when the survivor
// serves, because it has the only copy until the new nodes have joined.
func (r *Reconciler) beginFirst(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	if task, err := store.Tasks.Get(r.Store, cl.TaskID); err == nil && tasks.HasOpenStep(task, kind.StepRevive) {
		return nil
	}

	return r.beginScheduled(ctx, w, cl, func(err error) error {
		if cl.Recovery != nil {
			return ignore(err, model.CodeStateError)
		}
		return r.report(ctx, w, cl.ID, "", err)
	})
}

// beginScheduled starts a backup. If no node can take one, it returns what failed makes of the cause.
func (r *Reconciler) beginScheduled(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, failed func(error) error) error {
	d, err := r.plan(cl)
	if err != nil {
		return failed(err)
	}

	d.backup.Scheduled, d.skipsVolumes = true, cl.BackupSchedule.SkipVolumes
	return w.Update(ctx, func(tx *store.Tx) error { return r.begin(tx, d) })
}

// superviseAfter returns when to look at a running backup again. The pause grows with its age,
// because thousands can be running after an outage.
func (r *Reconciler) superviseAfter(cl *model.Cluster) time.Duration {
	b, err := store.ClusterBackups.Get(r.Store, cl.Backup.BackupID)
	if err != nil {
		return time.Second
	}
	return min(max(r.since(b.CreatedTime)/10, time.Second), 15*time.Second)
}

// supervise ends the running backup if it has failed. The upload ends one that succeeds.
func (r *Reconciler) supervise(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	b, err := store.ClusterBackups.Get(r.Store, cl.Backup.BackupID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	k, v, err := r.view(cl)
	cause, unusable := errors.AsType[*model.Error](err)
	switch {
	case unusable: // the cluster has changed to an image that cannot finish the backup
	case err != nil:
		return err
	case r.since(b.CreatedTime) >= k.BackupTimeout():
		cause = model.Errorf(model.CodeNodeNotReporting, "the node did not upload the backup within %.0f minutes", k.BackupTimeout().Minutes()).
			WithAction("see the conditions in 'pleiad cluster show %s'", cl.Name)
	default:
		cause = k.BackupFailure(v)
	}
	return r.giveUp(ctx, w, cl, cause)
}

// giveUp ends a cluster's running backup, unless the cause is nil.
func (r *Reconciler) giveUp(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, cause *model.Error) error {
	if cause == nil {
		return nil
	}

	id := cl.Backup.BackupID
	r.Log.Warn("a backup failed", "cluster", cl.ID, "backup", id, "error", cause)
	return w.Update(ctx, func(tx *store.Tx) error { return r.fail(tx, id, cause) })
}

// rebuild restores the last saved state. If that fails, it does not try older backups: the server that
// has the file may come back, and only the user can decide to lose more.
func (r *Reconciler) rebuild(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, all []*model.ClusterBackup, why string) error {
	const failed = "cannot rebuild the control plane: "
	if len(all) == 0 {
		return r.report(ctx, w, cl.ID, failed, model.Errorf(model.CodeBackupNotFound, "the cluster has no backup"))
	}
	// Operators pause Pleiad to work on hosts, when a node can seem lost, and a restore discards data.
	if paused, err := deployment.BackgroundPaused(r.Store); err != nil {
		return err
	} else if paused {
		return r.report(ctx, w, cl.ID, failed, deployment.PausedError())
	}

	id := cmp.Or(all[0].SupersededBy.BackupID, all[0].ID)
	task, err := r.restore(ctx, w, cl, model.ClusterRestoreOperation{BackupID: id, SkipLastBackup: true}, why)
	if err != nil {
		return r.report(ctx, w, cl.ID, failed, err)
	}
	r.Log.Warn("rebuilding a control plane from a backup", "cluster", cl.ID, "backup", id, "why", why)
	return r.Audit(ctx, model.AuditEntry{User: "pleiad", Status: http.StatusCreated, Operation: "restoreCluster", Object: task.Entity, ObjectName: cl.Name, TaskID: task.ID,
		Detail: "automatically, from backup " + id + ": " + why})
}

// report shows an error in the cluster's condition if it is meant for users, and returns any other.
func (r *Reconciler) report(ctx context.Context, w *reconcile.Writer, clusterID, prefix string, err error) error {
	cause, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	message := prefix + cause.Error()
	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, clusterID)
		if err != nil || model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Message == message {
			return store.IgnoreNotFound(err)
		}
		r.setCondition(cl, "False", string(cause.Code), message)
		return store.Clusters.Put(tx, cl)
	})
}

func (r *Reconciler) since(millis int64) time.Duration { return r.Clock().Sub(time.UnixMilli(millis)) }

func ignore(err error, code model.Code) error {
	if errors.Is(err, model.ErrorOf(code)) {
		return nil
	}
	return err
}
