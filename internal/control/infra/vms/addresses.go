package vms

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// withAddresses returns a VM with its addresses. It asks a host that chooses them, unless they are recorded.
func (r *Reconciler) withAddresses(ctx context.Context, w *reconcile.Writer, d hypervisor.Driver, v *model.VM) (*model.VM, error) {
	if !v.AwaitsAddresses() {
		return v, nil
	}
	addresser, ok := d.(hypervisor.Addresser)
	if !ok {
		return nil, model.Errorf(model.CodeUnsupported, "the driver of host %s cannot assign addresses, although its facts say so", v.Host)
	}
	spec, err := r.Describe(v)
	if err != nil {
		return nil, err
	}
	assigned, err := addresser.AssignAddresses(ctx, spec)
	if err != nil {
		return nil, err
	}
	var recorded *model.VM
	err = w.UpdateLedgers(ctx, func(tx *store.Tx) (err error) {
		if recorded, err = store.VMs.Get(tx, v.ID); err != nil || !recorded.AwaitsAddresses() {
			return err
		}
		if err := ledger.RecordAssigned(tx, recorded, assigned); err != nil {
			return err
		}
		return store.VMs.Put(tx, recorded)
	})
	return recorded, err
}
