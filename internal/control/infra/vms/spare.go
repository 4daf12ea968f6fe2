package vms

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// AwaitsRoom reports whether a VM's host still has a spare, or something deleted, whose capacity has been given away.
func AwaitsRoom(r store.Reader, v *model.VM) bool {
	here, _, _ := store.VMs.List(r, store.Query{Index: "hostId", Value: v.HostID}) // fails only for an unknown index
	hasSpare := slices.ContainsFunc(here, func(o *model.VM) bool { return o.GaveWay })
	return !v.WasSpare && (hasSpare || ledger.AwaitsPurge(r, v.HostID, v.Datastore))
}

// adopt does on the host what a node still needs that has been running as a spare.
func (r *Reconciler) adopt(ctx context.Context, v *model.VM, watch *stopwatch) error {
	defer watch.lap("Take a spare node")
	network := v.Networks[0]
	if len(network.Floating) == 0 || !network.Filtered {
		return nil
	}
	return r.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		if f, ok := d.(hypervisor.Filters); ok {
			return f.SetFloating(ctx, v.ID, network)
		}
		return nil
	})
}

// Hold turns a spare that may be in use into an orphan, which stays until an operator releases it.
func (r *Reconciler) Hold(ctx context.Context, w *reconcile.Writer, id string) error {
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		o := &model.Orphan{
			Meta:   model.Meta{ID: id, Kind: "orphan", Name: v.Name, CreatedTime: v.CreatedTime},
			HostID: v.HostID, Host: v.Host, Cause: model.OrphanUnknown, Since: r.Now(), RemoveAfter: r.Now(), Held: true, VM: v,
		}
		return errors.Join(store.Orphans.Put(tx, o), r.forget(tx, v))
	})
}

func errSpare(v *model.VM) error {
	return model.Errorf(model.CodeInvalidOperation, "VM %s is a spare node of a warm pool, which manages its nodes itself", v.Name).With("id", v.ID).
		WithAction("to remove spare nodes, run 'pleiad warm-pool resize %s SIZE'", v.ProjectID)
}
