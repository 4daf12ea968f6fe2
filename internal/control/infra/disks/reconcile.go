package disks

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun: a disk belongs to its host.
func (r *Reconciler) Place(id string) (string, bool) {
	d, err := store.Disks.Get(r.Store, id)
	if err != nil {
		return "", false
	}
	return d.HostID, true
}

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.Disks, func(d *model.Disk) string { return d.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		switch {
		case e.New == nil:
		case e.New.IsSetAside() && e.Old != nil && !e.Old.IsSetAside():
			w.Wake(e.ID)
		case e.Old == nil || e.Old.State != e.New.State || e.New.GrowingFromGB > 0 && len(e.New.Conditions) == 0:
			w.Wake(e.ID)
		case e.New.Deleting && !e.Old.Deleting:
			w.Restart(e.ID) // cancel any creation in progress
		}
	})
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.Old.Answers() == e.New.Answers() && e.New != nil || !w.Owns(e.ID) {
			return
		}
		// Restart pending work, so that it is retried or fails immediately.
		disks, _, err := store.Disks.List(r.Store, store.Query{Index: "hostId", Value: e.ID})
		if err != nil {
			r.Log.Error("cannot list disks", "error", err)
		}
		for _, d := range disks {
			if d.Deleting || d.State == model.DiskCreating || d.GrowingFromGB > 0 || d.IsSetAside() {
				w.Restart(d.ID)
			}
		}
	})
}

// Reconcile creates, enlarges or deletes a disk.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	d, err := store.Disks.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	ctx, cancel := context.WithTimeout(ctx, hosts.OperationTimeout)
	defer cancel()
	switch {
	case d.Deleting:
		err = r.delete(ctx, w, d)
	case (d.State == model.DiskCreating || d.GrowingFromGB > 0) && ledger.AwaitsPurge(r.Store, d.HostID, d.Datastore):
		return ledger.RoomInterval, nil
	case d.State == model.DiskCreating && d.Scratch.Imported:
	case d.State == model.DiskCreating:
		err = r.create(ctx, w, d)
	case d.GrowingFromGB > 0:
		err = r.grow(ctx, w, d)
	case hasExpired(r.Store, d, r.Now()):
		return 0, w.Update(ctx, func(tx *store.Tx) error { return r.expire(tx, id) })
	case d.IsSetAside():
		return time.Hour, nil
	}
	if hosts.Failed(err) {
		w.Wake(hosts.Noun, d.HostID) // check whether the whole host is down
	}
	return 0, err
}

func (r *Reconciler) create(ctx context.Context, w *reconcile.Writer, d *model.Disk) error {
	err := r.Sessions.Do(ctx, d.HostID, func(host hypervisor.Driver) error { return r.createOn(ctx, host, d) })
	if err == nil {
		return r.change(ctx, w, d.ID, func(tx *store.Tx, d *model.Disk) error {
			d.State, d.Conditions, d.Noisy = model.DiskDetached, nil, startsWithNoise(tx, d)
			return r.EndOpen(tx, d.ID, opCreate, nil)
		})
	}
	if ctx.Err() != nil && !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	cause := r.causeOf(d, err)
	if !hosts.IsRefused(err) && r.Now()-d.CreatedTime <= hosts.CreateDeadline.Milliseconds() {
		return errors.Join(err, r.setCondition(ctx, w, d.ID, "Created", cause))
	}
	if !d.IsScratch() { // a backup tries whether the host can copy a volume that is in use
		r.Log.Error("cannot create disk", "disk", d.ID, "host", d.Host, "error", err)
	}
	return r.change(context.WithoutCancel(ctx), w, d.ID, func(tx *store.Tx, d *model.Disk) error {
		d.State, d.Error = model.DiskError, cause
		return r.EndOpen(tx, d.ID, opCreate, cause)
	})
}

// startsWithNoise reports whether a disk that was just created has nothing but what its storage has left in it.
func startsWithNoise(r store.Reader, d *model.Disk) bool {
	if d.SourceID != "" { // the source cannot be attached while it is being copied
		source, err := store.Disks.Get(r, d.SourceID)
		return err == nil && source.Noisy
	}

	h, err := store.Hosts.Get(r, d.HostID)
	return err == nil && h.Facts.NoisyDisks
}

func (r *Reconciler) createOn(ctx context.Context, host hypervisor.Driver, d *model.Disk) error {
	spec := r.spec(d.Name, d.CapacityGB, d.Place())
	if d.SourceID == "" {
		return host.CreateDisk(ctx, spec)
	}
	source, err := store.Disks.Get(r.Store, d.SourceID)
	if err != nil {
		return err
	}
	spec.Source = source.Volume
	if err := host.CreateDisk(ctx, spec); err != nil || d.CapacityGB == source.CapacityGB {
		return err
	}
	return host.GrowDisk(ctx, spec.ID, spec.Size)
}

// causeOf explains an error of a disk's host to the user.
func (r *Reconciler) causeOf(d *model.Disk, err error) *model.Error {
	if errors.Is(err, hypervisor.ErrNotFound) {
		return model.Errorf(model.CodeDiskNotFound, "host %s no longer has the content for disk %s", d.Host, d.Name).With("id", d.ID).
			WithAction("ask an operator to check the host's storage")
	}
	return r.Explain(err)
}

