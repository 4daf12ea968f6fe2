package deployment

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/base/metering"
	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// TaskRetention is how long a finished task can be looked up.
	TaskRetention = 7 * 24 * time.Hour
	// maxTasks limits the finished tasks of one user, since every replica holds them in memory.
	maxTasks = 10_000
	// tokenRetention is how long an expired or revoked token is still listed.
	tokenRetention = 24 * time.Hour
	pruneInterval  = time.Hour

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

// Housekeeping returns the periodic jobs that prune old records and reseal the store.
func Housekeeping(base tasks.Base, auditLimits audit.Limits) []reconcile.Noun {
	return []reconcile.Noun{
		job{PruneTasks, func(ctx context.Context, w *reconcile.Writer) (time.Duration, error) {
			return pruneInterval, prune(ctx, base, w, auditLimits)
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

// prune deletes old tasks, tokens, receipts, hours and audit entries, so that the store does not grow forever.
func prune(ctx context.Context, base tasks.Base, w *reconcile.Writer, auditLimits audit.Limits) error {
	if paused, err := BackgroundPaused(base.Store); err != nil || paused {
		return err
	}
	now := base.Now()
	return errors.Join(
		metering.Tidy(ctx, base, w),
		deleteSelected(ctx, base, w, store.Tasks, func(all []*model.Task) []string {
			return ObsoleteTasks(all, now, maxTasks)
		}),
		deleteSelected(ctx, base, w, store.Tokens, func(all []*model.TokenRecord) (ids []string) {
			for _, t := range all {
				if obsoleteToken(t, now-tokenRetention.Milliseconds()) {
					ids = append(ids, t.ID)
				}
			}
			return ids
		}),
		deleteSelected(ctx, base, w, preconditions.Receipts, func(all []*preconditions.Receipt) []string {
			return preconditions.Expired(all, now)
		}),
		deleteSelected(ctx, base, w, store.AuditEntries, func(all []*model.AuditEntry) []string {
			return auditLimits.Exceeding(base, all)
		}))
}

// ObsoleteTasks returns the ids of the finished tasks that are too old, or beyond the limit of
// the user who asked for them. all must be in order of time.
func ObsoleteTasks(all []*model.Task, now int64, limit int) (ids []string) {
	counts := map[string]int{}
	for _, t := range slices.Backward(all) {
		party, retention := policy.Party(t.RequestedBy), TaskRetention
		if counts[party]++; party != "" && counts[party] > limit {
			retention = pruneInterval // the user may still be waiting for the result
		}
		if t.State.Finished() && t.EndTime < now-retention.Milliseconds() {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// obsoleteToken reports whether a token ended before a time and its record has no other use.
func obsoleteToken(t *model.TokenRecord, before int64) bool {
	switch {
	case t.RevokedTime == 0:
		return t.ExpiresTime < before
	case t.Subject == model.FirstAdministrator && t.ParentID == "":
		return false // without the record, a server would write a new admin.token
	case len(t.Hash) == 0:
		return t.ExpiresTime < before // a token of an earlier version is valid without a record
	}
	return t.RevokedTime < before
}

func deleteSelected[T any](ctx context.Context, base tasks.Base, w *reconcile.Writer, c *store.Collection[T], selected func([]*T) []string) error {
	all, _, err := c.List(base.Store, store.Query{})
	if err != nil {
		return err
	}
	return tasks.InBatches(selected(all), func(ids []string) error {
		return w.Update(ctx, func(tx *store.Tx) error {
			for _, id := range ids {
				if err := store.IgnoreNotFound(c.Delete(tx, id)); err != nil {
					return err
				}
			}
			return nil
		})
	})
}
