package backups

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/rotations"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

const stepVerify = "RESTORE_CLUSTER_VERIFY_BACKUP"

// RestoreCluster returns a cluster to the state in one of its own backups. If the kind replaces
// the control plane for that, the hosts need room for one more node.
func (s *Service) RestoreCluster(ctx context.Context, clusterID string, op model.ClusterRestoreOperation) (*model.Task, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	if op.BackupID != "" {
		return s.restore(ctx, s.Writer, cl, op, "a restore was requested")
	}

	if op.Time == "" {
		return nil, model.Errorf(model.CodeInvalidEntity, "a restore needs a backupId or a time").WithAction("see 'pleiad cluster backup list'")
	}
	point, err := s.Logs.Choose(cl.ID, op.Time)
	if err != nil {
		return nil, err
	}

	op.BackupID, op.Time = point.Backup.ID, point.Time
	return s.restore(ctx, s.Writer, cl, op, "a restore was requested", point.Warnings...)
}

// RestorePoint returns what restores a cluster, which may be deleted, to a time.
func (s *Service) RestorePoint(_ context.Context, clusterID, time string) (model.RestorePoint, error) {
	return s.Logs.Choose(clusterID, time)
}

// restoration is a restore that has been checked.
type restoration struct {
	backup  *model.ClusterBackup
	hidden  *secret
	running *model.RunningRestore
	view    kind.View
	// backsUp is set if a last backup comes first.
	backsUp bool
	// replacesVolumes is set if the volumes that still exist get their contents from the backup too.
	replacesVolumes bool
	warnings        []model.Error
}

// String says to which state the cluster returns.
func (r *restoration) String() string {
	if target := r.running.Target; target.Time != 0 {
		return "to " + time.UnixMilli(target.Time).UTC().Format(time.DateTime) + " UTC, from backup " + r.backup.Name
	}
	return "to backup " + r.backup.Name
}

// planner is kind.Restorer.PlanRestore or kind.Recoverer.PlanRebuild.
type planner func(kind.View, *model.ClusterBackup, kind.Origin) (retired []string, err error)

func (c *Core) restore(
	ctx context.Context, w tasks.Writer, cl *model.Cluster, op model.ClusterRestoreOperation, why string, warnings ...model.Error,
) (*model.Task, error) {
	r, err := c.planRestore(cl, op, nil)
	if err != nil {
		return nil, err
	}

	r.backsUp, r.replacesVolumes = !op.SkipLastBackup, op.ReplaceVolumes
	r.warnings = append(r.warnings, warnings...)
	if op.ReplaceVolumes {
		if err := c.Contents.Check(ctx, r.backup); err != nil {
			return nil, err
		}
	}

	return c.startRestore(ctx, w, r, model.OpRestore, why)
}

// planRestore checks a request, but not the backup's file. If plan is nil, it is the kind's PlanRestore.
func (c *Core) planRestore(cl *model.Cluster, op model.ClusterRestoreOperation, plan planner) (*restoration, error) {
	b, hidden, err := completed(c.Store, cl.ProjectID, op.BackupID)
	if err != nil {
		return nil, err
	}
	if b.ClusterID != cl.ID {
		return nil, model.Errorf(model.CodeInvalidEntity, "backupId: backup %s is of another cluster, %s (%s)", b.Name, b.ClusterName, b.ClusterID).
			WithAction("restore it into a new cluster with 'pleiad cluster create --from-backup %s'", b.Name)
	}
	if cl.State == model.ClusterPendingDelete {
		return nil, model.Errorf(model.CodeStateError, "cluster %s is being deleted", cl.Name).
			WithAction("restore into a new cluster with 'pleiad cluster create --from-backup %s'", b.Name)
	}
	running, err := c.NewRestore(b, op.Time)
	if err != nil {
		return nil, err
	}
	k, v, err := c.view(cl)
	if err != nil {
		return nil, err
	}
	if plan == nil {
		plan = k.PlanRestore
	}
	running.Retired, err = plan(v, b, hidden.Origin)
	return &restoration{backup: b, hidden: hidden, running: running, view: v, warnings: changelogs.Warnings(b, running.Target)}, err
}

