package vms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// noun is the name under which VMs are reconciled.
const noun = "vm"

const (
	// stopGrace is the shutdown grace period, in seconds, of a VM that is being deleted. Such a VM
	// has nothing to save.
	stopGrace = 0
	// ConditionCreated is False while attempts to create a VM fail.
	ConditionCreated = "Created"
	// ConditionPresent is False while the host of a started VM says that it has no such VM.
	ConditionPresent = "Present"
	// ConditionRunning exists, and is False, while the host says that a VM that should run does not.
	ConditionRunning = "Running"
	// ConditionPoweredOff is False while a VM that must not run cannot be powered off.
	ConditionPoweredOff = "PoweredOff"
	// StrandedAfter is how long a host can be unreachable before its pending nodes are created
	// elsewhere.
	StrandedAfter = time.Minute
)

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun. A VM belongs to its host: one replica alone creates VMs
// on a host, copies images there for them, and checks its health.
func (r *Reconciler) Place(id string) (string, bool) {
	v, err := store.VMs.Get(r.Store, id)
	if err != nil {
		return "", false
	}
	return v.HostID, true
}

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.VMs, func(v *model.VM) string { return v.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		switch {
		case e.New == nil:
		case e.Old != nil && e.New.Deleting && !e.Old.Deleting:
			w.Restart(e.ID) // cancel any creation in progress
		case e.Old == nil || e.Old.State != e.New.State || e.Old.PowerOff != e.New.PowerOff, isOff(e.New) && !isOff(e.Old):
			// Ignore other condition changes, or a failed attempt would cancel its own backoff.
			w.Wake(e.ID)
		}
	})
	r.followHosts(w, func(v *model.VM) bool { return v.Deleting || v.PowerOff || v.State == model.VMCreating })
}

// followHosts restarts the work that waits for a host whenever its reachability changes, so
// that the work is retried or fails immediately.
func (r *Reconciler) followHosts(w *reconcile.Waker, waits func(*model.VM) bool) {
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.Old.Answers() == e.New.Answers() && e.New != nil || !w.Owns(e.ID) {
			return
		}
		vms, _, err := store.VMs.List(r.Store, store.Query{Index: "hostId", Value: e.ID})
		if err != nil {
			r.Log.Error("cannot list VMs", "error", err)
		}
		for _, v := range vms {
			if waits(v) {
				w.Restart(v.ID)
			}
		}
	})
}

// Reconcile creates, restarts, powers off or deletes a VM.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	v, err := store.VMs.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}

	// A creation sets its limit once the host has the image.
	if v.Deleting || v.State != model.VMCreating {
		limited, cancel := context.WithTimeout(ctx, hosts.OperationTimeout)
		defer cancel()
		ctx = limited
	}

	switch {
	case v.Deleting && v.Undo.IsSet():
		return 0, w.UpdateLedgers(ctx, func(tx *store.Tx) error { return r.keep(tx, id) })
	case v.Deleting:
		err = r.delete(ctx, w, v)
		if err == nil || errors.Is(ctx.Err(), context.Canceled) {
			break
		}
		cause := r.Explain(err)
		// The condition's timestamp marks the first failure.
		if since := model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time; since > 0 && r.Now()-since >= hosts.OrphanAfter.Milliseconds() {
			r.Log.Warn("cannot delete VM; it becomes an orphan", "vm", v.ID, "host", v.Host, "error", err)
			return 0, r.abandon(context.WithoutCancel(ctx), w, v.ID, cause)
		}
		err = errors.Join(err, r.setCondition(ctx, w, v.ID, hosts.ConditionDeleted, cause))
	case v.Loading: // a restore creates it
	case v.State == model.VMCreating && AwaitsRoom(r.Store, v):
		return ledger.RoomInterval, nil
	case v.State == model.VMCreating:
		err = r.create(ctx, w, v)
	case v.PowerOff && v.State == model.VMStarted:
		if err = r.powerOff(ctx, w, v); err != nil {
			err = errors.Join(err, r.setCondition(ctx, w, v.ID, ConditionPoweredOff, r.Explain(err)))
		}
	case isOff(v) && !v.IsStandalone():
		err = r.restart(ctx, w, v)
	}
	if hosts.Failed(err) {
		w.Wake(hosts.Noun, v.HostID) // check whether the whole host is down
	}
	return 0, err
}

