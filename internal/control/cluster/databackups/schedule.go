package databackups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// retryAfter is the longest time from a failure to the next scheduled backup.
	retryAfter = 30 * time.Minute
	// undoTime is how long the backup before a restore stays.
	undoTime = 7 * 24 * time.Hour
)

// source is a VM, a disk or a cluster, as far as its backups depend on it.
type source struct {
	schedule model.DataSchedule
	last     model.BackupOutcome
	// next returns a new backup. It is nil while none can be taken.
	next func() *model.DataBackup
}

// sourceOf returns nil if the object is gone.
func (c *Core) sourceOf(id string) *source {
	if v, err := store.VMs.Get(c.Store, id); err == nil {
		s := &source{schedule: v.BackupSchedule, last: v.LastBackup}
		if isSettled := v.State != model.VMCreating && v.State != model.VMError; isSettled && !v.Deleting {
			s.next = func() *model.DataBackup { return c.New(v.ProjectID, v.Meta, v.Name) }
		}
		return s
	}

	if d, err := store.Disks.Get(c.Store, id); err == nil {
		s := &source{schedule: d.BackupSchedule, last: d.LastBackup}
		if isSettled := d.State == model.DiskAttached || d.State == model.DiskDetached; isSettled && !d.Deleting && d.ClusterID == "" {
			s.next = func() *model.DataBackup { return c.NewOfDisk(d) }
		}
		return s
	}

	if _, err := store.Clusters.Get(c.Store, id); err == nil {
		return &source{}
	}
	return nil
}

// due returns when the next scheduled backup begins.
func (s *source) due() time.Time {
	wait := time.Duration(s.schedule.IntervalMinutes) * time.Minute
	if s.last.Error != nil {
		wait = min(wait, retryAfter)
	}
	return time.UnixMilli(s.last.Time).Add(wait)
}

// Surplus returns the backups of a VM or a disk that a schedule does not keep. all has the newest first.
func Surplus(all []*model.DataBackup, schedule model.DataSchedule) []*model.DataBackup {
	counted := slices.DeleteFunc(slices.Clone(all), func(b *model.DataBackup) bool {
		return !b.Scheduled || b.WithCluster || b.Precedes != "" || IsRunning(b)
	})
	if !schedule.IsOn() || len(counted) <= schedule.Kept() {
		return nil
	}
	return counted[schedule.Kept():]
}

// expire deletes the scheduled backups whose time is over.
func (r *Reconciler) expire(ctx context.Context, w *reconcile.Writer, ownerID string, all []*model.DataBackup) (err error) {
	var expired []*model.DataBackup
	if owner := r.sourceOf(ownerID); owner != nil {
		expired = Surplus(all, owner.schedule)
	}

	for _, b := range all {
		age := func(since int64) time.Duration { return r.Clock().Sub(time.UnixMilli(since)) }
		switch isGone := r.sourceOf(b.SourceID) == nil; {
		case b.WithCluster || IsRunning(b):
		case isGone && b.SourceDeletedTime == 0:
			err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return r.noteDeletion(tx, b.ID) }))
		case isGone && b.Scheduled && age(b.SourceDeletedTime) >= model.KeptAfterDeletion:
			expired = append(expired, b)
		case !isGone && b.Precedes != "" && age(b.CreatedTime) >= undoTime:
			expired = append(expired, b)
		}
	}

	for _, b := range expired {
		failure := w.Update(ctx, func(tx *store.Tx) error { return r.Remove(tx, b.ID, nil) })
		if _, isNeeded := errors.AsType[*model.Error](failure); !isNeeded {
			err = errors.Join(err, failure)
		}
	}
	return err
}

func (r *Reconciler) noteDeletion(tx *store.Tx, id string) error {
	b, err := store.DataBackups.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	b.SourceDeletedTime = r.Now()
	return store.DataBackups.Put(tx, b)
}

// schedule starts a backup if one is due, and returns when to look again.
func (r *Reconciler) schedule(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	s := r.sourceOf(id)
	switch {
	case s == nil || !s.schedule.IsOn():
		return time.Hour, nil
	case s.next == nil:
		return time.Minute, nil
	case s.due().After(r.Clock()):
		return min(s.due().Sub(r.Clock()), time.Hour), nil
	}

	b := s.next()
	b.Scheduled = true
	return 0, w.Update(ctx, func(tx *store.Tx) error { return Begin(tx, b) })
}