// startRestore starts a restore in the transaction that replaces the first control plane node, so
// nothing changes if that node does not fit. The kind replaces the others. If it retires no node,
// the running ones load the backup.
func (c *Core) startRestore(ctx context.Context, w tasks.Writer, r *restoration, operation, why string) (*model.Task, error) {
	b, v, cl := r.backup, r.view, r.view.Cluster
	if err := c.verify(ctx, b); err != nil {
		return nil, err
	}
	task, err := c.restoreTask(cl, operation, stepVerify)
	if err != nil {
		return nil, err
	}
	tasks.SetStep(task, stepVerify, model.TaskCompleted, b.Name+"; "+why, nil, c.Now())
	task.Steps[0].Warnings = r.warnings
	history.Describe(task, r.String())
	backUp, err := c.PlanLast(ctx, cl.ID, model.PrecedesRestore, !r.backsUp)
	if err != nil {
		return nil, err
	}

	urgent := operation == model.OpRecover || tasks.UserOf(ctx) == ""
	changed, planned := clusters.ConcurrentChange(cl), task.Steps
	start := func(tx *store.Tx, now *model.Cluster) error {
		if !now.SameNodes(cl) || now.ImageID != cl.ImageID {
			return changed
		}

		task.Steps = slices.Clone(planned) // the transaction can run again
		if err := backUp(tx, now, task); err != nil {
			return err
		}

		r.running.StartedTime, now.Restore = c.Now(), r.running
		if operation == model.OpRecover { // in a restore, the node that loads the backup first saves the last changes
			if err := changelogs.EndHistory(tx, now); err != nil {
				return err
			}
		}

		if err := rotations.Lend(tx, now, r.hidden.Origin.Secrets); err != nil {
			return err
		}

		r.hidden.removeAddOns(now, v.Image)
		if now.AwaitsLastBackup() && !now.Backup.SavesVolumes && now.Backup.TaskID == "" {
			now.Backup.SkipsVolumes = !r.replacesVolumes
		}
		return c.takeOver(tx, now, task, r.replacesVolumes, urgent)
	}
	if !r.running.Rebuilds() {
		return task, w.Update(ctx, func(tx *store.Tx) error {
			now, err := store.Lookup(tx, store.Clusters, cl.ID, model.CodeClusterNotFound)
			if err != nil {
				return err
			}
			if now.State == model.ClusterPendingDelete {
				return changed
			}
			if err := start(tx, now); err != nil {
				return err
			}
			return store.Clusters.Put(tx, now)
		})
	}
	err = changed
	for _, n := range v.Nodes { // with strict anti-affinity, only some may have a host for their successor
		if n.VM.Pool != "" || !cl.ControlPlane.Has(n.VM.Number) {
			continue
		}
		_, _, err = c.Clusters.ReplaceNode(ctx, w, cl.ID, kind.Replacement{NodeID: n.VM.ID, Operation: operation, Why: why}, start)
		if !errors.Is(err, model.ErrorOf(model.CodeUnfulfillableAffinities)) {
			break
		}
	}
	return task, err
}

// NewRestore implements admission.Backups.
func (c *Core) NewRestore(b *model.ClusterBackup, time string) (*model.RunningRestore, error) {
	target, err := c.Logs.Target(b, time)
	return &model.RunningRestore{BackupID: b.ID, BaseID: b.BaseID, StartedTime: c.Now(), Target: target}, err
}

// verify makes sure that this replica can read a backup and its base.
func (c *Core) verify(ctx context.Context, b *model.ClusterBackup) error {
	if c.Buckets.Offline {
		return nil
	}
	if err := c.Files.Verify(ctx, b); err != nil || b.BaseID == "" {
		return err
	}
	base, _, err := completed(c.Store, b.ProjectID, b.BaseID)
	if err != nil {
		return err
	}
	return c.Files.Verify(ctx, base)
}

func restoreFailed(cl *model.Cluster) bool {
	return cl.Restore != nil && !cl.Restore.Copy && cl.State == model.ClusterRecoverableError
}

// abandonRestore lets a cluster continue with its own data if a failed restore has not touched it.
func (c *Core) abandonRestore(ctx context.Context, w tasks.Writer, cl *model.Cluster) error {
	k, v, err := c.view(cl)
	if err != nil || !k.BeforeRestore(v) {
		return err
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Clusters.Get(tx, cl.ID)
		if err != nil || !restoreFailed(now) || now.Restore.StartedTime != cl.Restore.StartedTime {
			return store.IgnoreNotFound(err)
		}
		now.Restore = nil
		c.setCondition(now, "Unknown", "RestoreFailed", "no backup has been taken since a restore failed; it has not changed the data")
		return store.Clusters.Put(tx, now)
	})
}