func (r *Reconciler) create(ctx context.Context, w *reconcile.Writer, v *model.VM) error {
	watch := &stopwatch{now: r.Now, last: r.Now()}
	err := r.createOnHost(ctx, w, v, watch)
	switch {
	case err != nil:
	case v.IsNode():
		r.Tracker.Launched(v.ID, r.Now())
		return w.Update(ctx, func(tx *store.Tx) error { return markLaunched(tx, v.ID, watch.laps) })
	default:
		return r.endTask(ctx, w, v, nil, func(tx *store.Tx, v *model.VM) error {
			v.State, v.Conditions, v.HostTask = model.VMStopped, nil, ""
			return r.showProgress(tx, v, "")
		})
	}
	if ctx.Err() != nil && !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	cause := r.Explain(err)
	// Count from the first failure, because a slow image copy or clone is not one.
	failing := cmp.Or(model.ConditionOf(v.Conditions, ConditionCreated).Time, r.Now())
	if hosts.IsFinal(cause.Code) || r.Now()-failing > hosts.CreateDeadline.Milliseconds() {
		r.Log.Error("cannot create VM", "vm", v.ID, "host", v.Host, "error", err)
		failed := func(v *model.VM) { v.State, v.Error, v.HostTask = model.VMError, cause, "" }
		if v.IsNode() {
			return Change(context.WithoutCancel(ctx), w, v.ID, failed)
		}
		return r.endTask(context.WithoutCancel(ctx), w, v, cause, func(_ *store.Tx, v *model.VM) error {
			failed(v)
			return nil
		})
	}
	// The error may be temporary. Show it in a condition and retry.
	return errors.Join(err, r.setCondition(ctx, w, v.ID, ConditionCreated, cause), r.showRetry(ctx, w, v, cause))
}

// showRetry tells those who wait for a standalone VM why its creation takes long.
func (r *Reconciler) showRetry(ctx context.Context, w *reconcile.Writer, v *model.VM, cause *model.Error) error {
	if v.IsNode() {
		return nil
	}
	return w.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		return r.showProgress(tx, v, "trying again: "+cause.Message)
	})
}

func (r *Reconciler) showProgress(tx *store.Tx, v *model.VM, progress string) error {
	return r.ChangeOpen(tx, v.ID, opCreate, func(t *model.Task) { tasks.SetStep(t, stepCreate, model.TaskStarted, progress, nil, r.Now()) })
}

// createOnHost creates a VM on its host, and starts it if it is a node. Every step can be repeated.
func (r *Reconciler) createOnHost(ctx context.Context, w *reconcile.Writer, v *model.VM, watch *stopwatch) error {
	if v.WasSpare {
		return r.adopt(ctx, v, watch)
	}
	h, err := store.Hosts.Get(r.Store, v.HostID)
	if err != nil {
		return err
	}
	d, err := r.Sessions.Reach(ctx, h)
	if err != nil {
		return err
	}
	// The cluster waits for the addresses, so they come before the image.
	if v, err = r.withAddresses(ctx, w, d, v); err != nil {
		return err
	}
	if err := r.Images.Copy(ctx, w, v.SourceImageID, h); err != nil {
		return err
	}
	watch.lap("Wait for the image on the host")

	ctx, cancel := context.WithTimeout(ctx, hosts.OperationTimeout)
	defer cancel()

	spec, err := r.Describe(v)
	if err != nil {
		return err
	}
	spec.Task = v.HostTask
	spec.RecordTask = func(ctx context.Context, ref string) error {
		return Change(ctx, w, v.ID, func(v *model.VM) { v.HostTask = ref })
	}
	if v.IsNode() {
		if spec.UserData, err = r.Nodes.UserData(v); err != nil {
			return err
		}
	}
	_, err = d.CreateVM(ctx, spec)
	if err != nil && !hosts.Failed(err) && !hosts.IsFinal(model.AsError(err).Code) {
		// Someone may have deleted the host's copy of the image. Restore it for the next attempt.
		return errors.Join(r.Images.Ensure(ctx, w, v.SourceImageID, h), err)
	}
	if err != nil || !v.IsNode() {
		return err
	}
	watch.lap("Create the VM")
	defer watch.lap("Start the VM")
	return d.StartVM(ctx, v.ID)
}

