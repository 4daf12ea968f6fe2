// Package teardown carries out the deletion of a cluster, and keeps what it takes to undo that.
package teardown

import (
	"cmp"
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// StepDeleteVMs is the step of a deletion that waits for the cluster's nodes to go.
const StepDeleteVMs = "DELETE_CLUSTER_DELETE_VMS"

// Remover deletes clusters.
type Remover struct {
	tasks.Base
	Ledger *ledger.Ledger
	Types  deployment.Types
	View   func(*model.Cluster) (kind.View, error)
	// Erase deletes the secrets and the history of a cluster that is not kept.
	Erase func(tx *store.Tx, clusterID string) error
}

// Delete deletes the VMs of a cluster, then forgets the cluster and returns its quota.
func (r Remover) Delete(ctx context.Context, w *reconcile.Writer, cl *model.Cluster) error {
	left, _, err := store.VMs.List(r.Store, store.Query{Index: "clusterId", Value: cl.ID})
	if err != nil {
		return err
	}
	if newest := r.newestDisks(cl, left); len(newest) > 0 && cl.Undo.Newest == nil {
		return w.Update(ctx, func(tx *store.Tx) error { return noteNewest(tx, cl.ID, newest) })
	}

	why := ""
	for _, v := range inOrderOfDeletion(cl, left) {
		if v.Deleting {
			why = cmp.Or(why, vms.ConditionSuffix(v))
		} else if err := vms.Change(ctx, w, v.ID, func(v *model.VM) { v.Deleting, v.Conditions = true, nil }); err != nil {
			return err
		}
	}
	if len(left) > 0 {
		return w.Update(ctx, func(tx *store.Tx) error {
			return r.ChangeOpen(tx, cl.ID, model.OpDeleteCluster, func(t *model.Task) {
				tasks.SetStep(t, StepDeleteVMs, model.TaskStarted, model.Count(len(left), "VM")+" left"+why, nil, r.Now())
			})
		})
	}
	if n, err := (disks.Gate{Base: r.Base, Ledger: r.Ledger}).ReleaseVolumes(ctx, w, cl); n > 0 || err != nil {
		return err
	}
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error { return r.Forget(tx, cl.ID) })
}

// Forget removes the records of a cluster whose VMs are all gone, and returns its quota, in
// one transaction.
func (r Remover) Forget(tx *store.Tx, id string) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if n, err := store.VMs.Count(tx, store.Query{Index: "clusterId", Value: id}); err != nil || n > 0 {
		return err
	}
	p, err := store.Projects.Get(tx, cl.ProjectID)
	if err != nil {
		return err
	}
	if err := r.Ledger.ReturnQuota(p, cl.Reserved); err != nil {
		return err
	}
	floating := addons.Leases(cl)
	names := []string{kind.EndpointAddress} // a cluster can be deleted even if its kind does not load
	if k, err := r.Types.KindOf(cl); err == nil {
		names = k.Addresses(cl)
	}
	for _, name := range names {
		if a := cl.ExtendedProperties[admission.AddressProperty(name)]; a != "" {
			floating = append(floating, model.Lease{SubnetID: cl.SubnetID, Address: a, OwnerID: id})
		}
	}
	if err := ledger.ReturnFloating(tx, id, floating); err != nil {
		return err
	}
	if cl.ProviderID != "" { // the provider must remove this cluster's data
		other, err := store.Clusters.Get(tx, cl.ProviderID)
		if err == nil {
			other.FormerUsers = append(other.FormerUsers, id)
			err = store.Clusters.Put(tx, other)
		}
		if store.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return errors.Join(
		r.ChangeOpen(tx, id, model.OpDeleteCluster, func(t *model.Task) {
			tasks.SetStep(t, StepDeleteVMs, model.TaskCompleted, "", nil, r.Now()) // clears "N VMs left"
			tasks.End(t, nil, r.Now())
		}),
		store.Projects.Put(tx, p),
		r.keepOrErase(tx, cl),
		store.Clusters.Delete(tx, id))
}
