package deployment

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/control/reconcile"
	"github.com/pleiad/pleiad/internal/control/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// TaskRetention is how long a finished task can be looked up.
	TaskRetention = 7 * 24 * time.Hour
	pruneInterval = time.Hour

	// rotateInterval is the time between checks for a new sealing key.
	rotateInterval = 10 * time.Second
	// resealBatch is how many values are resealed between pauses, which gives about 500 values a
	// second.
	resealBatch = 100
	// ResealPause is the pause between two batches.
	ResealPause = 200 * time.Millisecond
)

// job is periodic work that one replica does for the whole installation.
type job struct {
	name string
	do   func(ctx context.Context, w *reconcile.Writer) (again time.Duration, err error)
}

// Names of the housekeeping jobs.
const (
	PruneTasks = "tasks"
	Reseal     = "seal"
)

// Housekeeping returns the periodic jobs that prune old tasks and reseal the store.
func Housekeeping(base tasks.Base) []reconcile.Noun {
	return []reconcile.Noun{
		job{PruneTasks, func(ctx context.Context, w *reconcile.Writer) (time.Duration, error) {
			return pruneInterval, prune(ctx, base, w)
		}},
		job{Reseal, func(ctx context.Context, w *reconcile.Writer) (time.Duration, error) {
			more, err := w.Reseal(ctx, resealBatch)
			if more {
				return ResealPause, err
			}
			return rotateInterval, err
		}},
	}
}

// Name implements reconcile.Noun.
func (j job) Name() string { return j.name }

// Place implements reconcile.Noun: a job is in the shard of its name.
func (j job) Place(string) (string, bool) { return j.name, true }

// IDs implements reconcile.Noun.
func (j job) IDs() ([]string, error) { return []string{""}, nil }

// Watch implements reconcile.Noun. Jobs run only on a timer.
func (j job) Watch(*reconcile.Waker) {}

// Reconcile implements reconcile.Noun.
func (j job) Reconcile(ctx context.Context, w *reconcile.Writer, _ string) (time.Duration, error) {
	return j.do(ctx, w)
}

// prune deletes the tasks that finished long ago, so that the store does not grow forever.
func prune(ctx context.Context, base tasks.Base, w *reconcile.Writer) error {
	if paused, err := BackgroundPaused(base.Store); err != nil || paused {
		return err
	}
	all, _, err := store.Tasks.List(base.Store, store.Query{})
	if err != nil {
		return err
	}
	before := base.Now() - TaskRetention.Milliseconds()
	var old []*model.Task
	for _, t := range all {
		if t.State.Finished() && t.EndTime < before {
			old = append(old, t)
		}
	}
	return tasks.InBatches(old, func(batch []*model.Task) error {
		return w.Update(ctx, func(tx *store.Tx) error {
			for _, t := range batch {
				if err := store.IgnoreNotFound(store.Tasks.Delete(tx, t.ID)); err != nil {
					return err
				}
			}
			return nil
		})
	})
}
