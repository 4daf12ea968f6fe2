package databackups

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// parallel is how many scheduled backups a server takes at once, and how many others.
	parallel = 4
	// slotInterval is how often a backup looks whether its turn has come.
	slotInterval = time.Second
	// maxAttempts is how often a backup may start, so that one which brings a server down does not do so forever.
	maxAttempts   = 5
	backupTimeout = 48 * time.Hour
	// cleanUpLimit is how long a clean-up that fails is tried again, before only the scratch disks are.
	cleanUpLimit = time.Hour
)

// work says what to undo if a backup is interrupted. It outlasts the deletion of the backup.
type work struct {
	BackupID  string `json:"id"`
	OwnerID   string `json:"ownerId"`
	ClusterID string `json:"clusterId,omitempty"`
	Attempts  int    `json:"attempts"`
	Started   int64  `json:"started"`
	// VMID is the VM whose host may have temporary copies.
	VMID string `json:"vmId,omitempty"`
	// After has the commands that pods still wait for.
	After []kubeobjects.Hook `json:"after,omitempty"`
}

var works = store.NewCollection("data-backup-work", store.Schema[work]{
	ID:    func(w *work) string { return w.BackupID },
	Index: map[string]func(*work) []string{"ownerId": func(w *work) []string { return []string{w.OwnerID} }},
})

// Reconciler takes backups, and follows the schedules. Its ids are those of the owners, including deleted ones.
type Reconciler struct {
	*Core
	Sessions *hosts.Sessions
	Nodes    *mounts.Access

	scheduled, requested *semaphore.Weighted
}

// NewReconciler returns a Reconciler.
func NewReconciler(core *Core, sessions *hosts.Sessions, nodes *mounts.Access) *Reconciler {
	return &Reconciler{core, sessions, nodes, semaphore.NewWeighted(parallel), semaphore.NewWeighted(parallel)}
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return "data backup" }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	saved, err1 := reconcile.IDs(r.Store, store.DataBackups, (*model.DataBackup).OwnerID)
	working, err2 := reconcile.IDs(r.Store, works, func(w *work) string { return w.OwnerID })
	vms, err3 := reconcile.IDs(r.Store, store.VMs, func(v *model.VM) string { return ifScheduled(v.ID, v.BackupSchedule) })
	disks, err4 := reconcile.IDs(r.Store, store.Disks, func(d *model.Disk) string { return ifScheduled(d.ID, d.BackupSchedule) })

	all := slices.DeleteFunc(slices.Concat(saved, working, vms, disks), func(id string) bool { return id == "" })
	return all, errors.Join(err1, err2, err3, err4)
}

func ifScheduled(id string, s model.DataSchedule) string {
	if s.IsOn() {
		return id
	}
	return ""
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.DataBackups, func(e store.Event[model.DataBackup]) {
		switch {
		case e.New == nil && IsRunning(e.Old):
			w.Restart(e.Old.OwnerID())
		case e.New != nil && (e.Old == nil || e.Old.State != e.New.State):
			w.Wake(e.New.OwnerID())
		}
	})

	follow := func(id string, isGone, isRescheduled bool) {
		if n, _ := store.DataBackups.Count(r.Store, store.Query{Index: "ownerId", Value: id}); isGone && n > 0 {
			w.Restart(id)
		} else if isRescheduled {
			w.Wake(id)
		}
	}
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.New == nil || e.New.BackupSchedule.IsOn() {
			follow(e.ID, e.New == nil, e.New != nil)
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		if e.New == nil || e.New.BackupSchedule.IsOn() {
			follow(e.ID, e.New == nil, e.New != nil)
		}
	})
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.New == nil {
			follow(e.ID, true, false)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	left := r.cleanUpAll(ctx, w, id) // its failure must not keep later backups from being taken

	all, err := Of(r.Store, id)
	if err != nil {
		return 0, err
	}
	if i := oldestRunning(all); i >= 0 {
		return r.take(ctx, w, all[i])
	}

	if err := r.expire(ctx, w, id, all); err != nil {
		return 0, err
	}

	again, err := r.schedule(ctx, w, id)
	if s := r.sourceOf(id); len(all) == 0 && (s == nil || !s.schedule.IsOn()) {
		again = 0
	}
	return again, errors.Join(left, err)
}

func oldestRunning(newestFirst []*model.DataBackup) int {
	for i, b := range slices.Backward(newestFirst) {
		if IsRunning(b) {
			return i
		}
	}
	return -1
}

func (r *Reconciler) cleanUpAll(ctx context.Context, w *reconcile.Writer, ownerID string) error {
	all, _, err := works.List(r.Store, store.Query{Index: "ownerId", Value: ownerID})
	for _, left := range all {
		err = errors.Join(err, r.cleanUp(ctx, w, left.BackupID))
	}
	return err
}

// cleanUp undoes what a backup has done to its source. It forgets the work once the backup has ended.
func (r *Reconciler) cleanUp(ctx context.Context, w *reconcile.Writer, id string) error {
	left, err := works.Get(r.Store, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	job := mounts.Job{Access: r.Nodes, ID: id, ClusterID: left.ClusterID, W: w}
	_, hookErr := runAfter(ctx, job, left.After)
	err = errors.Join(hookErr, r.cleanHost(ctx, left.VMID))
	if err != nil && ctx.Err() == nil && r.Now()-left.Started > cleanUpLimit.Milliseconds() {
		r.Log.Warn("giving up the clean-up after a backup", "backup", id, "error", err)
		err = nil
	}

	if err := errors.Join(err, job.Release(ctx, nil)); err != nil {
		return err
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		if b, err := store.DataBackups.Get(tx, id); err == nil && IsRunning(b) {
			return nil
		}
		return store.IgnoreNotFound(works.Delete(tx, id))
	})
}

func changeWork(ctx context.Context, w tasks.Writer, id string, change func(*work)) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		now, err := works.Get(tx, id)
		if err != nil {
			return err
		}

		change(now)
		return works.Put(tx, now)
	})
}
