package vms

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// OpStart is the operation that starts a VM.
const OpStart = "START_VM"

// The other operations on VMs.
const (
	opCreate      = "CREATE_VM"
	opDelete      = "DELETE_VM"
	opStop        = "STOP_VM"
	opRestart     = "RESTART_VM"
	opSuspend     = "SUSPEND_VM"
	opResume      = "RESUME_VM"
	opResize      = "RESIZE_VM"
	opAttachDisk  = "ATTACH_DISK"
	opDetachDisk  = "DETACH_DISK"
	opCreateImage = "CREATE_VM_IMAGE"

	stepReserve = "RESERVE_RESOURCE"
	stepCreate  = "CREATE_VM"
)

const (
	// shutdownGrace is how many seconds a VM has to shut down before it is stopped by force.
	shutdownGrace = 30
	// WorkDeadline is how long an operation waits for a host that does not answer.
	WorkDeadline = time.Minute
	// workTimeout bounds one attempt at an operation, including the copy of a disk.
	workTimeout = 6 * time.Hour
	// ConditionResized is False until the host has applied the VM's new flavor, which happens at
	// the next start at the latest.
	ConditionResized = "Resized"
)

// job is one attempt to carry out the task of a VM.
type job struct {
	*Reconciler
	w    *reconcile.Writer
	host hypervisor.Driver
	vm   *model.VM
	task *model.Task
}

// operation describes an operation on a VM.
type operation struct {
	// from are the states in which the operation is allowed. to is the state after it, empty
	// if it does not change.
	from []model.VMState
	to   model.VMState
	do   func(ctx context.Context, j *job) error
	// needs is empty if every host can do it.
	needs model.Capability
	// end, if any, records more about the outcome. cause is nil after success.
	end func(tx *store.Tx, v *model.VM, cause *model.Error) error
}

var operations = map[string]operation{
	OpStart: {from: []model.VMState{model.VMStopped}, to: model.VMStarted,
		do: func(ctx context.Context, j *job) error {
			if model.ConditionOf(j.vm.Conditions, ConditionResized).Status == "False" {
				if err := resize(ctx, j); err != nil {
					return err
				}
			}
			return j.host.StartVM(ctx, j.vm.Instance())
		},
		end: func(_ *store.Tx, v *model.VM, cause *model.Error) error {
			if cause == nil || hosts.Failed(cause) {
				return nil
			}

			if v.State == model.VMStarted { // it ran before its host went down, so nobody waits for this task
				v.Conditions = model.SetCondition(v.Conditions, refusedStart(cannotStart(v, cause)))
			}
			v.State = model.VMStopped
			return nil
		}},
	opResize: {from: []model.VMState{model.VMStopped}, needs: model.CapabilityResize, do: resize, end: endResize},
	opStop: {from: []model.VMState{model.VMStarted, model.VMSuspended}, to: model.VMStopped,
		do: func(ctx context.Context, j *job) error {
			err := j.host.StopVM(ctx, j.vm.Instance(), shutdownGrace)
			if errors.Is(err, hypervisor.ErrNotFound) {
				return nil // a VM that is missing from its host counts as stopped, so it can be deleted
			}
			return err
		}},
	opRestart: {from: []model.VMState{model.VMStarted}, to: model.VMStarted,
		do: func(ctx context.Context, j *job) error {
			if err := j.host.StopVM(ctx, j.vm.Instance(), shutdownGrace); err != nil {
				return err
			}
			return j.host.StartVM(ctx, j.vm.Instance())
		}},
	opSuspend: {from: []model.VMState{model.VMStarted}, to: model.VMSuspended, needs: model.CapabilitySuspend,
		do: func(ctx context.Context, j *job) error { return j.host.SuspendVM(ctx, j.vm.Instance()) }},
	opResume: {from: []model.VMState{model.VMSuspended}, to: model.VMStarted,
		do: func(ctx context.Context, j *job) error { return j.host.StartVM(ctx, j.vm.Instance()) }},
	opAttachDisk:  {from: []model.VMState{model.VMStarted, model.VMStopped, model.VMSuspended}, needs: model.CapabilityDisks, do: attachDisks, end: endAttach},
	opDetachDisk:  {from: []model.VMState{model.VMStarted, model.VMStopped, model.VMSuspended, model.VMError}, do: detachDisks, end: endDetach},
	opCreateImage: {from: []model.VMState{model.VMStopped}, needs: model.CapabilityImagesOfVMs, do: createImage},
}

func resize(ctx context.Context, j *job) error {
	return j.host.ResizeVM(ctx, j.vm.Instance(), j.spec(j.vm).Resources)
}

// endResize records that the host has not applied the new flavor yet.
func endResize(_ *store.Tx, v *model.VM, cause *model.Error) error {
	if cause != nil {
		v.Conditions = model.SetCondition(v.Conditions, model.Condition{Type: ConditionResized, Status: "False", Reason: "HostFailed",
			Message: "the VM gets the resources of flavor " + v.Flavor + " when it is started"})
	}
	return nil
}

// Work runs the operations that users request on VMs. It is a separate noun with its own
// workers, because an operation can take as long as copying a disk.
type Work struct{ *Reconciler }

