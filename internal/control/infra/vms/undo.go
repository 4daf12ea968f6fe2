package vms

import (
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// keep takes the place of a stopped VM's removal from its host.
func (r *Reconciler) keep(tx *store.Tx, id string) error {
	v, err := store.VMs.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if err := ledger.KeepVM(tx, v); err != nil {
		return err
	}

	kept := *v
	kept.Deleting, kept.Undo, kept.TaskID, kept.Conditions = false, model.Undo{}, "", nil
	remains := &model.Remains{ID: v.ID, Name: v.Name, Undo: v.Undo, VM: &kept}
	if err := undo.Keep(tx, remains, model.Deleted{ProjectID: v.ProjectID}); err != nil {
		return err
	}

	return r.forget(tx, v)
}
