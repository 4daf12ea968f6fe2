package datarestores

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

const (
	// parallel is how many restores a server runs at once.
	parallel = 8
	// waitInterval is how often a restore looks whether its turn has come.
	waitInterval   = time.Second
	restoreTimeout = 48 * time.Hour
)

// Reconciler carries out restores.
type Reconciler struct {
	*Core
	VMs   *vms.Reconciler
	Nodes *mounts.Access
	// Connectors remove what a failed attempt has left of a VM.
	Connectors hypervisor.Connectors

	slots *semaphore.Weighted
}

// NewReconciler returns a Reconciler.
func NewReconciler(core *Core, machines *vms.Reconciler, nodes *mounts.Access, connectors hypervisor.Connectors) *Reconciler {
	return &Reconciler{core, machines, nodes, connectors, semaphore.NewWeighted(parallel)}
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return "data restore" }

// Place implements reconcile.Noun. All work on a repository has the same place.
func (r *Reconciler) Place(id string) (string, bool) {
	restore, err := store.DataRestores.Get(r.Store, id)
	if err != nil {
		return "", false
	}
	return restore.OwnerID, true
}

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.DataRestores, func(restore *model.DataRestore) string { return restore.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.DataRestores, func(e store.Event[model.DataRestore]) {
		if e.New != nil && (e.Old == nil || e.Old.Ended != e.New.Ended) {
			w.Restart(e.ID)
		}
	})

	interrupt := func(projectID, targetID string) {
		all, _, _ := store.DataRestores.List(r.Store, store.Query{Index: "projectId", Value: projectID}) // fails only for an unknown index
		for _, restore := range all {
			if restore.VMID == targetID || restore.ClusterID == targetID {
				w.Restart(restore.ID)
			}
		}
	}
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.Old != nil && e.New != nil && e.New.Deleting && !e.Old.Deleting && !e.New.IsNode() {
			interrupt(e.New.ProjectID, e.ID)
		}
	})
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.Old != nil && e.New != nil && e.New.State == model.ClusterPendingDelete && e.Old.State != e.New.State {
			interrupt(e.New.ProjectID, e.ID)
		}
	})
}

// job is one attempt at a restore.
type job struct {
	*Reconciler
	w *reconcile.Writer
	// r is the record of the last transaction.
	r       *model.DataRestore
	backup  *model.DataBackup
	details *databackups.Details
	cluster mounts.Job
}

// errOver means that somebody else has ended the restore.
var errOver = errors.New("the restore is over")

// Reconcile implements reconcile.Noun.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	restore, err := store.DataRestores.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}

	j := &job{Reconciler: r, w: w, r: restore, cluster: mounts.Job{Access: r.Nodes, ID: id, ClusterID: restore.ClusterID, W: w}}
	if restore.Ended {
		return 0, j.finish(ctx)
	}

	cl, err := store.Clusters.Get(r.Store, restore.ClusterID)
	if err == nil && cl.Restore != nil && cl.State != model.ClusterPendingDelete {
		return waitInterval, j.show(ctx, model.StepFetchData, model.TaskStarted, "waiting for the objects of cluster "+cl.Name)
	}
	if !r.slots.TryAcquire(1) {
		return waitInterval, nil
	}
	defer r.slots.Release(1)

	failure := j.run(ctx)
	if ctx.Err() != nil || errors.Is(failure, errOver) {
		return 0, ctx.Err()
	}
	if j.startsAgain(failure) {
		return mounts.RetryInterval, nil
	}

	return waitInterval, j.change(ctx, func(_ *store.Tx, now *model.DataRestore) error {
		if now.Ended = true; failure != nil {
			now.Error = r.Explain(failure)
		}
		return nil
	})
}

// startsAgain reports whether a restore waits for an operation that has interrupted it. One that has paused pods does not wait
// for a volume that was deleted or changed.
func (j *job) startsAgain(failure error) bool {
	task, err := store.Tasks.Get(j.Store, j.r.ID)
	isLate := err != nil || j.Now()-task.QueuedTime > restoreTimeout.Milliseconds()
	hasLostItsVolume := j.r.Replacing && errors.Is(failure, model.ErrorOf(model.CodeConcurrentTask))

	return !isLate && !hasLostItsVolume && j.cluster.IsInterrupted(failure)
}

func (j *job) run(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, restoreTimeout,
		model.Errorf(model.CodeBackupFailed, "the restore has not ended after %.0f hours", restoreTimeout.Hours()))
	defer cancel()

	if len(j.r.Parts) > 0 || j.r.VMID != "" {
		if j.backup, err = store.Lookup(j.Store, store.DataBackups, j.r.BackupID, model.CodeBackupNotFound); err != nil {
			return err
		}
		if j.details, err = databackups.AllDetails.Get(j.Store, j.r.BackupID); err != nil {
			return err
		}
	}

	// An earlier attempt may have left a disk half filled.
	err = j.cluster.Release(ctx, func(d *model.Disk) bool {
		return !d.IsScratch() || slices.ContainsFunc(j.r.Parts, func(p model.RestoredPart) bool { return p.FilledID == d.ID })
	})

	switch {
	case err != nil:
		return err
	case j.r.ClusterID != "":
		return volumeJob{j}.restoreVolumes(ctx)
	case j.r.VMID != "":
		return vmJob{j}.restoreVM(ctx)
	}
	return j.restoreDisk(ctx)
}

