package addons

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Reconciler lets the addresses of a cluster's add-ons pass its nodes' filters. It frees a retired
// address once no filter passes it, so that no node can impersonate the address's next owner.
//
// Filters change after a node has started, and one at a time, because LXD cannot start or change
// two instances with the same floating address at once.
type Reconciler struct {
	tasks.Base
	Sessions *hosts.Sessions
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return "add-on-addresses" }

// Place implements reconcile.Noun. The ids are those of clusters.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() (ids []string, err error) {
	all, _, err := store.Clusters.List(r.Store, store.Query{})
	for _, cl := range all {
		if needsFilters(cl) {
			ids = append(ids, cl.ID)
		}
	}
	return ids, err
}

func needsFilters(cl *model.Cluster) bool {
	return cl.State != model.ClusterCreating && cl.State != model.ClusterPendingDelete && len(Leases(cl)) > 0
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	wake := func(id string) {
		if cl, err := store.Clusters.Get(r.Store, id); err == nil && needsFilters(cl) {
			w.Wake(id)
		}
	}
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.Old != nil && e.New != nil && (e.Old.State != e.New.State || !slices.Equal(e.Old.AddOnAddresses(), e.New.AddOnAddresses())) {
			wake(e.ID)
		}
	})
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.Old != nil && e.Old.IsNode() && (e.New == nil || e.Old.State != e.New.State) {
			wake(e.Old.ClusterID)
		}
	})
	reconcile.Follow(w, store.Orphans, func(e store.Event[model.Orphan]) {
		if e.New == nil && e.Old != nil && e.Old.VM != nil {
			wake(e.Old.VM.ClusterID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(r.Store, id)
	if err != nil || !needsFilters(cl) {
		return 0, store.IgnoreNotFound(err)
	}
	nodes, _, err := store.VMs.List(r.Store, store.Query{Index: "clusterId", Value: id})
	if err != nil {
		return 0, err
	}
	var errs []error
	for _, v := range nodes {
		if v.State == model.VMStarted && !v.Deleting && cl.HoldsAddOnAddresses(v) {
			errs = append(errs, r.updateFilter(ctx, w, cl, v))
		}
	}
	if len(cl.RetiredAddresses) > 0 {
		errs = append(errs, w.UpdateLedgers(ctx, func(tx *store.Tx) error { return freeRetired(tx, id) }))
	}
	return 0, errors.Join(errs...)
}

// updateFilter keeps the VM's record a superset of what its filter passes, even if it is interrupted.
func (r *Reconciler) updateFilter(ctx context.Context, w *reconcile.Writer, cl *model.Cluster, v *model.VM) error {
	network := v.Networks[0]
	both := slices.Concat(network.Floating, without(cl.AddOnAddresses(), network.Floating))
	wanted := without(both, cl.RetiredAddresses)
	unfinished := model.ConditionOf(v.Conditions, model.ConditionFilterUpdated).Status == "False"
	if slices.Equal(wanted, network.Floating) && !unfinished {
		return nil
	}
	record := func(reason, message string) error {
		return vms.Change(ctx, w, v.ID, func(v *model.VM) {
			v.Networks[0].Floating = both
			v.Conditions = model.SetCondition(v.Conditions, model.Condition{
				Type: model.ConditionFilterUpdated, Status: "False", Reason: reason, Message: message, Time: r.Now()})
		})
	}
	if !unfinished || !slices.Equal(both, network.Floating) {
		if err := record("Updating", "the address filter is being updated"); err != nil {
			return err
		}
	}
	network.Floating = wanted
	if err := r.setFilter(ctx, v, network); err != nil {
		cause := r.Explain(err)
		return errors.Join(err, record(string(cause.Code), "cannot update the address filter: "+cause.Message))
	}
	return vms.Change(ctx, w, v.ID, func(v *model.VM) {
		v.Networks[0].Floating = wanted
		v.Conditions = slices.DeleteFunc(v.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionFilterUpdated })
	})
}

func (r *Reconciler) setFilter(ctx context.Context, v *model.VM, network model.VMNetwork) error {
	if !network.Filtered {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return r.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		if f, ok := d.(hypervisor.Filters); ok {
			return f.SetFloating(ctx, v.ID, network)
		}
		return nil
	})
}

// freeRetired ends the leases of the retired addresses that no node or orphan can use.
func freeRetired(tx *store.Tx, id string) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	nodes, _, err := store.VMs.List(tx, store.Query{Index: "clusterId", Value: id})
	if err != nil {
		return err
	}
	orphans, _, err := store.Orphans.List(tx, store.Query{Index: "clusterId", Value: id})
	if err != nil {
		return err
	}
	for _, o := range orphans {
		nodes = append(nodes, o.VM)
	}
	free := cl.RetiredAddresses
	for _, v := range nodes {
		free = without(free, v.Networks[0].Floating)
	}
	for _, address := range free {
		lease := model.Lease{SubnetID: cl.SubnetID, Address: address}
		if err := ledger.Leases.Delete(tx, lease.Key()); err != nil {
			return err
		}
	}
	cl.RetiredAddresses = without(cl.RetiredAddresses, free)
	return store.Clusters.Put(tx, cl)
}

func without(all, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(a string) bool { return slices.Contains(unwanted, a) })
}
