package changelogs

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

const (
	// bucketSkew is the largest difference of clocks at which S3 accepts a request.
	bucketSkew   = 15 * time.Minute
	filesTimeout = 10 * time.Minute
)

// Reconciler shortens logs as they age, and tells users how far they reach. Its ids are those of
// clusters, including deleted ones.
type Reconciler struct{ *Core }

// Name implements reconcile.Noun.
func (Reconciler) Name() string { return "change log" }

// Place implements reconcile.Noun.
func (Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r Reconciler) IDs() ([]string, error) {
	logged, err1 := reconcile.IDs(r.Store, Logs, func(l *Log) string { return l.ClusterID })
	saved, err2 := reconcile.IDs(r.Store, store.ClusterBackups, func(b *model.ClusterBackup) string { return b.ClusterID })
	return append(logged, saved...), errors.Join(err1, err2)
}

// Watch implements reconcile.Noun.
func (Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, Logs, func(e store.Event[Log]) { w.Wake(cmp.Or(e.New, e.Old).ClusterID) })
	reconcile.Follow(w, store.ClusterBackups, func(e store.Event[model.ClusterBackup]) { w.Wake(cmp.Or(e.New, e.Old).ClusterID) })
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.Old != nil && (e.New == nil || e.Old.BackupSchedule != e.New.BackupSchedule) {
			w.Wake(e.ID)
		}
	})
}

// Reconcile implements reconcile.Noun. Each change of a log wakes it again.
func (r Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	spans, backups, err := r.load(store.Query{Index: "clusterId", Value: id})
	if err != nil {
		return 0, err
	}
	cl, err := store.Clusters.Get(r.Store, id)
	if store.IgnoreNotFound(err) != nil {
		return 0, err
	}
	errs := []error{publish(ctx, w, spans, backups)}
	if cl != nil {
		errs = append(errs, setCondition(ctx, w, cl, conditionOf(cl, spans, backups, r.Now())))
	}
	if len(spans) == 0 {
		return 0, errors.Join(errs...)
	}
	for _, s := range spans {
		errs = append(errs, r.maintain(ctx, w, cl, s))
	}
	return time.Minute, errors.Join(errs...)
}

// maintain looks after one log. cl is nil if the cluster was deleted.
func (r Reconciler) maintain(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, s span) error {
	// Even without a schedule, the last backup before a restore opens a log.
	if unwanted := cl == nil || cl.BackupSchedule.Disabled && cl.Restore == nil; unwanted && !s.Closed {
		return change(ctx, w, s.ID, func(l *Log) { l.Closed = true })
	}
	if err := r.shorten(ctx, w, s.retained(cl, r.Now())); err != nil && !errors.Is(err, model.ErrorOf(model.CodeQuotaError)) {
		return err
	}
	if s.BucketID == "" || s.Pruned == s.From {
		return nil
	}
	bucket, err := r.Buckets.Open(s.BucketID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, filesTimeout)
	defer cancel()
	if err := blob.DeleteWhere(ctx, bucket, s.folder(), s.outdated(bucketSkew)); err != nil {
		return err
	}
	return change(ctx, w, s.ID, func(l *Log) { l.Pruned = s.From })
}

// outdated matches the files from before the log's start, by a clock that may differ from ours.
func (l *Log) outdated(skew time.Duration) func(blob.Entry) bool {
	return func(e blob.Entry) bool { return e.Stored.Add(skew).UnixMilli() < l.From }
}

// publish updates RecoverableUntil.
func publish(ctx context.Context, w *reconcile.Writer, spans []span, backups []*model.ClusterBackup) error {
	times := map[string]int64{}
	for _, s := range spans {
		maps.Copy(times, s.recoverable())
	}
	for _, b := range backups {
		if b.RecoverableUntil == times[b.ID] {
			continue
		}
		err := w.Update(ctx, func(tx *store.Tx) error {
			b, err := store.ClusterBackups.Get(tx, b.ID)
			if err != nil {
				return store.IgnoreNotFound(err)
			}
			b.RecoverableUntil = times[b.ID]
			return store.ClusterBackups.Put(tx, b)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