// Describe describes a VM to its host. A node's user data is not part of it.
func (r *Reconciler) Describe(v *model.VM) (hypervisor.VMSpec, error) {
	spec := r.spec(v)
	err := r.setGroups(&spec, v)
	return spec, err
}

// spec is like Describe, without the groups.
func (r *Reconciler) spec(v *model.VM) hypervisor.VMSpec {
	spec := hypervisor.VMSpec{
		ID: v.Instance(), GuestID: cmp.Or(v.GuestID, v.ID), Name: v.Name, ImageID: v.SourceImageID,
		Resources: v.Reserved, Size: v.Size, Datastore: v.Datastore,
		Networks: v.Networks, UserData: []byte(v.UserData), Node: v.IsNode(), Owner: r.Owner,
		Devices: v.Devices, Environment: v.Environment, Tags: map[string]string{"project": v.ProjectID},
	}
	if v.IsNode() {
		spec.Tags["role"], spec.Workload = v.Role, v.Workload
	}
	if v.ClusterID != "" {
		spec.Tags["cluster"] = v.ClusterID
	}
	for _, disk := range v.OwnDisks() {
		size := int64(disk.CapacityGB) << 30
		spec.Resources.Disk -= size
		spec.Disks = append(spec.Disks, hypervisor.DiskAt{Path: disk.Path, DiskSpec: hypervisor.DiskSpec{
			ID: disk.ID, Name: disk.Name, Size: size, Datastore: v.Datastore, Owner: r.Owner}})
	}
	return spec
}

// setGroups sets the names under which a host files a VM, and the VM's anti-affinity group.
func (r *Reconciler) setGroups(spec *hypervisor.VMSpec, v *model.VM) error {
	project, err := store.Projects.Get(r.Store, v.ProjectID)
	if err != nil {
		return err
	}
	spec.Tenant, spec.Project = "_warm", project.Name // no tenant can have this name
	if project.WarmFor == "" {
		tenant, err := store.Tenants.Get(r.Store, project.TenantID)
		if err != nil {
			return err
		}
		spec.Tenant = tenant.Name
	}
	if v.ClusterID == "" {
		return nil
	}
	cl, err := store.Clusters.Get(r.Store, v.ClusterID)
	if err != nil {
		return err
	}
	spec.Cluster = cl.Name
	spec.StrictlyApart = cl.AntiAffinity == model.StrictAntiAffinity
	if v.Pool == "" || v.Pool == model.ServiceGroup || spec.StrictlyApart {
		spec.Apart = cl.ID + "-" + v.Role
	}
	return nil
}

// IsStranded reports whether a VM is waiting to be created on a host that has been unreachable
// for StrandedAfter. The VM may already exist there, so it must still be deleted. A host with a
// renewed certificate is not down, so its VMs wait for the operator.
func (r *Reconciler) IsStranded(v *model.VM) bool {
	if v.State != model.VMCreating || v.Deleting {
		return false
	}
	h, err := store.Hosts.Get(r.Store, v.HostID)
	return err == nil && h.Unreachable() != nil && h.PresentedFingerprint == "" &&
		r.Now()-model.ConditionOf(h.Conditions, model.ConditionReachable).Time >= StrandedAfter.Milliseconds()
}

