package vms

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A VM is halted if it should run, but its host says that it does not. The sweep of the host records that
// in the condition Running, and the VM's own reconciler starts it, so that a slow start delays no other VM.

// shouldRun reports whether a VM is started, and no operation is about to change that.
func shouldRun(v *model.VM) bool {
	return v.State == model.VMStarted && !v.Deleting && !v.PowerOff && v.TaskID == ""
}

// isOff reports whether a VM waits for its reconciler to start it.
func isOff(v *model.VM) bool {
	halt := model.ConditionOf(v.Conditions, ConditionRunning)
	return shouldRun(v) && halt.Status == "False" && halt.Reason != model.ReasonPausedByHost
}

// Sighted acts on the state in which a host has found one of its VMs.
func (r *Reconciler) Sighted(ctx context.Context, w *reconcile.Writer, d hypervisor.Driver, v *model.VM, found hypervisor.VM) error {
	switch {
	case shouldRun(v) && found.Stalled != "":
		paused := model.Condition{Reason: model.ReasonPausedByHost, Message: found.Stalled}
		if err := r.noteHalt(ctx, w, v, paused); err != nil {
			return err
		}
		return r.powerOn(ctx, d, v) // only trying shows whether the cause is gone
	case shouldRun(v) && found.Power == hypervisor.Stopped:
		return r.noteStop(ctx, w, v)
	case v.State == model.VMStarted && found.Power == hypervisor.Running:
		return r.noteRunning(ctx, w, v, found.Booted.UnixMilli())
	case v.State == model.VMSuspended && v.TaskID == "" && found.Power == hypervisor.Stopped:
		return Change(ctx, w, v.ID, func(v *model.VM) { // its memory was lost when the host lost power
			if v.State == model.VMSuspended && v.TaskID == "" {
				v.State = model.VMStopped
			}
		})
	}
	return nil
}

// noteStop has a VM started again. A standalone one gets a task, so that the start takes turns with its user's operations.
func (r *Reconciler) noteStop(ctx context.Context, w *reconcile.Writer, v *model.VM) error {
	if isOff(v) && !v.IsStandalone() {
		w.Wake(noun, v.ID)
		return nil
	}

	r.Log.Info("starting a VM that should run but is stopped", "vm", v.ID, "host", v.Host)
	if v.IsStandalone() {
		return r.beginStart(ctx, w, v)
	}
	return r.noteHalt(ctx, w, v, r.stopped(v))
}

func (r *Reconciler) stopped(v *model.VM) model.Condition {
	return model.Condition{
		Type: ConditionRunning, Status: "False", Time: r.Now(),
		Reason: model.ReasonStopped, Message: v.Name + " has stopped on host " + v.Host + ", and is being started again",
	}
}

func (r *Reconciler) noteHalt(ctx context.Context, w *reconcile.Writer, v *model.VM, halt model.Condition) error {
	if model.ConditionOf(v.Conditions, ConditionRunning).Message == halt.Message {
		return nil
	}

	halt.Type, halt.Status, halt.Time = ConditionRunning, "False", r.Now()
	return Change(ctx, w, v.ID, func(v *model.VM) { v.Conditions = model.SetCondition(v.Conditions, halt) })
}

// noteRunning ends a VM's halt. A node that has booted during its silence gets time for that, but only
// once until its next heartbeat, so that one that keeps crashing is still replaced.
func (r *Reconciler) noteRunning(ctx context.Context, w *reconcile.Writer, v *model.VM, booted int64) error {
	now := r.Now()
	heard := now - r.Tracker.Silent(v.ID, now)
	isFirstBoot := v.IsNode() && heard < booted && booted <= now && v.RestartedTime <= heard
	if !isFirstBoot && model.ConditionOf(v.Conditions, ConditionRunning).Type == "" {
		return nil
	}

	return Change(ctx, w, v.ID, func(v *model.VM) {
		v.Conditions = model.WithoutCondition(v.Conditions, ConditionRunning)
		if isFirstBoot {
			v.RestartedTime = booted
		}
	})
}

// restart starts a node that is off. An attempt changes nothing about its silence.
func (r *Reconciler) restart(ctx context.Context, w *reconcile.Writer, v *model.VM) error {
	err := r.Sessions.Do(ctx, v.HostID, func(d hypervisor.Driver) error { return r.powerOn(ctx, d, v) })
	if err == nil {
		return r.noteRunning(ctx, w, v, r.Now())
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return err
	}

	cause := cannotStart(v, r.Explain(err))
	return errors.Join(cause, r.noteHalt(context.WithoutCancel(ctx), w, v, refusedStart(cause)))
}

// cannotStart adds the names of the host and the VM to the error of a start.
func cannotStart(v *model.VM, cause *model.Error) *model.Error {
	why := cause.Message
	if _, rest, repeats := strings.Cut(why, " could not start VM "+v.Instance()+": "); repeats {
		why = rest
	}

	named := model.Errorf(cause.Code, "host %s cannot start %s: %s", v.Host, v.Name, why)
	return named.WithAction("%s", cause.Action)
}

func refusedStart(cause *model.Error) model.Condition {
	return model.Condition{Type: ConditionRunning, Status: "False", Reason: model.ReasonCannotStart, Message: cause.Message, Action: cause.Action}
}

// powerOn starts or resumes a VM that should run, without a task.
func (r *Reconciler) powerOn(ctx context.Context, d hypervisor.Driver, was *model.VM) error {
	if err := d.StartVM(ctx, was.Instance()); err != nil {
		return err
	}

	v, err := store.VMs.Get(r.Store, was.ID)
	if err != nil || !v.PowerOff && v.State != model.VMStopped {
		return store.IgnoreNotFound(err)
	}
	return d.StopVM(ctx, v.Instance(), stopGrace) // a power-off was requested in the meantime
}
