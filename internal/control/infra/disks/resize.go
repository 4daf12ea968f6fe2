package disks

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// conditionResized is False while attempts to enlarge a disk fail.
	conditionResized = "Resized"
	// resizeDeadline is how long these attempts continue.
	resizeDeadline = time.Minute
)

// ResizeDisk enlarges a disk that belongs to no cluster.
func (s *Service) ResizeDisk(ctx context.Context, id string, op model.DiskResizeOperation) (*model.Task, error) {
	return s.Resize(ctx, "", id, op.CapacityGB)
}

// Resize reserves quota and space, and starts enlarging a disk of the given cluster.
func (s *Service) Resize(ctx context.Context, clusterID, id string, capacityGB int) (*model.Task, error) {
	task := s.NewTask(opResize, model.Entity{ID: id, Kind: Kind}, opResize)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		d, err := Owned(tx, clusterID, id)
		if err != nil {
			return err
		}
		if err := TakeBack(tx, d); err != nil {
			return err
		}
		return beginResize(tx, s.Ledger, d, capacityGB, task)
	})
}

// Enlarge is like Resize for a data disk, in the caller's transaction.
func Enlarge(tx *store.Tx, b tasks.Base, l *ledger.Ledger, d *model.Disk, capacityGB int) error {
	return beginResize(tx, l, d, capacityGB, b.NewTask(opResize, model.Entity{ID: d.ID, Kind: Kind}, opResize))
}

func beginResize(tx *store.Tx, l *ledger.Ledger, d *model.Disk, capacityGB int, task *model.Task) error {
	if err := CheckWritable(tx, d, opResize); err != nil {
		return err
	}
	if capacityGB < d.CapacityGB {
		return tooSmall(d, capacityGB)
	}
	d.GrowingFromGB = d.CapacityGB
	if err := setCapacity(tx, l, d, capacityGB); err != nil {
		return err
	}
	return errors.Join(tasks.SetProject(tx, task, d.ProjectID), store.Disks.Put(tx, d), store.Tasks.Put(tx, task))
}

func tooSmall(d *model.Disk, capacityGB int) error {
	return model.Errorf(model.CodeInvalidEntity, "capacityGb must be at least %d, the capacity of disk %s (was %d)", d.CapacityGB, d.Name, capacityGB)
}

func setCapacity(tx *store.Tx, l *ledger.Ledger, d *model.Disk, capacityGB int) error {
	cost, err := costOf(tx, d.Flavor, capacityGB)
	if err != nil {
		return err
	}
	d.Cost = cost.Lines()
	return l.ResizeDisk(tx, d, capacityGB)
}

// grow enlarges a disk on its host. If that fails, the disk returns to its previous capacity.
func (r *Reconciler) grow(ctx context.Context, w *reconcile.Writer, d *model.Disk) error {
	err := r.Sessions.Do(ctx, d.HostID, func(host hypervisor.Driver) error { return host.GrowDisk(ctx, d.Volume, d.Reserved().Disk) })
	var cause *model.Error
	if err != nil {
		if errors.Is(ctx.Err(), context.Canceled) {
			return err
		}
		cause = r.causeOf(d, err)
		failing := cmp.Or(model.ConditionOf(d.Conditions, conditionResized).Time, r.Now())
		if !hosts.IsRefused(err) && r.Now()-failing < resizeDeadline.Milliseconds() {
			return errors.Join(err, r.setCondition(ctx, w, d.ID, conditionResized, cause))
		}
	}
	return r.change(context.WithoutCancel(ctx), w, d.ID, func(tx *store.Tx, now *model.Disk) error {
		if now.GrowingFromGB != d.GrowingFromGB || now.CapacityGB != d.CapacityGB {
			return nil // the attempt was based on a stale record
		}
		if cause != nil {
			if err := setCapacity(tx, r.Ledger, now, now.GrowingFromGB); err != nil {
				return err
			}
		}
		now.GrowingFromGB, now.Conditions = 0, nil
		if err := showCapacity(tx, now); err != nil {
			return err
		}
		return r.EndOpen(tx, d.ID, opResize, cause)
	})
}

// showCapacity copies the capacity of a disk into the VM that has it.
func showCapacity(tx *store.Tx, d *model.Disk) error {
	if len(d.VMs) == 0 {
		return nil
	}
	v, err := store.VMs.Get(tx, d.VMs[0])
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	for i := range v.AttachedDisks {
		if v.AttachedDisks[i].ID == d.ID {
			v.AttachedDisks[i].CapacityGB = d.CapacityGB
		}
	}
	return store.VMs.Put(tx, v)
}