// powerOff stops a VM that must not run any more.
func (r *Reconciler) powerOff(ctx context.Context, w *reconcile.Writer, v *model.VM) error {
	err := r.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error { return d.StopVM(ctx, v.Instance(), stopGrace) })
	if errors.Is(err, store.ErrNotFound) {
		return nil // the host was deleted
	}
	if err != nil && !errors.Is(err, hypervisor.ErrNotFound) {
		return err
	}
	return Change(ctx, w, v.ID, func(v *model.VM) { v.State = model.VMStopped })
}

// setCondition records why an operation on a VM failed while it is being retried.
func (r *Reconciler) setCondition(ctx context.Context, w *reconcile.Writer, id, condition string, cause *model.Error) error {
	return w.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		v.Conditions = model.SetCondition(v.Conditions, model.Condition{
			Type: condition, Status: "False", Reason: string(cause.Code), Message: cause.Message, Action: cause.Action, Time: r.Now(),
		})
		return store.VMs.Put(tx, v)
	})
}

// ConditionSuffix describes the last condition of a VM, to be appended to a message, or returns "".
func ConditionSuffix(v *model.VM) string {
	if len(v.Conditions) == 0 {
		return ""
	}
	return fmt.Sprintf("; VM %s on host %s: %s", v.Name, v.Host, v.Conditions[len(v.Conditions)-1].Message)
}

// Change changes a VM unless it is gone or being deleted.
func Change(ctx context.Context, w *reconcile.Writer, id string, change func(*model.VM)) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, id)
		if err != nil || v.Deleting {
			return store.IgnoreNotFound(err)
		}
		change(v)
		return store.VMs.Put(tx, v)
	})
}

// delete removes a VM from its host, then from the store with everything it held.
func (r *Reconciler) delete(ctx context.Context, w *reconcile.Writer, v *model.VM) error {
	err := r.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error {
		if err := r.detachVolumes(ctx, d, v); err != nil {
			return err
		}
		return Remove(ctx, d, v.Instance())
	})
	if err != nil && !errors.Is(err, store.ErrNotFound) { // if the host was deleted, we cannot reach what was on it
		return err
	}
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, v.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if err := ledger.ReleaseVM(tx, v); err != nil {
			return err
		}

		return r.forget(tx, v)
	})
}

// Remove removes a VM from its host.
func Remove(ctx context.Context, d hypervisor.Driver, id string) error {
	if err := d.StopVM(ctx, id, stopGrace); err != nil && !errors.Is(err, hypervisor.ErrNotFound) {
		return err
	}
	return d.DeleteVM(ctx, id)
}

// forget deletes a VM's record, releases its quota and ends its deletion task. It does not
// release host capacity or addresses.
func (r *Reconciler) forget(tx *store.Tx, v *model.VM) error {
	if err := r.Ledger.ReturnVM(tx, v); err != nil {
		return err
	}
	if err := r.releaseVolumes(tx, v); err != nil {
		return err
	}
	if err := r.EndOpen(tx, v.ID, opDelete, nil); err != nil {
		return err
	}
	if err := nodes.Forget(tx, v.ID); err != nil {
		return err
	}

	return store.VMs.Delete(tx, v.ID)
}

// abandon turns a VM that cannot be deleted into an orphan. Its deletion is complete for the
// user, but its capacity and addresses stay reserved until it is known to be gone.
func (r *Reconciler) abandon(ctx context.Context, w *reconcile.Writer, id string, cause *model.Error) error {
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		now := r.Now()
		o := &model.Orphan{
			Meta:   model.Meta{ID: v.Instance(), Kind: "orphan", Name: v.Name, CreatedTime: v.CreatedTime},
			HostID: v.HostID, Host: v.Host, Cause: model.OrphanNotDeleted, Since: now, RemoveAfter: now, Error: cause, VM: v,
		}
		return errors.Join(store.Orphans.Put(tx, o), r.forget(tx, v))
	})
}
