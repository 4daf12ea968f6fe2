package repositories

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/restic"
)

const (
	// tidyEvery is how often a repository is checked, and loses the data of expired backups.
	tidyEvery   = 24 * time.Hour
	tidyTimeout = 12 * time.Hour
	// busyInterval is how often the tidier looks whether a repository is free.
	busyInterval = 2 * time.Second
	// retryAfter follows a failure of the storage.
	retryAfter = 10 * time.Minute
)

// Tidier deletes the data of deleted backups, checks repositories, and deletes those without backups.
type Tidier struct {
	*Registry
	// Slots limits how many copies of restic run on this server.
	Slots *semaphore.Weighted
}

// Name implements reconcile.Noun.
func (Tidier) Name() string { return "repository" }

// Place implements reconcile.Noun.
func (t Tidier) Place(id string) (string, bool) {
	r, err := Records.Get(t.Store, id)
	if err != nil {
		return "", false
	}
	return r.OwnerID, true
}

// IDs implements reconcile.Noun.
func (t Tidier) IDs() ([]string, error) {
	return reconcile.IDs(t.Store, Records, func(r *Repository) string { return r.ID })
}

// Watch implements reconcile.Noun.
func (Tidier) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, Records, func(e store.Event[Repository]) { w.Wake(e.ID) })
}

// Reconcile implements reconcile.Noun.
func (t Tidier) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	r, err := Records.Get(t.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	if wait := time.UnixMilli(r.TidyTime).Sub(t.Clock()); wait > 0 {
		return min(wait, time.Hour), nil
	}

	users := t.usersOf(id)
	if !t.Slots.TryAcquire(1) {
		return busyInterval, nil
	}
	defer t.Slots.Release(1)
	if !users.TryAcquire(exclusive) {
		return busyInterval, nil
	}
	defer users.Release(exclusive)

	ctx, cancel := context.WithTimeout(ctx, tidyTimeout)
	defer cancel()

	found, err := t.tidy(ctx, w, r)
	if err != nil && ctx.Err() == nil {
		t.Log.Warn("cannot tidy a repository of backups", "repository", id, "error", err)
		return 0, w.Update(ctx, func(tx *store.Tx) error {
			return change(tx, id, func(r *Repository) { r.TidyTime = t.Now() + retryAfter.Milliseconds() })
		})
	}
	if err != nil {
		return 0, err
	}
	return 0, t.conclude(ctx, w, r, found)
}

// findings are what is left in a repository.
type findings struct {
	snapshots int
	size      int64
}

func (t Tidier) tidy(ctx context.Context, w *reconcile.Writer, r *Repository) (found findings, _ error) {
	if !r.Ready || r.Damaged { // it is deleted whole, after its last backup
		return findings{size: r.Size}, nil
	}

	err := t.session(ctx, w, r, restic.Own, func(s *restic.Session) (err error) {
		if found.snapshots, err = prune(ctx, s, r.Forgotten); err != nil {
			return err
		}

		isUnfinished := func(e blob.Entry) bool { return strings.HasPrefix(path.Base(e.Name), ".") }
		return blob.DeleteBelow(ctx, s.Files, s.Folder, func(e blob.Entry) bool {
			found.size += e.Size
			return isUnfinished(e)
		})
	})
	return found, err
}

// prune returns how many snapshots are left. It checks first, because restic could delete the better copy of damaged data.
func prune(ctx context.Context, s *restic.Session, forgotten []string) (left int, _ error) {
	all, err := s.Snapshots(ctx)
	if err != nil {
		return 0, err
	}

	var surplus []string
	for _, snapshot := range all {
		if slices.ContainsFunc(snapshot.Tags, func(tag string) bool { return slices.Contains(forgotten, tag) }) {
			surplus = append(surplus, snapshot.ID)
		}
	}

	if err := s.Check(ctx); err != nil {
		return 0, err
	}
	return len(all) - len(surplus), s.Prune(ctx, surplus)
}

// conclude deletes a repository that has nothing left. Its record goes last, unless a bucket's sweeper takes over.
func (t Tidier) conclude(ctx context.Context, w *reconcile.Writer, was *Repository, found findings) error {
	var isUnused bool
	err := w.Update(ctx, func(tx *store.Tx) error {
		backups, err := store.DataBackups.Count(tx, store.Query{Index: "repositoryId", Value: was.ID})
		if err != nil {
			return err
		}

		return change(tx, was.ID, func(r *Repository) {
			r.Forgotten = slices.Clone(r.Forgotten[len(was.Forgotten):])
			r.Size, isUnused = found.size, backups == 0 && found.snapshots == 0
			if r.Damaged = r.Damaged || isUnused; !isUnused && len(r.Forgotten) == 0 { // no new backup may use what is being deleted
				r.TidyTime = t.Now() + tidyEvery.Milliseconds()
			}
		})
	})
	if err != nil || !isUnused {
		return err
	}

	if was.BucketID == "" {
		if err := os.RemoveAll(t.Dir.Path(was.folder())); err != nil {
			return err
		}
	}

	defer t.forget(was.ID)
	return w.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		if err := buckets.Discard(tx, was.BucketID, was.folder()); err != nil {
			return err
		}
		return store.IgnoreNotFound(Records.Delete(tx, was.ID))
	})
}

func (g *Registry) forget(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.users, id)
}