// Name implements reconcile.Noun.
func (Work) Name() string { return "work" }

// IDs implements reconcile.Noun.
func (r Work) IDs() ([]string, error) {
	all, _, err := store.VMs.List(r.Store, store.Query{})
	var ids []string
	for _, v := range all {
		if v.TaskID != "" {
			ids = append(ids, v.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (r Work) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.New != nil && e.New.TaskID != "" && (e.Old == nil || e.Old.TaskID != e.New.TaskID || e.New.Deleting) {
			w.Restart(e.ID) // the previous task is obsolete
		}
	})
	r.followHosts(w, func(v *model.VM) bool { return v.TaskID != "" })
}

// Reconcile carries out the task of a VM, if it has one.
func (r Work) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	v, err := store.VMs.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	if v.TaskID == "" || v.Deleting || v.State == model.VMCreating {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	t, err := store.Tasks.Get(r.Store, v.TaskID)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	op, known := operations[t.Operation]
	if !known || t.State.Finished() {
		return 0, nil
	}
	j := &job{Reconciler: r.Reconciler, w: w, vm: v, task: t}
	if err = j.run(ctx, op); hosts.Failed(err) {
		w.Wake(hosts.Noun, v.HostID) // check whether the whole host is down
	}
	return 0, err
}

func (j *job) run(ctx context.Context, op operation) error {
	if j.task.State == model.TaskQueued { // otherwise it already shows what it is doing or waiting for
		if err := j.report(ctx, ""); err != nil {
			return err
		}
	}
	h, err := store.Hosts.Get(j.Store, j.vm.HostID)
	if err != nil {
		return err
	}
	j.host, err = j.Sessions.Reach(ctx, h)
	if err == nil {
		err = op.do(ctx, j)
	}
	switch {
	case err == nil:
		return j.endTask(ctx, j.w, j.vm, nil, func(tx *store.Tx, v *model.VM) error {
			if op.to != "" {
				v.State = op.to
			}
			if !v.IsNode() { // a cluster relies on them to replace a lost node
				v.Conditions = nil
			}
			if op.end != nil {
				return op.end(tx, v, nil)
			}
			return nil
		})
	case ctx.Err() != nil && !errors.Is(ctx.Err(), context.DeadlineExceeded):
		return err // the server is stopping, or the task was cancelled
	case !hosts.IsRefused(err) && j.Now()-j.task.QueuedTime < WorkDeadline.Milliseconds():
		return errors.Join(err, j.report(context.WithoutCancel(ctx), j.Explain(err).Message))
	}
	cause := j.Explain(err)
	if errors.Is(err, hypervisor.ErrNotFound) && cause.Code != model.CodeDiskNotFound {
		cause = model.Errorf(model.CodeVMNotFound, "host %s no longer has VM %s, or the disk", j.vm.Host, j.vm.Name).With("id", j.vm.ID).
			WithAction("check the host; if the VM or disk is gone, delete it in Pleiad too")
	}
	j.Log.Warn("an operation on a VM failed", "vm", j.vm.ID, "operation", j.task.Operation, "error", err)
	return j.endTask(context.WithoutCancel(ctx), j.w, j.vm, cause, func(tx *store.Tx, v *model.VM) error {
		if op.end != nil {
			return op.end(tx, v, cause)
		}
		return nil
	})
}

// report shows the progress of the job in its task.
func (j *job) report(ctx context.Context, progress string) error {
	return j.w.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Tasks.Get(tx, j.task.ID)
		if err != nil || now.State.Finished() || !tasks.SetStep(now, j.task.Operation, model.TaskStarted, progress, nil, j.Now()) {
			return store.IgnoreNotFound(err)
		}
		return store.Tasks.Put(tx, now)
	})
}

// endTask ends a VM's task and applies change to the VM. A nil cause means success.
func (r *Reconciler) endTask(ctx context.Context, w *reconcile.Writer, v *model.VM, cause *model.Error, change func(*store.Tx, *model.VM) error) error {
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		now, err := store.VMs.Get(tx, v.ID)
		if err != nil || now.Deleting || now.TaskID != v.TaskID {
			return store.IgnoreNotFound(err)
		}
		if err := change(tx, now); err != nil {
			return err
		}
		now.TaskID = ""
		return errors.Join(store.VMs.Put(tx, now), tasks.EndByID(tx, v.TaskID, cause, r.Now()))
	})
}

// beginStart creates a start task for a VM that should be running.
func (r *Reconciler) beginStart(ctx context.Context, w *reconcile.Writer, was *model.VM) error {
	task := r.NewTask(OpStart, model.Entity{ID: was.ID, Kind: "vm"}, OpStart)
	return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, was.ID)
		if err != nil || v.State != model.VMStarted || v.Deleting || v.TaskID != "" {
			return store.IgnoreNotFound(err)
		}
		v.TaskID, v.Conditions = task.ID, model.SetCondition(v.Conditions, r.stopped(v))
		return errors.Join(tasks.SetProject(tx, task, v.ProjectID), store.VMs.Put(tx, v), store.Tasks.Put(tx, task))
	})
}
