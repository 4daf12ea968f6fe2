package control_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// testedWorld has a cluster with a backup, whose kind can test restores. The tests act for its script.
type testedWorld struct {
	*logWorld
	first string
	// testing gets the id of a node that runs the script, and tested takes the script's result.
	testing chan string
	tested  chan error
	hasRoom atomic.Bool
	tidied  atomic.Int32
}

func newTestedWorld(t *testing.T) *testedWorld {
	t.Helper()
	w := &testedWorld{logWorld: &logWorld{kindWorld: newKindWorld(t)}, testing: make(chan string, 100), tested: make(chan error, 100)}
	w.hasRoom.Store(true)
	w.Nodes.Do = w.runStep
	w.Nodes.Output = func(_ bootstrap.Bootstrap, step plan.Step) string {
		if step.ID == "test-restore" && !w.hasRoom.Load() {
			return "the data disk has no room\n"
		}
		return ""
	}

	w.Done(w.upload("CACHE", "v1.0.0", cache+"backups: {format: rdb, changeLog: true, incremental: true}",
		"ready:", "backup: save, unpack: read, restore: load, testRestore: try $PLEIAD_MARK, ready:"))
	w.cluster = w.create(model.ClusterCreateSpec{Name: "db", Type: "CACHE"})
	w.node = controltest.ListNodes(w.World, w.cluster)[0].ID
	w.first = w.Done(w.backUp(w.cluster))
	return w
}

func (w *testedWorld) runStep(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
	if step.ID == "after-test" {
		w.tidied.Add(1)
	}
	if step.ID != "test-restore" {
		return w.do(ctx, node, step)
	}

	w.testing <- node.NodeID
	select {
	case err := <-w.tested:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w *testedWorld) test() *model.Task {
	w.T.Helper()
	task, err := w.s.RestoreTests.TestRestore(w.T.Context(), w.cluster)
	w.check(err)
	return task
}

func (w *testedWorld) awaitResult(status, text string) model.Condition {
	w.T.Helper()
	var c model.Condition
	controltest.Await(w.World, store.Clusters, "RestoreTested to be "+status+": "+text, func() bool {
		c = model.ConditionOf(controltest.GetCluster(w.World, w.cluster).Conditions, model.ConditionRestoreTested)
		return c.Status == status && strings.Contains(c.Message, text)
	})
	return c
}

func (w *testedWorld) awaitFailure(task *model.Task, want string) {
	w.T.Helper()
	controltest.Await(w.World, store.Tasks, "the task to fail with "+want, func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && now.State == model.TaskError && strings.Contains(controltest.Describe(now), want)
	})
}

func TestRestoresAreTestedOnASchedule(t *testing.T) {
	w := newTestedWorld(t)
	w.skip(61 * time.Minute)
	<-w.testing
	w.tested <- nil
	w.awaitResult("True", "was restored in")

	passed := controltest.GetCluster(w.World, w.cluster).RestoreTests
	if passed.PassedTime == 0 || passed.PassedSeconds == 0 || passed.PassedBackup == "" {
		t.Errorf("got %+v, want the time, the duration and the backup", passed)
	}

	base := w.increment()
	w.skip(7 * 24 * time.Hour)
	for range 3 {
		w.tested <- errors.New("the file is damaged")
	}
	w.awaitResult("False", "cannot be restored: the file is damaged")
	if got := controltest.GetCluster(w.World, w.cluster).RestoreTests.PassedTime; got != passed.PassedTime || base.BaseID == "" {
		t.Errorf("got the last pass at %d, want %d", got, passed.PassedTime)
	}

	w.Done(w.s.Backups.SetBackupSchedule(t.Context(), w.cluster, model.BackupSchedule{SkipTests: true}))
	w.awaitResult("", "")
}

func TestBackupAfterAFailedTestIsFull(t *testing.T) {
	w := newTestedWorld(t)
	for range 3 {
		w.tested <- errors.New("the file is damaged")
	}
	w.awaitFailure(w.test(), "the file is damaged")

	w.now()
	if full, next := w.increment(), w.increment(); full.BaseID != "" || next.BaseID != full.ID {
		t.Errorf("got the bases %q and %q, want a full backup and its increment", full.BaseID, next.BaseID)
	}
}

func TestRestoreTestWithoutRoomIsANote(t *testing.T) {
	w := newTestedWorld(t)
	w.hasRoom.Store(false)
	w.tested <- nil
	w.awaitFailure(w.test(), "not tested: the data disk has no room")

	if c := w.awaitResult("Unknown", "no room"); health.Rate(c) != health.Note {
		t.Errorf("got the severity %s, want a note", health.Rate(c))
	}
}

func TestOnlyTheTestingNodeReadsTheBackup(t *testing.T) {
	w, ctx := newTestedWorld(t), t.Context()
	other := controltest.ListNodes(w.World, w.create(model.ClusterCreateSpec{Name: "other", Type: "CACHE"}))[0].ID
	increment := w.increment()
	w.check(w.put("one", "first"))
	w.refused(w.s.Backups.DownloadBackup(ctx, w.node, increment.ID, io.Discard), model.CodeAccessForbidden)

	task := w.test()
	<-w.testing
	w.check(w.s.Backups.DownloadBackup(ctx, w.node, increment.ID, io.Discard))
	w.check(w.s.Backups.DownloadBackup(ctx, w.node, w.first, io.Discard))
	w.check(w.s.ChangeLogs.GetChanges(ctx, w.node, "one", io.Discard))
	w.refused(w.s.Backups.DownloadBackup(ctx, other, increment.ID, io.Discard), model.CodeAccessForbidden)
	w.refused(w.s.ChangeLogs.GetChanges(ctx, other, "one", io.Discard), model.CodeAccessForbidden)

	w.tested <- nil
	w.Done(task, nil)
	w.refused(w.s.ChangeLogs.GetChanges(ctx, w.node, "one", io.Discard), model.CodeAccessForbidden)
}

func TestRestoreTestGivesWay(t *testing.T) {
	for want, disturb := range map[string]func(*testedWorld, *model.Task){
		"has other work":     func(w *testedWorld, _ *model.Task) { w.Done(w.restoreTo(w.first, "")) },
		"backup was deleted": func(w *testedWorld, _ *model.Task) { w.Done(w.s.Backups.DeleteBackup(w.T.Context(), w.first)) },
		"canceled":           func(w *testedWorld, t *model.Task) { w.Done(w.s.CancelTask(w.T.Context(), t.ID)) },
	} {
		t.Run(want, func(t *testing.T) {
			w := newTestedWorld(t)
			task := w.test()
			<-w.testing
			_, err := w.s.RestoreTests.TestRestore(t.Context(), w.cluster)
			checkRefusal(t, err, "busy with its restore test")

			disturb(w, task)
			w.awaitFailure(task, want)
			w.awaitResult("", "")
			controltest.Await(w.World, nodes.Reports, "the node to delete the files", func() bool { return w.tidied.Load() > 0 })
		})
	}
}