// Missing returns a DiskNotFound error if a disk is certainly gone from its host, and nil in any other case.
func (r *Reconciler) Missing(ctx context.Context, d *model.Disk) error {
	gone := false
	err := r.Sessions.Do(ctx, d.HostID, func(host hypervisor.Driver) error {
		facts, err1 := host.Facts(ctx)
		all, err2 := host.Disks(ctx)
		seesAll := !slices.ContainsFunc(facts.Datastores, func(s model.HostDatastore) bool { return s.Unavailable })
		gone = seesAll && !slices.ContainsFunc(all, func(found hypervisor.Disk) bool { return found.ID == d.Volume })
		return errors.Join(err1, err2)
	})
	if err == nil && gone {
		return r.causeOf(d, hypervisor.ErrNotFound)
	}
	return nil
}

// spec describes a disk to its host.
func (r *Reconciler) spec(name string, gigabytes int, at model.DiskPlace) hypervisor.DiskSpec {
	return hypervisor.DiskSpec{ID: at.Volume, Name: name, Size: int64(gigabytes) << 30, Datastore: at.Datastore, Owner: r.Owner}
}

// delete removes a disk from its host, then from the store with everything it held.
func (r *Reconciler) delete(ctx context.Context, w *reconcile.Writer, d *model.Disk) error {
	r.RemoveLeft(ctx, w, d.ID)
	if d.Undo.IsSet() {
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error { return r.forget(tx, d.ID, "", keep) })
	}

	err := r.Sessions.Do(ctx, d.HostID, func(host hypervisor.Driver) error { return host.DeleteDisk(ctx, d.Volume) })
	switch {
	case err == nil || errors.Is(err, store.ErrNotFound): // if the host was deleted, we cannot reach what was on it
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			return r.forget(tx, d.ID, "", func(tx *store.Tx, d *model.Disk) error { return ledger.ReturnDisk(tx, d, d.Place()) })
		})
	case errors.Is(ctx.Err(), context.Canceled):
		return err
	}
	cause := r.Explain(err)
	// The condition's timestamp marks the first failure.
	if since := model.ConditionOf(d.Conditions, hosts.ConditionDeleted).Time; since == 0 || r.Now()-since < hosts.OrphanAfter.Milliseconds() {
		return errors.Join(err, r.setCondition(ctx, w, d.ID, hosts.ConditionDeleted, cause))
	}
	r.Log.Warn("cannot delete disk; it becomes an orphan", "disk", d.ID, "host", d.Host, "error", err)
	return w.UpdateLedgers(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		return r.forget(tx, d.ID, "the host did not delete it; it is an orphan now", func(tx *store.Tx, d *model.Disk) error {
			now, held := r.Now(), *d
			held.Left = nil // nothing refers to it any more, so a sweep removes it
			return store.Orphans.Put(tx, &model.Orphan{
				Meta:   model.Meta{ID: d.Volume, Kind: "orphan", Name: d.Name, CreatedTime: d.CreatedTime},
				HostID: d.HostID, Host: d.Host, Cause: model.OrphanNotDeleted, Since: now, RemoveAfter: now, Error: cause, Disk: &held,
			})
		})
	})
}

// forget deletes a disk's record, releases its quota and ends its task. The release callback
// handles the disk's reservation on its host.
func (r *Reconciler) forget(tx *store.Tx, id, progress string, release func(*store.Tx, *model.Disk) error) error {
	d, err := store.Disks.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	err = errors.Join(release(tx, d), returnLeft(tx, d), r.ChangeOpen(tx, id, opDelete, func(t *model.Task) {
		tasks.SetStep(t, opDelete, model.TaskCompleted, progress, nil, r.Now())
		tasks.Finish(t, r.Now())
	}), store.Disks.Delete(tx, id))
	p, perr := store.Projects.Get(tx, d.ProjectID)
	if perr != nil {
		return errors.Join(err, store.IgnoreNotFound(perr))
	}
	return errors.Join(err, r.Ledger.ReturnQuota(p, d.Cost), store.Projects.Put(tx, p))
}

// change changes a disk unless it is gone or being deleted.
func (r *Reconciler) change(ctx context.Context, w *reconcile.Writer, id string, change func(*store.Tx, *model.Disk) error) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		d, err := store.Disks.Get(tx, id)
		if err != nil || d.Deleting {
			return store.IgnoreNotFound(err)
		}
		if err := change(tx, d); err != nil {
			return err
		}

		return store.Disks.Put(tx, d)
	})
}

// setCondition records why creating or deleting a disk failed while it is being retried.
func (r *Reconciler) setCondition(ctx context.Context, w *reconcile.Writer, id, condition string, cause *model.Error) error {
	return w.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		d, err := store.Disks.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		d.Conditions = model.SetCondition(d.Conditions, model.Condition{
			Type: condition, Status: "False", Reason: string(cause.Code), Message: cause.Message, Action: cause.Action, Time: r.Now(),
		})
		return store.Disks.Put(tx, d)
	})
}
