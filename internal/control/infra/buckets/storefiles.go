package buckets

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const (
	storeFolder = "store"
	// nameLayout makes the names of the store's backups sort by time.
	nameLayout = "2006-01-02T150405.000Z"

	saveTimeout = 30 * time.Minute
	// A bucket keeps the newest backups of the store, and the last one of each of the latest days.
	keptNewest = 12
	keptDays   = 14
)

// save writes a backup of the store to a bucket, and deletes old ones.
func (r *Registry) save(ctx context.Context, bucketID string, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	bucket, err := r.Open(bucketID)
	if err != nil {
		return err
	}
	snapshot, err := r.Snapshot(ctx)
	if err != nil {
		return err
	}
	content, w := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() {
		head := backup.Header{Installation: r.Installation, Version: r.Version, Time: now.UTC().Truncate(time.Second)}
		w.CloseWithError(backup.WriteSnapshot(w, snapshot, head))
	})
	err = bucket.Put(ctx, storeFolder+"/"+now.UTC().Format(nameLayout), content)
	content.CloseWithError(err)
	writer.Wait()
	if err != nil {
		return err
	}
	names, err := savedNames(ctx, bucket)
	for _, name := range outdated(names) {
		err = errors.Join(err, bucket.Delete(ctx, storeFolder+"/"+name))
	}
	return err
}

// savedNames returns the names of the store's backups, newest first.
func savedNames(ctx context.Context, bucket *blob.Bucket) (names []string, err error) {
	all, err := bucket.List(ctx, storeFolder)
	for _, e := range slices.Backward(all) {
		if _, err := time.Parse(nameLayout, e.Name); err == nil {
			names = append(names, e.Name)
		}
	}
	return names, err
}

// outdated returns those of savedNames that a bucket does not keep.
func outdated(names []string) (old []string) {
	days := map[string]bool{}
	for i, name := range names {
		if day := name[:len(time.DateOnly)]; !days[day] && len(days) < keptDays {
			days[day] = true
		} else if i >= keptNewest {
			old = append(old, name)
		}
	}
	return old
}

// OpenStoreBackup opens the last backup of the store that a bucket got up to a time, or the newest
// if that is zero. It needs no store.
func OpenStoreBackup(ctx context.Context, spec model.BackupStorageSpec, until time.Time) (io.ReadSeekCloser, error) {
	spec, err := spec.Checked()
	if err != nil {
		return nil, err
	}
	bucket, err := blob.NewBucket(spec)
	if err != nil {
		return nil, blob.Explain(err)
	}
	names, err := savedNames(ctx, bucket)
	if err != nil {
		return nil, blob.Explain(err)
	}
	if len(names) == 0 {
		return nil, model.Errorf(model.CodeBackupNotFound, "%s has no backup of a store", spec.URL).
			WithAction("pass the URL of the folder that has the file %s", markerFile)
	}
	for _, name := range names {
		// Users see these times without their milliseconds.
		if saved, _ := time.Parse(nameLayout, name); until.IsZero() || !saved.Truncate(time.Second).After(until) {
			return bucket.Open(ctx, storeFolder+"/"+name)
		}
	}
	oldest, _ := time.Parse(nameLayout, names[len(names)-1])
	return nil, model.Errorf(model.CodeBackupNotFound, "the oldest backup of the store is from %s", oldest.Format(time.RFC3339)).WithAction("choose a later time")
}