func (c *Core) restoreTask(cl *model.Cluster, operation, firstStep string) (*model.Task, error) {
	k, err := c.Clusters.KindOf(cl)
	if err != nil {
		return nil, err
	}
	changing := cl.Clone()
	changing.State = model.ClusterResizing
	steps := slices.Concat([]string{firstStep}, k.Steps(changing), k.Removal(changing))
	if savesChanges(c, cl) {
		steps = append(steps, model.StepFirstBackup)
	}
	return c.NewTask(operation, model.Entity{ID: cl.ID, Kind: "cluster"}, steps...), nil
}

// savesChanges reports whether a cluster should have a change log.
func savesChanges(c *Core, cl *model.Cluster) bool {
	k, image, err := c.restorer(cl)
	return err == nil && k.BackupMethod(image).Log && !cl.BackupSchedule.Disabled
}

// takeOver makes a restore the cluster's task.
func (c *Core) takeOver(tx *store.Tx, cl *model.Cluster, task *model.Task, replacesVolumes, urgent bool) error {
	b, _, err := completed(tx, cl.ProjectID, cl.Restore.BackupID)
	if err != nil {
		return err
	}
	warnings, err := newerVolumes(tx, b)
	if err != nil {
		return err
	}

	gone, err := c.TakeBackVolumes(tx, cl, b, urgent)
	if err != nil {
		return err
	}

	task.Steps[0].Warnings = slices.Concat(task.Steps[0].Warnings, warnings, gone)
	if err := c.Contents.Restore(tx, cl, b.ID, replacesVolumes); err != nil {
		return err
	}

	c.setCondition(cl, "Unknown", model.ReasonRestored, "no backup has been taken since the restore of "+b.Name)
	return c.supersede(tx, cl, task, "the cluster is being restored from backup "+b.Name)
}

// supersede gives a cluster a task. It cancels the previous one. Unless the new task waits for the running backup, it also
// cancels that, which may be waiting for a control plane that will never answer.
func (c *Core) supersede(tx *store.Tx, cl *model.Cluster, task *model.Task, why string) error {
	if err := c.TakeOver(tx, cl, task, why); err != nil {
		return err
	}

	if running := cl.Backup; running != nil && !tasks.HasOpenStep(task, model.StepLastBackup) {
		cl.Backup = nil
		if running.SavesVolumes { // that finishes by itself
			return store.Tasks.Put(tx, task)
		}

		canceled := model.Errorf(model.CodeConcurrentTask, "%s", why).With("task", task.ID)
		if err := remove(tx, c.Contents, running.BackupID, nil); err != nil {
			return err
		}
		if err := c.EndOpen(tx, running.BackupID, opCreate, canceled); err != nil {
			return err
		}
	}
	return store.Tasks.Put(tx, task)
}

// removeAddOns makes a cluster remove the add-ons that only the backup has.
func (s *secret) removeAddOns(cl *model.Cluster, image *model.NodeImage) {
	for _, name := range slices.Sorted(maps.Keys(s.AddOns)) {
		if cl.AddOn(name) == nil && image.AddOn(name) != nil {
			cl.AddOns = append(cl.AddOns, model.ClusterAddOn{Name: name, Removing: true, Health: addon.Health(model.AddOnPending, "waiting to be removed")})
		}
	}
}

// completed returns a backup that can be restored in a project.
func completed(r store.Reader, projectID, id string) (*model.ClusterBackup, *secret, error) {
	b, err := store.ClusterBackups.Get(r, id)
	available := false
	if err == nil {
		available, err = isAvailableIn(r, projectID, b)
	}

	switch {
	case errors.Is(err, store.ErrNotFound), err == nil && !available:
		return nil, nil, model.Errorf(model.CodeBackupNotFound, "backupId: the project has no backup %s", model.Clip(id)).
			WithAction("see 'pleiad cluster backup list'")
	case err != nil:
		return nil, nil, err
	case b.State != model.StateReady:
		return nil, nil, backupfiles.StillRunning(b)
	}
	hidden, err := Secrets.Get(r, id)
	return b, hidden, err
}

// isAvailableIn reports whether a project can use a backup. That of a deleted project is for the others of
// its tenant. Once the tenant is deleted too, only administrators have the right to use it, in any project.
func isAvailableIn(r store.Reader, projectID string, b *model.ClusterBackup) (bool, error) {
	if b.ProjectID == projectID {
		return true, nil
	}
	if _, err := store.Projects.Get(r, b.ProjectID); !errors.Is(err, store.ErrNotFound) {
		return false, err
	}

	p, err := store.Projects.Get(r, projectID)
	if err != nil {
		return false, err
	}
	if p.TenantID == b.TenantID {
		return true, nil
	}

	_, err = store.Tenants.Get(r, b.TenantID)
	return errors.Is(err, store.ErrNotFound), store.IgnoreNotFound(err)
}
