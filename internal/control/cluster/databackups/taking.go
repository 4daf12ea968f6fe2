package databackups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// taking is one attempt at a backup.
type taking struct {
	*Reconciler
	w *reconcile.Writer
	// backup is the record of the last transaction.
	backup  *model.DataBackup
	details Details
	// vm is the one that is read, as it was at the start.
	vm *model.VM
}

// errOver means that the backup has been deleted.
var errOver = errors.New("the backup is over")

// take runs a backup to its end, unless it must wait for its turn. After an error or an interruption, it starts
// again with the parts that are missing.
func (r *Reconciler) take(ctx context.Context, w *reconcile.Writer, b *model.DataBackup) (again time.Duration, _ error) {
	slots := r.requested
	if b.Scheduled && b.TaskID == "" {
		slots = r.scheduled
	}
	if !slots.TryAcquire(1) {
		return slotInterval, nil
	}
	defer slots.Release(1)

	t := &taking{Reconciler: r, w: w, backup: b, details: Details{BackupID: b.ID, Disks: map[string]*model.Disk{}}}
	err := t.run(ctx)
	switch {
	case errors.Is(err, errOver):
		return slotInterval, nil
	case ctx.Err() != nil:
		return 0, ctx.Err()
	case errors.Is(err, model.ErrorOf(model.CodeBackupDamaged)):
		return 0, errors.Join(err, t.change(ctx, startAfresh))
	}

	isInterrupted := t.isInterrupted(err)
	if left := r.cleanUp(ctx, w, b.ID); left != nil {
		r.Log.Warn("cannot clean up after a backup yet", "backup", b.ID, "error", left)
	}
	if isInterrupted {
		return mounts.RetryInterval, t.postpone(ctx, err)
	}

	return slotInterval, t.conclude(ctx, err)
}

// isInterrupted reports whether a failure may come from another operation that changes the cluster's nodes, or moves the VM.
func (t *taking) isInterrupted(failure error) bool {
	b := t.backup
	if failure == nil || t.Now()-b.CreatedTime > backupTimeout.Milliseconds() {
		return false
	}
	if b.ClusterID != "" {
		return mounts.Job{Access: t.Nodes, ClusterID: b.ClusterID}.IsInterrupted(failure)
	}
	if t.vm == nil {
		return false
	}

	v, err := store.VMs.Get(t.Store, t.vm.ID)

	return err == nil && !v.Deleting && (v.State == model.VMCreating || v.Relocation.Move != nil || v.Instance() != t.vm.Instance())
}

// postpone does not count an attempt that another operation has interrupted.
func (t *taking) postpone(ctx context.Context, cause error) error {
	progress := NewProgress(ctx, t.Base, t.w, t.backup.TaskID, t.step(), "waiting for another operation")
	progress.Note(t.Explain(cause).Message)

	return store.IgnoreNotFound(changeWork(ctx, t.w, t.backup.ID, func(w *work) { w.Attempts-- }))
}

// startAfresh leaves a damaged repository.
func startAfresh(tx *store.Tx, b *model.DataBackup) error {
	if err := repositories.Forget(tx, b, true); err != nil {
		return err
	}

	for i := range b.Parts {
		b.Parts[i].Snapshot = ""
	}
	b.RepositoryID, b.AddedSize = "", 0
	b.Warnings = []model.Error{*model.Errorf(model.CodeBackupDamaged, "the earlier backups of %s are damaged, so this one is not incremental", b.SourceName).
		WithAction("ask an operator to check the storage")}
	return nil
}

func (t *taking) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, backupTimeout,
		model.Errorf(model.CodeBackupFailed, "the backup has not ended after %.0f hours", backupTimeout.Hours()))
	defer cancel()

	if t.sourceOf(t.backup.OwnerID()) == nil {
		return model.Errorf(model.CodeConcurrentTask, "%s was deleted", t.backup.SourceName)
	}
	if err := t.Repositories.CheckUsable(ctx); err != nil {
		return err
	}
	if err := t.change(ctx, t.begin); err != nil {
		return err
	}

	switch {
	case t.backup.ClusterID != "":
		return t.saveVolumes(ctx)
	case t.backup.SourceKind == "vm":
		return t.saveVM(ctx)
	}
	return t.saveDisk(ctx)
}

func (t *taking) begin(tx *store.Tx, b *model.DataBackup) error {
	record, err := works.Get(tx, b.ID)
	if errors.Is(err, store.ErrNotFound) {
		record = &work{BackupID: b.ID, OwnerID: b.OwnerID(), ClusterID: b.ClusterID}
	} else if err != nil {
		return err
	}

	if record.Attempts++; record.Attempts > maxAttempts {
		return model.Errorf(model.CodeBackupFailed, "the backup was interrupted %d times", maxAttempts).WithAction("ask an operator to read the server's log")
	}
	record.Started = t.Now()
	if err := works.Put(tx, record); err != nil || b.RepositoryID != "" {
		return err
	}
	return t.Repositories.Assign(tx, b)
}

