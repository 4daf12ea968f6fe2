package moves

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// errOver means that the VM is being deleted.
var errOver = errors.New("the move is over")

// edit changes the records of a moving VM and of its persistent disks.
type edit func(tx *store.Tx, v *model.VM, volumes []*model.Disk) error

// transact runs f if the move is still on, and keeps the records as f leaves them.
func (m *move) transact(ctx context.Context, f edit) error {
	var v *model.VM
	var volumes []*model.Disk
	err := m.w.UpdateLedgers(ctx, func(tx *store.Tx) (err error) {
		if v, err = store.VMs.Get(tx, m.vm.ID); store.IgnoreNotFound(err) != nil {
			return err
		}
		if err != nil || v.TaskID != m.vm.TaskID {
			return errOver
		}
		volumes = vms.VolumesOf(tx, v)
		return f(tx, v, volumes)
	})
	if err == nil {
		m.vm, m.volumes = v, volumes
	}
	return err
}

func (m *move) load(ctx context.Context) error {
	return m.transact(ctx, func(*store.Tx, *model.VM, []*model.Disk) error { return nil })
}

func (m *move) change(ctx context.Context, f edit) error {
	return m.transact(ctx, func(tx *store.Tx, v *model.VM, volumes []*model.Disk) error {
		if err := f(tx, v, volumes); err != nil {
			return err
		}

		for _, d := range volumes {
			if err := store.Disks.Put(tx, d); err != nil {
				return err
			}
		}

		return store.VMs.Put(tx, v)
	})
}

func (m *move) report(ctx context.Context, progress string) error {
	return m.transact(ctx, func(tx *store.Tx, v *model.VM, _ []*model.Disk) error {
		t, err := store.Tasks.Get(tx, v.TaskID)
		if err != nil || !tasks.SetStep(t, opMove, model.TaskStarted, progress, nil, m.Now()) {
			return err
		}
		return store.Tasks.Put(tx, t)
	})
}

func renameCopies(_ *store.Tx, v *model.VM, volumes []*model.Disk) error {
	other := &v.Relocation.Move.Other
	other.InstanceID, other.Disks = tasks.NewID(), nil
	for range v.OwnDisks() {
		other.Disks = append(other.Disks, tasks.NewID())
	}
	for _, d := range volumes {
		if d.Moving != nil {
			d.Moving.Volume = tasks.NewID()
		}
	}
	return nil
}

func countFailure(_ *store.Tx, v *model.VM, _ []*model.Disk) error {
	v.Relocation.Move.Failures++
	return nil
}

func giveUp(cause *model.Error) edit {
	return func(_ *store.Tx, v *model.VM, _ []*model.Disk) error {
		v.Relocation.Move.Settled, v.Relocation.Move.Error = true, cause
		return nil
	}
}

// switchPlaces makes the other copy the VM. cause is nil, unless that is the way back.
func switchPlaces(cause *model.Error) edit {
	return func(tx *store.Tx, v *model.VM, volumes []*model.Disk) (err error) {
		m, left := v.Relocation.Move, v.Place()
		*v = *v.At(m.Other)
		m.Other, m.Settled, m.Error = left, true, cause
		for _, d := range volumes {
			if d.Moving == nil {
				err = errors.Join(err, ledger.HandOver(tx, d, v.HostID))
				continue
			}
			was := d.Place()
			d.SetPlace(*d.Moving)
			d.Moving = &was
		}
		return err
	}
}

// ending is the outcome of a move.
type ending struct {
	now   int64
	cause *model.Error // nil if the VM has moved
	// purged is set if the second host has nothing of the VM any more.
	purged bool
	// broken is set if the VM could not be resumed. Its other copy may then be the better one, and is held for an operator.
	broken bool
}

func (e ending) record(tx *store.Tx, v *model.VM, volumes []*model.Disk) error {
	if e.cause == nil {
		v.Conditions = nil
	} else if m := v.Relocation.Move; isOpen(tx, m.Evacuation) {
		v.Relocation.FailedIn = m.Evacuation
		setObstacle(v, model.Errorf(e.cause.Code, "its move has failed: %s", e.cause.Message).
			WithAction("to try again, return the host to service and evacuate it again"), e.now)
	}
	if e.broken {
		v.State = model.VMStopped
	}
	err := errors.Join(tasks.EndByID(tx, v.TaskID, e.cause, e.now), e.releaseVM(tx, v))
	v.TaskID = ""
	for _, d := range volumes {
		err = errors.Join(err, e.releaseDisk(tx, d))
	}
	return err
}

func (e ending) releaseVM(tx *store.Tx, v *model.VM) error {
	if e.purged {
		v.Relocation.Move.Other.InstanceID = ""
	}
	return ledger.AbandonOtherCopy(tx, v, e.now, e.broken)
}

func (e ending) releaseDisk(tx *store.Tx, d *model.Disk) error {
	other := d.Moving
	d.Moving = nil
	switch {
	case other == nil:
		return nil
	case e.purged || other.Volume == "":
		return ledger.ReturnDisk(tx, d, *other)
	}
	left := *d
	left.SetPlace(*other)
	return store.Orphans.Put(tx, &model.Orphan{
		Meta:   model.Meta{ID: other.Volume, Kind: "orphan", Name: d.Name, CreatedTime: e.now},
		HostID: other.HostID, Host: other.Host, Cause: model.OrphanNotDeleted, Since: e.now, RemoveAfter: e.now, Held: e.broken, Disk: &left,
	})
}
