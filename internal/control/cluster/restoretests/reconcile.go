package restoretests

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Reconciler follows the schedules, and ends tests. Its ids are those of clusters.
type Reconciler struct{ Core }

// Name implements reconcile.Noun.
func (Reconciler) Name() string { return "restore test" }

// Place implements reconcile.Noun.
func (Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun. It also looks at tasks, because the cluster of one may be gone.
func (r Reconciler) IDs() ([]string, error) {
	ids, err := reconcile.IDs(r.Store, store.Clusters, func(cl *model.Cluster) string { return cl.ID })
	if err != nil {
		return nil, err
	}

	for _, state := range []model.TaskState{model.TaskQueued, model.TaskStarted} {
		open, _, err := store.Tasks.List(r.Store, store.Query{Index: "state", Value: string(state)})
		if err != nil {
			return nil, err
		}
		for _, t := range open {
			if t.Operation == model.OpTestRestore {
				ids = append(ids, t.Entity.ID)
			}
		}
	}
	return ids, nil
}

// Watch implements reconcile.Noun.
func (Reconciler) Watch(w *reconcile.Waker) {
	isTested := func(cl *model.Cluster) bool {
		return cl != nil && (cl.RestoreTest != nil || cl.RestoreTestInterval() > 0)
	}
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if isTested(e.New) || isTested(e.Old) {
			w.Wake(e.ID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (r Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(r.Store, id)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return 0, w.Update(ctx, func(tx *store.Tx) error {
			return r.EndOpen(tx, id, model.OpTestRestore, interruption("the cluster was deleted"))
		})
	case err != nil:
		return 0, err
	case cl.RestoreTest != nil:
		age := r.Clock().Sub(time.UnixMilli(cl.RestoreTests.StartedTime))
		return min(max(age/10, time.Second), 15*time.Second), r.supervise(ctx, w, cl)
	case cl.RestoreTestInterval() == 0 || cl.Warm:
		return 0, nil
	}

	rested := time.UnixMilli(cl.RestoreTests.StartedTime).Add(restartAfter)
	if wait := max(dueTime(cl).Sub(r.Clock()), rested.Sub(r.Clock())); wait > 0 {
		return min(wait, time.Hour), nil
	}
	return time.Minute, r.start(ctx, w, cl)
}

// start begins a test that is due, or reports why it has been impossible for long.
func (r Reconciler) start(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	test, err := r.plan(cl)
	if err == nil && cl.EndsRestoreTest() {
		err = model.Errorf(model.CodeStateError, "the cluster is busy, or waits to be resumed")
	}

	obstacle, isRefused := errors.AsType[*model.Error](err)
	switch isOverdue := r.Clock().Sub(dueTime(cl)) >= retryAfter; {
	case err == nil:
		return r.change(ctx, w, cl, func(_ *store.Tx, now *model.Cluster) error {
			r.begin(now, test)
			return nil
		})
	case isRefused && isOverdue:
		return r.end(ctx, w, cl, "", kind.TestResult{State: kind.TestImpossible, Message: obstacle.Message})
	case isRefused:
		return nil
	}
	return err
}

func (r Reconciler) supervise(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	backup, result, err := r.resultOf(cl)
	if err != nil {
		return err
	}
	if result.State != kind.TestRunning {
		return r.end(ctx, w, cl, backup, result)
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		t, err := store.Tasks.Get(tx, cl.RestoreTest.TaskID)
		if err != nil || t.State.Finished() || !tasks.SetStep(t, model.OpTestRestore, model.TaskStarted, result.Message, nil, r.Now()) {
			return store.IgnoreNotFound(err)
		}
		return store.Tasks.Put(tx, t)
	})
}

// resultOf does not blame a backup for files that were deleted during its test.
func (r Reconciler) resultOf(cl *model.Cluster) (backup string, _ kind.TestResult, _ error) {
	interrupted := func(why string) (string, kind.TestResult, error) {
		return "", kind.TestResult{State: kind.TestInterrupted, Message: why}, nil
	}
	if cl.EndsRestoreTest() {
		return interrupted("the cluster has other work")
	}

	b, err := store.ClusterBackups.Get(r.Store, cl.RestoreTest.BackupID)
	if errors.Is(err, store.ErrNotFound) {
		return interrupted("its backup was deleted")
	} else if err != nil {
		return "", kind.TestResult{}, err
	}

	hasLog, err := changelogs.IsCurrent(r.Store, b)
	if err != nil {
		return "", kind.TestResult{}, err
	}
	if cl.RestoreTest.Replays && !hasLog {
		return interrupted("the change log no longer continues its backup")
	}

	tester, v, err := r.testerOf(cl)
	if cause, isRefused := errors.AsType[*model.Error](err); isRefused {
		return interrupted(cause.Message)
	} else if err != nil {
		return "", kind.TestResult{}, err
	}
	return b.Name, tester.RestoreTestResult(v), nil
}

func (r Reconciler) end(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, backup string, result kind.TestResult) error {
	return r.change(ctx, w, cl, func(tx *store.Tx, now *model.Cluster) error {
		before := now.Conditions
		cause := conclude(now, backup, result, r.Now())
		now.RestoreTest = nil

		if err := history.NoteConditions(tx, now, before); err != nil {
			return err
		}
		return r.EndOpen(tx, now.ID, model.OpTestRestore, cause)
	})
}

// change updates a cluster, unless a test has begun or ended since it was read.
func (r Reconciler) change(
	ctx context.Context, w *reconcile.Writer, cl *model.Cluster, update func(*store.Tx, *model.Cluster) error,
) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Clusters.Get(tx, cl.ID)
		if err != nil || now.RestoreTests != cl.RestoreTests || (now.RestoreTest == nil) != (cl.RestoreTest == nil) {
			return store.IgnoreNotFound(err)
		}

		if err := update(tx, now); err != nil {
			return err
		}
		return store.Clusters.Put(tx, now)
	})
}
