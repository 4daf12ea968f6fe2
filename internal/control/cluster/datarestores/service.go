package datarestores

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Core holds the dependencies that Service and Reconciler share. It has no writer.
type Core struct {
	*databackups.Core
	Ledger       *ledger.Ledger
	ClusterFiles *backupfiles.Files
}

// Service begins restores.
type Service struct {
	*Core
	tasks.Writer
}

// request is a restore that has not begun.
type request struct {
	*Service
	backup  *model.DataBackup
	details *databackups.Details
	spec    model.DataRestoreSpec
	restore *model.DataRestore
	task    *model.Task
}

// Restore starts the restore of a data backup. It refuses at once what it can tell will fail.
func (s *Service) Restore(ctx context.Context, id string, spec model.DataRestoreSpec) (*model.Task, error) {
	b, err := store.Lookup(s.Store, store.DataBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return nil, err
	}
	if err := s.checkReadable(ctx, b); err != nil {
		return nil, err
	}

	q := &request{Service: s, backup: b, spec: spec}
	if q.details, err = store.Lookup(s.Store, databackups.AllDetails, id, model.CodeBackupNotFound); err != nil {
		return nil, err
	}

	q.restore, q.task = s.NewRestore(b.ID, b.OwnerID(), cmp.Or(spec.ProjectID, b.ProjectID), model.Entity{ID: b.ID, Kind: b.Kind})
	q.restore.Copy, q.restore.Affinities = spec.Name != "", spec.Affinities

	switch {
	case b.ClusterID != "":
		err = q.beginVolumes(ctx)
	case spec.ClusterID != "":
		err = model.Errorf(model.CodeInvalidEntity, "clusterId: backup %s has an image of a disk, and no volume", b.Name).
			WithAction("restore it without a cluster, and run 'pleiad disk assign DISK --cluster CLUSTER'")
	case b.SourceKind == "vm" && spec.Part == "":
		err = q.beginVM(ctx)
	default:
		err = q.beginDisk(ctx)
	}
	return q.task, err
}

func (s *Service) checkReadable(ctx context.Context, b *model.DataBackup) error {
	if databackups.IsRunning(b) {
		return model.Errorf(model.CodeStateError, "backup %s is still running", b.Name).WithAction("wait until it is READY")
	}
	return s.Repositories.Find(ctx, b)
}

// store begins the restore. lastBackup is set if it replaces something.
func (q *request) store(tx *store.Tx, lastBackup bool) error {
	if _, err := store.Lookup(tx, store.DataBackups, q.restore.BackupID, model.CodeBackupNotFound); err != nil && len(q.restore.Parts) > 0 {
		return err
	}

	task := *q.task
	task.Steps = slices.Clone(task.Steps) // the transaction can run again
	if lastBackup && !q.spec.SkipLastBackup {
		step := model.Step{Operation: model.StepLastBackup, State: model.TaskQueued, QueuedTime: task.QueuedTime}
		task.Steps = slices.Insert(task.Steps, 1, step)
		for i := range task.Steps {
			task.Steps[i].Sequence = i
		}
	}

	if err := databackups.BeginRestore(tx, q.restore, &task); err != nil {
		return err
	}
	q.task.ProjectID, q.task.TenantID = task.ProjectID, task.TenantID
	return nil
}

func replacesAny(parts []model.RestoredPart) bool {
	return slices.ContainsFunc(parts, func(p model.RestoredPart) bool { return p.Replaces != "" })
}

// checkProject lets data leave its project only if that is deleted, and its tenant only if that is deleted too.
func (q *request) checkProject() error {
	b := q.backup
	target, err := store.Projects.Get(q.Store, q.restore.ProjectID)
	if err != nil {
		return model.Errorf(model.CodeProjectNotFound, "the project for backup %s does not exist", b.Name).WithAction("choose one with --project")
	}

	_, projectErr := store.Projects.Get(q.Store, b.ProjectID)
	_, tenantErr := store.Tenants.Get(q.Store, b.TenantID)
	if target.ID == b.ProjectID || projectErr != nil && (target.TenantID == b.TenantID || tenantErr != nil) {
		return nil
	}
	return model.Errorf(model.CodeInvalidEntity, "backup %s belongs to another project", b.Name).WithAction("restore it in its own project")
}

// isOwnDisk reports whether a part is of no use without its VM.
func isOwnDisk(p model.BackupPart) bool {
	return p.Role == model.PartRoot || p.Role == model.PartEphemeral
}

// chosen returns the parts that the request names, or all that can be restored alone.
func (q *request) chosen() ([]model.BackupPart, error) {
	all := slices.DeleteFunc(q.backup.Saved(), isOwnDisk)
	if q.spec.Part == "" {
		return all, nil
	}

	var names []string
	for _, p := range all {
		spellings := []string{p.Name, q.backup.SourceName + "/" + p.Name, p.DiskID}
		if slices.ContainsFunc(spellings, func(name string) bool { return strings.EqualFold(name, q.spec.Part) }) {
			return []model.BackupPart{p}, nil
		}
		names = append(names, p.Name)
	}
	return nil, model.Errorf(model.CodeDiskNotFound, "backup %s has no volume or persistent disk %q", q.backup.Name, model.Clip(q.spec.Part)).
		WithAction("choose one of these: %s", cmp.Or(model.ClipBytes(strings.Join(names, ", "), 500), "none"))
}

// Stop ends a restore that has replaced nothing yet. The service's writer must come from Canceling.
func (s *Service) Stop(ctx context.Context, of *model.Task) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, of.Entity)
	task.ProjectID, task.TenantID = of.ProjectID, of.TenantID

	return task, s.Update(ctx, func(tx *store.Tx) error {
		r, err := store.Lookup(tx, store.DataRestores, of.ID, model.CodeTaskNotFound)
		if err != nil {
			return err
		}
		if r.Replacing {
			return model.Errorf(model.CodeStateError, "the restore has begun to replace the original").WithAction("wait until it ends")
		}

		r.Ended, r.Error = true, model.Errorf(model.CodeTaskCanceled, "the restore was canceled")
		if err := store.DataRestores.Put(tx, r); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}
