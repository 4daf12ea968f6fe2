package disks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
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

// A persistent disk lives on one host. To move it, the reconciler copies it to the new host,
// attaches the copy, updates the record, and only then removes the original. Each attempt
// records a new id for its copy first, so a former shard owner that is still running can only
// affect a copy that is no longer used.

// PrepareMove reserves room for a disk on the host of a VM.
func PrepareMove(tx *store.Tx, d *model.Disk, v *model.VM, reserve func() (datastore string, err error)) error {
	if d.Left != nil {
		if _, err := store.Hosts.Get(tx, d.Left.HostID); err == nil {
			return model.Errorf(model.CodeConcurrentTask, "disk %s is still being removed from its former host %s", d.Name, d.Left.Host).
				With("id", d.ID).WithAction("wait until that host answers, and try again")
		}
		d.Left = nil // the host is gone
	}
	from, err := store.Lookup(tx, store.Hosts, d.HostID, model.CodeHostNotFound)
	if err != nil {
		return err
	}
	to, err := store.Lookup(tx, store.Hosts, v.HostID, model.CodeHostNotFound)
	if err != nil {
		return err
	}
	if from.Driver != to.Driver {
		return model.Errorf(model.CodeUnfulfillableDisks, "disk %s is on host %s (%s), and VM %s on host %s (%s)",
			d.Name, from.Title(), from.Driver, v.Name, to.Title(), to.Driver).With("diskId", d.ID).
			WithAction("attach it to a VM on a host with the same hypervisor")
	}
	if err := cmp.Or(from.Require(model.CapabilityDiskMoves), to.Require(model.CapabilityDiskMoves)); err != nil {
		return err
	}
	if isVolume := v.IsNode() && !d.IsDataDisk(); isVolume && !from.Answers() { // a task would hold up the node's other volumes
		return model.Errorf(model.CodeHostUnreachable, "disk %s is on host %s, which does not answer", d.Name, from.Title()).
			WithAction("wait for the host, or restore the volume with 'pleiad disk backup restore BACKUP'")
	}

	datastore, err := reserve()
	if err != nil {
		return err
	}
	d.Moving = &model.DiskPlace{Host: to.Title(), HostID: to.ID, Datastore: datastore}
	return nil
}

// undoTimeout bounds the removal of a copy that failed.
const undoTimeout = 30 * time.Second

// Move copies a disk to the host of a VM, and attaches the copy. report is called with the
// progress.
func (r *Reconciler) Move(ctx context.Context, w *reconcile.Writer, to hypervisor.Driver, v *model.VM, d *model.Disk, report func(progress string) error, attach func(volume string) error) error {
	h, err := store.Hosts.Get(r.Store, d.HostID)
	if err != nil {
		return err
	}
	from, err := r.Sessions.Reach(ctx, h)
	if err != nil {
		return err
	}
	if err := report(fmt.Sprintf("moving disk %s (%d GB) from host %s to %s", d.Name, d.CapacityGB, d.Host, d.Moving.Host)); err != nil {
		return err
	}
	// This replica owns the shard, so it can safely remove the previous attempt's copy.
	previous, err := r.previousCopy(ctx, w, v, d.ID)
	if err != nil {
		return err
	}
	if previous != "" {
		if err := errors.Join(to.DetachDisk(ctx, v.Instance(), previous), to.DeleteDisk(ctx, previous)); err != nil {
			return err
		}
	}
	copied, err := r.beginCopy(ctx, w, v, d.ID)
	if err != nil {
		return err
	}
	err = r.Copy(ctx, from, to, d, copied)
	if err == nil {
		err = attach(copied.Volume)
	}
	if err != nil {
		if ctx.Err() == nil { // otherwise the next attempt or a sweep removes the copy
			undo, cancel := context.WithTimeout(ctx, undoTimeout)
			defer cancel()
			_ = errors.Join(to.DetachDisk(undo, v.Instance(), copied.Volume), to.DeleteDisk(undo, copied.Volume))
		}
		return err
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Disks.Get(tx, d.ID)
		if err != nil {
			return err
		}
		if now.Moving == nil || *now.Moving != copied {
			return errNotMoving
		}
		left := now.Place()
		now.Left, now.Moving = &left, nil
		now.SetPlace(copied)
		return store.Disks.Put(tx, now)
	})
}

