package control_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// lastWorld has a Kubernetes cluster with a backup. Each further upload waits for proceed.
type lastWorld struct {
	*backupWorld
	cluster, first string
	uploading      chan string
	proceed        chan struct{}
}

func newLastWorld(t *testing.T) *lastWorld {
	w := &lastWorld{backupWorld: newBackupWorld(t, 64), uploading: make(chan string, 100), proceed: make(chan struct{})}
	var holds atomic.Bool
	w.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.Transfer != nil && step.Transfer.Upload && holds.Load() {
			w.uploading <- step.Transfer.BackupID
			select {
			case <-w.proceed:
			case <-ctx.Done():
			}
		}
		return w.do(ctx, node, step)
	}

	w.cluster = w.create(controltest.ClusterSpec("demo", 1))
	w.first = w.Done(w.backUp(w.cluster))
	holds.Store(true)
	return w
}

// ends are the operations that a last backup precedes.
var ends = map[string]func(*lastWorld) (*model.Task, error){
	model.PrecedesDeletion: func(w *lastWorld) (*model.Task, error) {
		return w.s.Clusters.Delete(w.T.Context(), w.cluster, model.ClusterDeleteOptions{})
	},
	model.PrecedesRestore: func(w *lastWorld) (*model.Task, error) { return w.restore(w.cluster, w.first) },
}

func (w *lastWorld) start(precedes string) *model.Task {
	w.T.Helper()
	task, err := ends[precedes](w)
	if err != nil {
		w.T.Fatal(err)
	}
	return task
}

// lastStep waits until a task has succeeded.
func (w *lastWorld) lastStep(task *model.Task) model.Step {
	w.T.Helper()
	w.Done(task, nil)
	steps := w.Finished(task, nil).Steps
	i := slices.IndexFunc(steps, func(s model.Step) bool { return s.Operation == model.StepLastBackup })
	if i < 0 {
		w.T.Fatalf("got the steps %+v, want a last backup", steps)
	}
	return steps[i]
}

func (w *lastWorld) checkSaved(task *model.Task, id string) {
	w.T.Helper()
	step := w.lastStep(task)
	b, err := store.ClusterBackups.Get(w.Store, id)
	if err != nil || b.State != model.StateReady || step.Options[model.OptionBackup] != b.Name {
		w.T.Errorf("got %+v, %v and the step %+v, want a complete backup that the step names", b, err, step)
	}
}

func TestLastBackupSurvivesTheServer(t *testing.T) {
	for precedes := range ends {
		t.Run(precedes, func(t *testing.T) {
			w := newLastWorld(t)
			task := w.start(precedes)
			id := <-w.uploading

			w.Kill()
			w.s = w.Start()
			close(w.proceed)
			w.checkSaved(task, id)
			w.Audit()
		})
	}
}

func TestRunningBackupIsTheLast(t *testing.T) {
	for precedes := range ends {
		t.Run(precedes, func(t *testing.T) {
			w := newLastWorld(t)
			backup, err := w.backUp(w.cluster)
			id := <-w.uploading
			task := w.start(precedes)

			close(w.proceed)
			w.Done(backup, err)
			w.checkSaved(task, id)
		})
	}
}

func TestDeletionWaitsForTheBackupOfARestore(t *testing.T) {
	w := newLastWorld(t)
	w.start(model.PrecedesRestore)
	id := <-w.uploading
	task := w.start(model.PrecedesDeletion)

	close(w.proceed)
	w.checkSaved(task, id)
}

func TestFailedLastBackupIsAWarning(t *testing.T) {
	for cause, fail := range map[string]func(w *lastWorld, id string){
		"uploaded nothing": func(w *lastWorld, _ string) {
			w.skipUpload.Store(true)
			close(w.proceed)
		},
		"was deleted":         func(w *lastWorld, id string) { w.Done(w.s.Backups.DeleteBackup(w.T.Context(), id)) },
		"did not end in time": func(w *lastWorld, _ string) { w.Clock.Advance(15 * time.Minute) },
	} {
		t.Run(cause, func(t *testing.T) {
			w := newLastWorld(t)
			task := w.start(model.PrecedesDeletion)
			fail(w, <-w.uploading)

			step := w.lastStep(task)
			if len(step.Warnings) != 1 || !strings.Contains(step.Warnings[0].Message, cause) || step.Options != nil {
				t.Errorf("got %+v, want a warning and no backup", step)
			}
			if n, err := store.ClusterBackups.Count(w.Store, store.Query{}); n != 1 {
				t.Errorf("got %d backups, %v, want only the first", n, err)
			}
		})
	}
}

func TestBackupBeforeARestoreOutlastsTheSchedule(t *testing.T) {
	w := newLogWorld(t)
	w.schedule(model.BackupSchedule{IntervalMinutes: 5, Keep: 1, RetentionMinutes: 5})
	first := w.scheduledAfter(6 * time.Minute)
	w.unpacked <- nil
	w.Done(w.restoreTo(first.ID, ""))
	both := slices.Sorted(slices.Values(w.completed()))
	undo := w.backup(both[len(both)-2]) // the restore has ended with another

	w.scheduledAfter(6 * time.Minute)
	w.scheduledAfter(6 * day)
	if w.backup(undo.ID).Precedes != model.PrecedesRestore {
		t.Errorf("got %+v, want the backup before the restore", undo)
	}

	w.scheduledAfter(2 * day)
	controltest.Await(w.World, store.ClusterBackups, "it to expire", func() bool { return !slices.Contains(w.completed(), undo.ID) })
}

func TestProtectedBackupDoesNotExpire(t *testing.T) {
	w := newLogWorld(t)
	w.schedule(model.BackupSchedule{IntervalMinutes: 5, Keep: 1, RetentionMinutes: 5})
	first := w.scheduledAfter(6 * time.Minute)
	w.Done(w.s.Protection.ProtectBackup(t.Context(), first.ID, model.ProtectionSpec{DeletionProtection: true}))

	w.scheduledAfter(6 * time.Minute)
	third, fourth := w.scheduledAfter(6*time.Minute), w.scheduledAfter(6*time.Minute)
	w.awaitBackups(first.ID, third.ID, fourth.ID)
}

func TestOlderServerRulesOutProtectionAndLastBackups(t *testing.T) {
	w := newLastWorld(t)
	mixed := func(context.Context) (bool, error) { return false, nil }
	w.s.Protection.Upgraded, w.s.Backups.Upgraded = mixed, mixed

	_, err := w.s.Protection.ForNew(t.Context(), w.Project, true)
	checkRefusal(t, err, "earlier release")

	task := w.Finished(w.start(model.PrecedesDeletion), nil)
	warnings := task.Steps[0].Warnings
	if task.State != model.TaskCompleted || len(warnings) != 1 || warnings[0].Code != model.CodeNoLastBackup {
		t.Errorf("got %s with %+v, want a deletion with a warning", task.State, warnings)
	}
}