// change edits the backup, unless it has been deleted.
func (t *taking) change(ctx context.Context, edit func(*store.Tx, *model.DataBackup) error) error {
	var b *model.DataBackup
	err := t.w.Update(ctx, func(tx *store.Tx) (err error) {
		if b, err = store.DataBackups.Get(tx, t.backup.ID); errors.Is(err, store.ErrNotFound) {
			return errOver
		} else if err != nil {
			return err
		}

		if err := edit(tx, b); err != nil {
			return err
		}
		return store.DataBackups.Put(tx, b)
	})

	if err == nil {
		t.backup = b
	}
	return err
}

func (t *taking) warn(ctx context.Context, warning *model.Error) error {
	const maxWarnings = 20

	return t.change(ctx, func(_ *store.Tx, b *model.DataBackup) error {
		isNew := !slices.ContainsFunc(b.Warnings, func(w model.Error) bool { return w.Message == warning.Message })
		if isNew && len(b.Warnings) < maxWarnings {
			b.Warnings = append(b.Warnings, *warning)
		}
		return nil
	})
}

// conclude keeps a cluster's backup that has only some of its volumes. A VM is of no use without all its disks.
func (t *taking) conclude(ctx context.Context, failure error) error {
	b := t.backup
	isWhole := failure == nil && len(b.Saved()) == len(b.Parts)
	if len(b.Saved()) == 0 || !isWhole && !b.WithCluster {
		cause := t.causeOf(failure)
		t.Log.Warn("a backup has saved nothing", "backup", b.ID, "of", b.SourceID, "error", cause)
		return t.w.Update(ctx, func(tx *store.Tx) error { return t.Remove(tx, b.ID, cause) })
	}

	err := t.change(ctx, func(tx *store.Tx, b *model.DataBackup) error {
		if failure != nil {
			b.Warnings = append(b.Warnings, *t.Explain(failure))
		}

		b.State, b.CompletedTime, b.Size = model.StateReady, t.Now(), 0
		for _, p := range b.Saved() {
			b.Size += p.Size
		}

		if err := AllDetails.Put(tx, &t.details); err != nil {
			return err
		}
		return t.end(tx, b, nil)
	})
	if errors.Is(err, errOver) {
		return nil
	}
	return err
}

// causeOf returns nil for a cluster that has no volume to save.
func (t *taking) causeOf(failure error) *model.Error {
	switch b := t.backup; {
	case errors.Is(failure, hypervisor.ErrNotFound):
		return model.Errorf(model.CodeDiskNotFound, "the host no longer has %s", b.SourceName).WithAction("ask an operator to check the host")
	case failure != nil:
		return t.Explain(failure)
	case len(b.Parts) > 0 && len(b.Warnings) > 0:
		return &b.Warnings[len(b.Warnings)-1]
	case b.WithCluster:
		return nil
	}
	return model.Errorf(model.CodeDiskNotFound, "%s was deleted", t.backup.SourceName)
}

// saveFunc runs restic's backup.
type saveFunc func(*restic.Session, restic.Label, *restic.Report) error

// savePart stores the part with an index, and records it once restic can read it back.
func (t *taking) savePart(ctx context.Context, index int, consistency string, save saveFunc) error {
	b, part := t.backup, t.backup.Parts[index]
	label := restic.Label{Host: b.SourceName, Name: part.Name, BackupID: b.ID, Parent: t.parentOf(part)}

	progress := NewProgress(ctx, t.Base, t.w, b.TaskID, t.step(), part.Name)
	progress.Note(fmt.Sprintf("%d of %d", index+1, len(b.Parts)))
	report, stored := &restic.Report{Progress: progress.Set}, int64(0)

	err := t.Repositories.Use(ctx, t.w, b.RepositoryID, restic.Append, func(s *restic.Session) error {
		err := save(s, label, report)
		s.Seal()
		if stored = s.Stored(); err == nil {
			err = s.Try(ctx, report.Snapshot)
		}
		if err == nil {
			return nil
		}

		undoing, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		return errors.Join(err, t.Repositories.Buckets.Conceal(s.TakeBack(undoing)))
	})
	if err != nil {
		return err
	}

	return t.change(ctx, func(_ *store.Tx, b *model.DataBackup) error {
		p := &b.Parts[index]
		p.Snapshot, p.Size, p.Consistency = report.Snapshot, report.Size, consistency
		b.AddedSize += stored
		return nil
	})
}

func (t *taking) step() string {
	if t.backup.Precedes != "" {
		return model.StepLastBackup
	}
	return model.OpBackUpData
}

// parentOf returns the newest snapshot of the same disk in the backup's repository, or "".
func (t *taking) parentOf(part model.BackupPart) string {
	all, _ := Of(t.Store, t.backup.OwnerID()) // without a parent, restic only reads more
	for _, b := range all {
		for _, p := range b.Saved() {
			if b.RepositoryID == t.backup.RepositoryID && p.DiskID == part.DiskID && b.ID != t.backup.ID {
				return p.Snapshot
			}
		}
	}
	return ""
}