// change edits the restore, unless it has ended.
func (j *job) change(ctx context.Context, edit func(*store.Tx, *model.DataRestore) error) error {
	var r *model.DataRestore
	err := j.w.UpdateLedgers(ctx, func(tx *store.Tx) (err error) {
		if r, err = store.DataRestores.Get(tx, j.r.ID); errors.Is(err, store.ErrNotFound) || err == nil && r.Ended {
			return errOver
		} else if err != nil {
			return err
		}

		if err := edit(tx, r); err != nil {
			return err
		}
		return store.DataRestores.Put(tx, r)
	})

	if err == nil {
		j.r = r
	}
	return err
}

func (j *job) show(ctx context.Context, step string, state model.TaskState, progress string) error {
	t, err := store.Tasks.Get(j.Store, j.r.ID)
	isShown := func(s model.Step) bool { return s.Operation == step && s.State == state && s.Progress == progress }
	if err != nil || slices.ContainsFunc(t.Steps, isShown) {
		return store.IgnoreNotFound(err)
	}

	return j.changeTask(ctx, func(t *model.Task) { tasks.SetStep(t, step, state, progress, nil, j.Now()) })
}

func (j *job) changeTask(ctx context.Context, change func(*model.Task)) error {
	return j.w.Update(ctx, func(tx *store.Tx) error { return databackups.ChangeTask(tx, j.r.ID, change) })
}

func (j *job) warn(ctx context.Context, warning *model.Error) error {
	return j.changeTask(ctx, func(t *model.Task) {
		last := &t.Steps[len(t.Steps)-1]
		if !slices.ContainsFunc(last.Warnings, func(w model.Error) bool { return w.Message == warning.Message }) {
			last.Warnings = append(last.Warnings, *warning)
		}
	})
}

// read runs work with access to the backup, and shows how much has arrived.
func (j *job) read(ctx context.Context, step string, part model.BackupPart, work func(*restic.Session) error) error {
	progress := databackups.NewProgress(ctx, j.Base, j.w, j.r.ID, step, part.Name)
	progress.Note(databackups.Bytes(part.Size) + " before compression")

	return j.Repositories.Use(ctx, j.w, j.backup.RepositoryID, restic.Read, func(s *restic.Session) error {
		return progress.Follow(ctx, s.Sent, 0, func() error { return work(s) })
	})
}

func (j *job) dump(ctx context.Context, step string, part model.BackupPart, w io.Writer) error {
	return j.read(ctx, step, part, func(s *restic.Session) error { return s.Dump(ctx, part.Snapshot, part.Name, w) })
}

// backUpFirst saves what the restore will replace, if its task has that step. b is nil if nothing can be saved.
func (j *job) backUpFirst(ctx context.Context, b *model.DataBackup) error {
	t, err := store.Tasks.Get(j.Store, j.r.ID)
	if err != nil || !tasks.HasOpenStep(t, model.StepLastBackup) {
		return store.IgnoreNotFound(err)
	}
	if b == nil {
		return j.show(ctx, model.StepLastBackup, model.TaskCompleted, "skipped, because the original cannot be read")
	}

	if j.r.LastBackupID == "" {
		b.Name = fmt.Sprintf("%.32s-before-restore%s", b.Name[:len(b.Name)-stampLength], b.Name[len(b.Name)-stampLength:])
		b.Scheduled, b.Precedes, b.TaskID = true, model.PrecedesRestore, j.r.ID

		err := j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error {
			r.LastBackupID = b.ID
			return databackups.Begin(tx, b)
		})
		if err != nil {
			return err
		}
	}

	hasEnded := func(b *model.DataBackup) bool { return !databackups.IsRunning(b) }
	b, err = tasks.Await(ctx, j.Store, store.DataBackups, j.r.LastBackupID, hasEnded)
	if err != nil {
		return err
	}
	if b == nil {
		return model.Errorf(model.CodeNoLastBackup, "what the restore would replace could not be backed up, so nothing has changed").
			WithAction("remove the cause in the warning, or restore with --skip-last-backup")
	}

	return j.changeTask(ctx, func(t *model.Task) {
		t.Steps[1].Options = map[string]string{model.OptionBackup: b.Name}
		tasks.SetStep(t, model.StepLastBackup, model.TaskCompleted, b.Name, nil, j.Now())
	})
}

// stampLength is that of the time at the end of a backup's name.
const stampLength = len("-20060102-150405")

// finish ends the task after the first attempt to clean up, and forgets the restore once that has succeeded.
func (j *job) finish(ctx context.Context) error {
	left := errors.Join(volumeJob{j}.resumePods(ctx), vmJob{j}.releaseVM(ctx), j.cluster.Release(ctx, nil))
	if ctx.Err() != nil {
		return left
	}

	return errors.Join(left, j.w.Update(ctx, func(tx *store.Tx) error {
		if err := tasks.EndByID(tx, j.r.ID, j.r.Error, j.Now()); err != nil || left != nil {
			return err
		}

		if last, err := store.DataBackups.Get(tx, j.r.LastBackupID); err == nil && databackups.IsRunning(last) {
			if err := j.Remove(tx, last.ID, model.Errorf(model.CodeTaskCanceled, "its restore has ended")); err != nil {
				return err
			}
		}
		return store.IgnoreNotFound(store.DataRestores.Delete(tx, j.r.ID))
	}))
}
