package buckets

import (
	"context"
	"path"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/store"
)

const sweepTimeout = 10 * time.Minute

// folder is a folder in a bucket that must be deleted. Its name is the id of its former owner.
type folder struct {
	BucketID string `json:"bucketId"`
	Path     string `json:"path"`
}

// Key returns the id of the record.
func (f *folder) Key() string { return path.Base(f.Path) }

var discarded = store.NewCollection("discarded-folders", store.Schema[folder]{
	ID:    (*folder).Key,
	Index: map[string]func(*folder) []string{"bucketId": func(f *folder) []string { return []string{f.BucketID} }},
})

// Discard deletes a folder from a bucket after the transaction. It does nothing if bucketID is "".
func Discard(tx *store.Tx, bucketID, path string) error {
	if bucketID == "" {
		return nil
	}
	return discarded.Put(tx, &folder{bucketID, path})
}

// Sweeper deletes discarded folders.
type Sweeper struct{ *Registry }

// Name implements reconcile.Noun.
func (Sweeper) Name() string { return "discarded folder" }

// Place implements reconcile.Noun.
func (Sweeper) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (s Sweeper) IDs() ([]string, error) { return reconcile.IDs(s.Store, discarded, (*folder).Key) }

// Watch implements reconcile.Noun.
func (Sweeper) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, discarded, func(e store.Event[folder]) { w.Wake(e.ID) })
}

// Reconcile implements reconcile.Noun.
func (s Sweeper) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	f, err := discarded.Get(s.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	if err := s.sweep(ctx, f); err != nil {
		if current, unknown := s.CurrentID(); unknown != nil || current == f.BucketID {
			return 0, err
		}
		// A former bucket may be gone for good.
		s.Log.Warn("leaving a folder in a former bucket", "folder", f.Path, "error", err)
	}
	return 0, w.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		return store.IgnoreNotFound(discarded.Delete(tx, id))
	})
}

func (s Sweeper) sweep(ctx context.Context, f *folder) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	bucket, err := s.Open(f.BucketID)
	if err != nil {
		return err
	}
	return bucket.DeleteFolder(ctx, f.Path)
}
