package vspheretest

import (
	"errors"
	"io/fs"
	"reflect"
	"sync"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

// taskWatcher tracks the tasks that the simulator runs in goroutines, so that they can end
// before the next request starts.
type taskWatcher struct {
	running sync.WaitGroup
	started sync.Map // *simulator.Task by reference
}

func (*taskWatcher) Reference() reference                       { return reference{Type: "TaskWatcher", Value: "watcher"} }
func (*taskWatcher) RemoveObject(*simulator.Context, reference) {}

func (w *taskWatcher) PutObject(_ *simulator.Context, o mo.Reference) {
	if t, ok := o.(*simulator.Task); ok && t.Execute != nil {
		w.running.Add(1)
		w.started.Store(t.Self, t)
	}
}

func (w *taskWatcher) UpdateObject(_ *simulator.Context, o mo.Reference, changes []types.PropertyChange) {
	if t, ok := o.(*mo.Task); ok && changes[0].Name == "info.completeTime" {
		if _, ok := w.started.Load(t.Self); ok {
			w.running.Done()
		}
	}
}

func (w *taskWatcher) settle() {
	w.running.Wait()
	for ref, t := range w.started.Range {
		t.(*simulator.Task).Wait() // until all other handlers have seen the update
		w.started.Delete(ref)
	}
}

// await returns the outcome of the simulator's task that a method has just started.
func await(s *Server, answer soap.HasFault) (types.AnyType, types.BaseMethodFault) {
	s.watcher.settle()
	ref := reflect.ValueOf(answer).Elem().FieldByName("Res").Elem().FieldByName("Returnval").Interface().(reference)
	info := s.objects.Get(ref).(*simulator.Task).Info
	s.objects.Remove(s.internal(), ref)
	if info.Error != nil {
		return nil, info.Error.Fault
	}
	return info.Result, nil
}

type work func() (types.AnyType, types.BaseMethodFault)

// newTask returns a running task, and the function that does its work and ends it.
func (o *override) newTask(ctx *simulator.Context, entity reference, do work) (reference, func()) {
	t := simulator.CreateTask(entity, "override", nil)
	t.Info.State = types.TaskInfoStateRunning
	ctx.Map.Put(t)
	t.Info.Key, t.Info.Task = t.Self.Value, t.Self
	failure := o.s.current.Error
	return t.Self, func() {
		info := t.Info
		if ctx.Map.Get(entity) == nil {
			failure = &types.ManagedObjectNotFound{Obj: entity}
		} else if failure == nil {
			info.Result, failure = do()
		}
		if info.State = types.TaskInfoStateSuccess; failure != nil {
			info.State, info.Result, info.Error = types.TaskInfoStateError, nil, localize(failure)
		}
		ctx.Update(t, []types.PropertyChange{{Name: "info", Val: info}})
	}
}

// run returns a task that has ended.
func (o *override) run(ctx *simulator.Context, entity reference, do work) reference {
	ref, finish := o.newTask(ctx, entity, do)
	finish()
	return ref
}

// runOnVM returns a task of a VM. It runs in the background if it is held or may call guests.
func (o *override) runOnVM(ctx *simulator.Context, vm realVM, callsGuests bool, do work) reference {
	s, hold, id := o.s, o.s.current.Hold, vm.Config.InstanceUuid
	if hold == nil && (!callsGuests || s.options.Guests == nil) {
		return o.run(ctx, vm.Self, do)
	}
	ref, finish := o.newTask(ctx, vm.Self, do)
	s.tasks.Go(func() {
		if hold != nil {
			select {
			case <-hold:
			case <-s.closing.Done():
				return
			}
		}
		if unlock, err := s.busy.Lock(s.closing, id); err == nil {
			defer unlock()
			s.Edit(func(*simulator.Registry) { finish() })
		}
	})
	return ref
}

func localize(failure types.BaseMethodFault) *types.LocalizedMethodFault {
	message := reflect.TypeOf(failure).Elem().Name()
	if system, ok := failure.(*types.SystemError); ok {
		message = "A general system error occurred: " + system.Reason
	}
	return &types.LocalizedMethodFault{Fault: failure, LocalizedMessage: message}
}

func systemFault(err error) types.BaseMethodFault {
	if err == nil {
		return nil
	}
	return &types.SystemError{Reason: err.Error()}
}

func fileFault(err error) types.BaseMethodFault {
	if errors.Is(err, fs.ErrNotExist) {
		return &types.FileNotFound{}
	}
	return systemFault(err)
}