// Copy copies a detached disk to another host.
func (r *Reconciler) Copy(ctx context.Context, from, to hypervisor.Driver, d *model.Disk, at model.DiskPlace) error {
	spec := r.spec(d.Name, d.CapacityGB, at)
	return hypervisor.Pipe(func(w io.Writer) error { return from.ExportDisk(ctx, d.Volume, w) },
		func(r io.Reader) error { return to.ImportDisk(ctx, spec, r) })
}

// previousCopy returns the id of the copy that the previous attempt made, "" if there is none.
func (r *Reconciler) previousCopy(ctx context.Context, w *reconcile.Writer, v *model.VM, diskID string) (volume string, err error) {
	err = w.Update(ctx, func(tx *store.Tx) error {
		d, err := movingTo(tx, v, diskID)
		if err == nil {
			volume = d.Moving.Volume
		}
		return err
	})
	return volume, err
}

// beginCopy records the id of a new copy. From then on, no result of an earlier attempt is
// recorded.
func (r *Reconciler) beginCopy(ctx context.Context, w *reconcile.Writer, v *model.VM, diskID string) (copied model.DiskPlace, err error) {
	err = w.Update(ctx, func(tx *store.Tx) error {
		d, err := movingTo(tx, v, diskID)
		if err != nil {
			return err
		}
		copied = *d.Moving
		copied.Volume = tasks.NewID()
		d.Moving = &copied
		return store.Disks.Put(tx, d)
	})
	return copied, err
}

// movingTo returns a disk that is being moved to a VM's host.
func movingTo(tx *store.Tx, v *model.VM, diskID string) (*model.Disk, error) {
	d, err := store.Disks.Get(tx, diskID)
	if err == nil && (d.Moving == nil || !slices.Equal(d.VMs, []string{v.ID})) {
		err = errNotMoving
	}
	return d, err
}

var errNotMoving = model.Errorf(model.CodeConcurrentTask, "the disk is no longer being moved")

// RemoveLeft removes a disk that was moved from its former host. If that fails, a sweep of
// the host does it later.
func (r *Reconciler) RemoveLeft(ctx context.Context, w *reconcile.Writer, id string) {
	d, err := store.Disks.Get(r.Store, id)
	if err != nil || d.Left == nil {
		return
	}
	const tries = 2 // retry once in case a response was lost, unless the host is down
	for range tries {
		err = r.Sessions.Do(ctx, d.Left.HostID, func(host hypervisor.Driver) error { return host.DeleteDisk(ctx, d.Left.Volume) })
		if err == nil || hosts.Failed(err) {
			break
		}
	}
	if err == nil {
		err = r.ForgetLeft(ctx, w, d)
	}
	if err != nil {
		r.Log.Warn("cannot remove a moved disk from its former host; a sweep will do it", "disk", id, "host", d.Left.Host, "error", err)
	}
}

// ForgetLeft records that a moved disk is gone from its former host, and releases its
// reservation there.
func (r *Reconciler) ForgetLeft(ctx context.Context, w *reconcile.Writer, was *model.Disk) error {
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		d, err := store.Disks.Get(tx, was.ID)
		if err != nil || d.Left == nil || *d.Left != *was.Left {
			return store.IgnoreNotFound(err)
		}
		err = returnLeft(tx, d)
		d.Left = nil
		return errors.Join(err, store.Disks.Put(tx, d))
	})
}

func returnLeft(tx *store.Tx, d *model.Disk) error {
	if d.Left == nil {
		return nil
	}
	return ledger.ReturnDisk(tx, d, *d.Left)
}
