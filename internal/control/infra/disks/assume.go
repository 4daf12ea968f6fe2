package disks

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// AssumeDone records a disk as if its host had carried out its task. It is for a fork of the store.
func (r *Reconciler) AssumeDone(tx *store.Tx, d *model.Disk) error {
	if d.Deleting && d.Undo.IsSet() {
		return r.forget(tx, d.ID, "", keep)
	}
	if d.Deleting {
		return r.forget(tx, d.ID, "", func(tx *store.Tx, d *model.Disk) error { return ledger.ReturnDisk(tx, d, d.Place()) })
	}
	if d.State == model.DiskCreating {
		d.State = model.DiskDetached
	}
	d.GrowingFromGB = 0
	return store.Disks.Put(tx, d)
}
