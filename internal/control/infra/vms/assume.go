package vms

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// AssumeDone records a VM as if its host had carried out its task. It is for a fork of the store.
func (r *Reconciler) AssumeDone(tx *store.Tx, v *model.VM) error {
	if v.Deleting && v.Undo.IsSet() {
		return r.keep(tx, v.ID)
	}
	if v.Deleting {
		if err := ledger.ReleaseVM(tx, v); err != nil {
			return err
		}
		return r.forget(tx, v)
	}
	task, err := store.Tasks.Get(tx, v.TaskID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	op := operations[task.Operation]
	if task.Operation == opCreate {
		op.to = model.VMStopped
	}
	v.State, v.TaskID = cmp.Or(op.to, v.State), ""
	if op.end != nil {
		if err := op.end(tx, v, nil); err != nil {
			return err
		}
	}
	return store.VMs.Put(tx, v)
}
