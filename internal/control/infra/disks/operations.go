package disks

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// noun is the name under which disks are reconciled.
const noun = "disk"

// Kind is the kind of a disk in the API.
const Kind = "persistent-disk"

const (
	opCreate    = "CREATE_DISK"
	opDelete    = "DELETE_DISK"
	opResize    = "RESIZE_DISK"
	opAssign    = "ASSIGN_DISK"
	stepReserve = "RESERVE_RESOURCE"
)

// Service carries out operations on persistent disks.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}

// Reconciler creates, enlarges and deletes persistent disks on their hosts.
type Reconciler struct {
	tasks.Base
	Sessions *hosts.Sessions
	Ledger   *ledger.Ledger
	Owner    string // id of this installation
}

// DeleteDisk deletes a disk that is attached to no VM and belongs to no cluster.
func (s *Service) DeleteDisk(ctx context.Context, id string) (*model.Task, error) {
	return s.Delete(ctx, "", id)
}

// Delete deletes a detached disk of the given cluster.
func (s *Service) Delete(ctx context.Context, clusterID, id string) (*model.Task, error) {
	policy, err := undo.Now(ctx, s.Base)
	if err != nil {
		return nil, err
	}

	task := s.NewTask(opDelete, model.Entity{ID: id, Kind: Kind}, opDelete)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		d, err := Owned(tx, clusterID, id)
		if err != nil {
			return err
		}

		d.Undo = policy.ForDisk(s.Store, d)
		undo.Offer(task, d.Undo)
		return beginDelete(tx, s.Base, d, task)
	})
}

func beginDelete(tx *store.Tx, b tasks.Base, d *model.Disk, task *model.Task) error {
	switch {
	case d.Deleting:
		return StateError(d, opDelete, "it is already being deleted")
	case d.DeletionProtection:
		return model.DeletionProtected("disk", "'pleiad disk unprotect %s'", d.Meta)
	case len(d.VMs) > 0:
		return StateError(d, opDelete, "it is attached to a VM").With("vm", d.VMs[0]).WithAction("detach it first")
	}
	if err := checkNotCopied(tx, d); err != nil {
		return err
	}

	if err := tasks.SetFormerProject(tx, task, d.ProjectID); err != nil {
		return err
	}

	d.Deleting = true
	cause := model.Errorf(model.CodeConcurrentTask, "the disk is being deleted").With("task", task.ID)
	return errors.Join(b.EndOpen(tx, d.ID, opCreate, cause), b.EndOpen(tx, d.ID, opResize, cause), store.Disks.Put(tx, d), store.Tasks.Put(tx, task))
}

// CheckWritable checks that a disk can be attached or enlarged now.
func CheckWritable(tx *store.Tx, d *model.Disk, operation string) error {
	if d.Snapshot {
		return model.Errorf(model.CodeInvalidOperation, "disk %s is a snapshot, which cannot change", d.Name).
			With("id", d.ID).WithAction("clone it, and use the clone")
	}
	return cmp.Or(checkSteady(d, operation), checkNotCopied(tx, d))
}

// checkSteady checks that a disk exists on its host, and that its place and size are not changing.
func checkSteady(d *model.Disk, operation string) error {
	switch {
	case d.Deleting:
		return StateError(d, operation, "it is being deleted")
	case d.State != model.DiskDetached && d.State != model.DiskAttached:
		return StateError(d, operation, "it must be DETACHED or ATTACHED")
	case d.State == model.DiskDetached && len(d.VMs) > 0:
		return busy(d, "attached")
	case d.Moving != nil:
		return busy(d, "moved")
	case d.GrowingFromGB > 0:
		return busy(d, "enlarged")
	case d.HeldBy != "":
		return busy(d, "backed up or restored")
	}
	return nil
}

func checkNotCopied(r store.Reader, d *model.Disk) error {
	copies, _, err := store.Disks.List(r, store.Query{Index: "sourceId", Value: d.ID})
	if slices.ContainsFunc(copies, func(c *model.Disk) bool { return c.State == model.DiskCreating && !c.Deleting }) {
		return busy(d, "copied")
	}
	return err
}

func busy(d *model.Disk, participle string) error {
	return model.Errorf(model.CodeConcurrentTask, "disk %s is being %s", d.Name, participle).With("id", d.ID).WithAction("try again when that has finished")
}

// StateError returns the error for an operation that a disk's state does not allow.
func StateError(d *model.Disk, operation, why string) *model.Error {
	return model.Errorf(model.CodeStateError, "disk %s is %s: %s", d.Name, d.State, why).
		With("id", d.ID).With("kind", Kind).With("operation", operation).With("state", string(d.State))
}

// SetAttached records which VM a disk is attached to, or none if vmID is empty. A disk that
// is not persistent has no record.
func SetAttached(tx *store.Tx, diskID, vmID string) error {
	d, err := store.Disks.Get(tx, diskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if d.Moving != nil { // cancel the move
		if err := ledger.ReturnDisk(tx, d, *d.Moving); err != nil {
			return err
		}
		d.Moving = nil
	}
	d.State, d.VMs = model.DiskDetached, []string{}
	if vmID != "" {
		d.State, d.VMs, d.Blank, d.Noisy = model.DiskAttached, []string{vmID}, false, false
	}
	return store.Disks.Put(tx, d)
}
