package disks

import (
	"context"
	"fmt"
	"io"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A backup reads a volume from a copy, and a restore fills a new disk before it replaces anything. Such a scratch disk has an
// ordinary record, so its space is counted, and it survives the loss of its node. Only its job uses it, and deletes it.

func scratchError(d *model.Disk) error {
	return model.Errorf(model.CodeInvalidOperation, "disk %s belongs to a running backup or restore", d.Name).
		With("id", d.ID).WithAction("wait until that has ended")
}

// NewScratch returns the record of a scratch disk for Create or Copy.
func NewScratch(b tasks.Base, projectID string, s model.Scratch) *model.Disk {
	d := &model.Disk{Meta: b.NewMeta(Kind, ""), ProjectID: projectID, Scratch: s, Protected: true}
	d.Name = "scratch-" + d.ID
	return d
}

// OfJob returns the scratch disks of a job, and the disks that it holds.
func OfJob(r store.Reader, jobID string) ([]*model.Disk, error) {
	all, _, err := store.Disks.List(r, store.Query{Index: "job", Value: jobID})
	return all, err
}

// Hold keeps a disk from being attached, enlarged or copied. It can still be detached or deleted.
func Hold(tx *store.Tx, id, jobID string) (*model.Disk, error) {
	d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
	switch {
	case err != nil:
		return nil, err
	case d.Deleting:
		return nil, busy(d, "deleted")
	case d.HeldBy != "" && d.HeldBy != jobID:
		return nil, busy(d, "backed up or restored")
	}

	d.HeldBy = jobID
	return d, store.Disks.Put(tx, d)
}

// IsIdle reports whether nothing uses or changes a disk.
func IsIdle(r store.Reader, d *model.Disk) bool {
	return d.State == model.DiskDetached && len(d.VMs) == 0 && d.GrowingFromGB == 0 && checkNotCopied(r, d) == nil
}

// Release ends the hold on a disk, or starts deleting a detached scratch disk.
func Release(tx *store.Tx, id, jobID string) error {
	d, err := store.Disks.Get(tx, id)
	switch {
	case err != nil:
		return store.IgnoreNotFound(err)
	case d.HeldBy == jobID:
		d.HeldBy = ""
	case d.Scratch.JobID != jobID:
		return nil
	case len(d.VMs) > 0:
		return busy(d, "detached")
	default:
		return discardScratch(tx, d)
	}
	return store.Disks.Put(tx, d)
}

// Import creates a scratch disk on its host, from what ExportDisk has written of a disk with so many GB.
func (r *Reconciler) Import(ctx context.Context, w tasks.Writer, id string, savedGB int, write func(io.Writer) error) error {
	d, err := store.Lookup(r.Store, store.Disks, id, model.CodeDiskNotFound)
	if err != nil {
		return err
	}

	err = r.Sessions.Do(ctx, d.HostID, func(host hypervisor.Driver) error {
		err := hypervisor.Pipe(write, func(content io.Reader) error {
			return host.ImportDisk(ctx, r.spec(d.Name, savedGB, d.Place()), content)
		})
		if err != nil || d.CapacityGB == savedGB {
			return err
		}
		return host.GrowDisk(ctx, d.Volume, d.Reserved().Disk)
	})
	if err != nil {
		return err
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
		if err != nil {
			return err
		}

		d.State = model.DiskDetached
		return store.Disks.Put(tx, d)
	})
}

// Swap gives a disk the contents of a scratch disk, and deletes its former ones. With undo, they are kept as a deleted disk.
func Swap(tx *store.Tx, d, scratch *model.Disk, undo model.Undo) error {
	if !IsIdle(tx, d) || d.CapacityGB != scratch.CapacityGB {
		return model.Errorf(model.CodeConcurrentTask, "disk %s was attached or enlarged during the restore", d.Name).WithAction("try again")
	}

	former := d.Place()
	d.SetPlace(scratch.Place())
	scratch.SetPlace(former)
	d.Left, scratch.Left = scratch.Left, d.Left
	d.HeldBy, d.Conditions = "", nil

	scratch.Name, scratch.Claim = fmt.Sprintf("%.47s-before-restore", d.Name), d.Claim
	scratch.Undo = undo
	scratch.Protected, scratch.FormerOwners = d.Protected || d.ClusterID != "", d.FormerOwners

	if err := store.Disks.Put(tx, d); err != nil {
		return err
	}
	return discardScratch(tx, scratch)
}
