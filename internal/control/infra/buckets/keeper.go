package buckets

import (
	"context"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// The store has the keys of clusters' backups, so it is saved soon after each. These are the
// shortest times between two of its backups.
const (
	afterManual    = 10 * time.Second
	afterScheduled = 5 * time.Minute
	otherwise      = time.Hour

	retryAfter = time.Minute
)

// Keeper backs up the store to the current bucket, and forgets former ones when they are empty.
type Keeper struct {
	*Registry
	// HasLogs reports whether a bucket has change logs.
	HasLogs func(bucketID string) (bool, error)
	// HasRepositories reports whether it has data backups.
	HasRepositories func(bucketID string) (bool, error)
}

// Name implements reconcile.Noun.
func (Keeper) Name() string { return "bucket" }

// Place implements reconcile.Noun.
func (Keeper) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (k Keeper) IDs() ([]string, error) {
	return reconcile.IDs(k.Store, records, func(r *record) string { return r.ID })
}

// Watch implements reconcile.Noun.
func (Keeper) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, records, func(e store.Event[record]) {
		if e.New != nil && e.New.SaveError == "" {
			w.Wake(e.ID)
		}
	})
	reconcile.Follow(w, store.ClusterBackups, func(e store.Event[model.ClusterBackup]) {
		if e.Old != nil && e.New != nil && e.Old.State != e.New.State && e.New.BucketID != "" {
			w.Wake(e.New.BucketID)
		}
	})
	reconcile.Follow(w, store.DataBackups, func(e store.Event[model.DataBackup]) {
		if e.Old != nil && e.New != nil && e.Old.State != e.New.State && e.New.BucketID != "" {
			w.Wake(e.New.BucketID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (k Keeper) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	b, err := records.Get(k.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	all, _, err := store.ClusterBackups.List(k.Store, store.Query{})
	if err != nil {
		return 0, err
	}
	held := slices.DeleteFunc(slices.Clone(all), func(c *model.ClusterBackup) bool { return c.BucketID != id })
	switch {
	case b.Former && len(held) == 0:
		return retryAfter, k.forget(ctx, w, id)
	case b.Former:
		return otherwise, nil
	}
	data, _, err := store.DataBackups.List(k.Store, store.Query{})
	if err != nil {
		return 0, err
	}
	for _, d := range data {
		if d.BucketID == id {
			held = append(held, &model.ClusterBackup{State: d.State, Scheduled: d.Scheduled, ReceivedTime: d.CompletedTime})
		}
	}

	now := k.Clock()
	if wait := nextSave(b.SavedTime, held).Sub(now); wait > 0 {
		return wait, nil
	}
	failure := k.save(ctx, id, now)
	if failure != nil {
		k.Log.Warn("cannot back up the store", "error", failure)
	}
	return retryAfter, w.Update(ctx, func(tx *store.Tx) error { return noteSaved(tx, id, now, failure) })
}

// nextSave returns when the store is due, given the time of its last backup.
func nextSave(last int64, held []*model.ClusterBackup) time.Time {
	const slack = 5000 // milliseconds, for a commit that took long and for the clocks of other servers
	pause := otherwise
	for _, b := range held {
		switch {
		case b.State != model.StateReady || b.ReceivedTime < last-slack:
		case b.Scheduled:
			pause = min(pause, afterScheduled)
		default:
			pause = afterManual
		}
	}
	return time.UnixMilli(last).Add(pause)
}

func noteSaved(tx *store.Tx, id string, started time.Time, failure error) error {
	b, err := records.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if failure == nil {
		b.SavedTime, b.SaveError = started.UnixMilli(), ""
	} else {
		b.SaveError = blob.Explain(failure).Error()
	}
	return records.Put(tx, b)
}

// forget deletes the keys of a former bucket without backups, unless other work still needs them.
func (k Keeper) forget(ctx context.Context, w *reconcile.Writer, id string) error {
	for _, has := range []func(string) (bool, error){k.HasLogs, k.HasRepositories} {
		if used, err := has(id); err != nil || used {
			return err
		}
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		if n, err := discarded.Count(tx, store.Query{Index: "bucketId", Value: id}); err != nil || n > 0 {
			return err
		}
		if b, err := records.Get(tx, id); err != nil || !b.Former {
			return store.IgnoreNotFound(err)
		}
		return records.Delete(tx, id)
	})
}
