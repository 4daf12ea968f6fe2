package docker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// reconciler keeps the plans of a project's machines up to date, and removes what requests have left behind.
// Its objects are projects.
type reconciler struct{ tasks.Base }

// Name implements reconcile.Noun.
func (reconciler) Name() string { return "containers" }

// Place implements reconcile.Noun.
func (reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r reconciler) IDs() ([]string, error) {
	ofContainers, err1 := reconcile.IDs(r.Store, containers, func(c *spec.Container) string { return c.ProjectID })
	ofNetworks, err2 := reconcile.IDs(r.Store, networks, func(n *spec.Network) string { return n.ProjectID })
	ofVolumes, err3 := reconcile.IDs(r.Store, volumes, func(v *spec.Volume) string { return v.ProjectID })
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(ofContainers, ofNetworks, ofVolumes)))), errors.Join(err1, err2, err3)
}

// Watch implements reconcile.Noun.
func (r reconciler) Watch(w *reconcile.Waker) {
	wakeFor := func(machineID string) {
		if c, err := containers.Get(r.Store, machineID); err == nil {
			w.Wake(c.ProjectID)
		}
	}
	reconcile.Follow(w, containers, func(e store.Event[spec.Container]) {
		if c := cmp.Or(e.New, e.Old); c != nil {
			w.Wake(c.ProjectID)
		}
	})
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) { wakeFor(e.ID) })
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if spec.IsGone(e.New) {
			wakeFor(e.ID)
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		if v, err := volumes.Get(r.Store, e.ID); err == nil && e.New == nil {
			w.Wake(v.ProjectID)
		}
	})
	reconcile.Follow(w, store.Deleted, func(e store.Event[model.Deleted]) {
		if v, err := volumes.Get(r.Store, e.ID); err == nil && e.New == nil {
			w.Wake(v.ProjectID)
		}
	})
	reconcile.Follow(w, store.Projects, func(e store.Event[model.Project]) {
		if e.New == nil {
			w.Wake(e.ID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (r reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, projectID string) (again time.Duration, err error) {
	for _, c := range inProject(r.Store, containers, projectID) {
		if c.HeldUntil > r.Now() {
			again = holdTime / 2
		}
		if r.isOver(r.Store, c) {
			err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error {
				if now, err := containers.Get(tx, c.MachineID); err != nil || !r.isOver(tx, now) {
					return store.IgnoreNotFound(err)
				}
				return discard(tx, c.MachineID)
			}))
		}
	}
	return again, errors.Join(err, r.tellMachines(ctx, w, projectID), r.forgetLeftovers(ctx, w, projectID))
}

// isOver reports whether a machine is gone, or has neither a container nor a request that uses it.
func (r reconciler) isOver(from store.Reader, c *spec.Container) bool {
	if v, err := store.VMs.Get(from, c.MachineID); err != nil || v.Deleting {
		return store.IgnoreNotFound(err) == nil
	}
	report, _ := nodes.Reports.Get(r.Store, c.MachineID) // nil until it has registered
	return (c.ID == "" || spec.IsGone(report)) && c.HeldUntil <= r.Now()
}

// tellMachines stores the plans that have changed.
func (r reconciler) tellMachines(ctx context.Context, w *reconcile.Writer, projectID string) (failures error) {
	var changed []*plan.Plan
	all := members(r.Store, projectID)
	for _, m := range all {
		p, err := r.newPlan(m, all)
		if failures = errors.Join(failures, err); p != nil {
			changed = append(changed, p)
		}
	}
	return errors.Join(failures, tasks.InBatches(changed, func(batch []*plan.Plan) error {
		return w.Update(ctx, func(tx *store.Tx) (err error) {
			for _, p := range batch {
				if _, gone := store.VMs.Get(tx, p.NodeID); gone == nil {
					err = errors.Join(err, nodes.Plans.Put(tx, p))
				}
			}
			return err
		})
	}))
}

// newPlan returns nil if a machine has the right plan, or cannot have one yet.
func (r reconciler) newPlan(m spec.Member, all []spec.Member) (*plan.Plan, error) {
	v, err := store.VMs.Get(r.Store, m.MachineID)
	if err != nil || v.AwaitsAddresses() {
		return nil, store.IgnoreNotFound(err)
	}
	told, _ := nodes.Plans.Get(r.Store, v.ID)
	told = cmp.Or(told, &plan.Plan{})
	steps := spec.RoleSteps(told)
	if len(steps) == 0 {
		if steps, err = solo.Steps(r.Base, spec.Role, v, nil); err != nil {
			return nil, err
		}
	}
	wanted := &plan.Plan{NodeID: v.ID, Hostname: told.Hostname, Steps: slices.Concat(steps, spec.NetworkSteps(m, all)), Observe: spec.Observations(m.Container)}
	if wanted.Hash() == told.Hash() {
		return nil, nil
	}
	return wanted, nil
}

// forgetLeftovers looks after the volumes whose disks are gone, and deletes the networks of a project that is.
func (r reconciler) forgetLeftovers(ctx context.Context, w *reconcile.Writer, projectID string) (err error) {
	for _, v := range inProject(r.Store, volumes, projectID) {
		_, gone := store.Disks.Get(r.Store, v.DiskID)
		if _, ended := store.Deleted.Get(r.Store, v.DiskID); gone != nil && (v.FormerName == "" || ended != nil) {
			err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return followDisk(tx, v.DiskID) }))
		}
	}
	if _, gone := store.Projects.Get(r.Store, projectID); !errors.Is(gone, store.ErrNotFound) {
		return err
	}
	for _, n := range inProject(r.Store, networks, projectID) {
		err = errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return store.IgnoreNotFound(networks.Delete(tx, n.ID)) }))
	}
	return err
}
