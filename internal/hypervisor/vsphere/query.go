package vsphere

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/vmware/govmomi/fault"
	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/property"
	"github.com/vmware/govmomi/task"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/base/retry"
)

type reference = types.ManagedObjectReference

// get reads properties of one object into dst.
func (s *session) get(ctx context.Context, ref reference, dst any, properties ...string) error {
	return property.DefaultCollector(s.vim).RetrieveOne(ctx, ref, properties, dst)
}

// collect reads properties of all objects of a type that the steps lead to, in one request.
// It skips objects that are being deleted or that the account may not read.
func (s *session) collect(ctx context.Context, from []reference, steps []types.BaseSelectionSpec, typ string, dst any, properties ...string) error {
	if len(from) == 0 {
		return nil
	}
	filter := types.PropertyFilterSpec{PropSet: []types.PropertySpec{{Type: typ, PathSet: properties}}}
	for _, ref := range from {
		filter.ObjectSet = append(filter.ObjectSet, types.ObjectSpec{Obj: ref, SelectSet: steps})
	}
	res, err := property.DefaultCollector(s.vim).RetrieveProperties(ctx, types.RetrieveProperties{SpecSet: []types.PropertyFilterSpec{filter}})
	if err != nil {
		return err
	}
	return mo.LoadObjectContent(slices.DeleteFunc(res.Returnval, func(o types.ObjectContent) bool {
		return slices.ContainsFunc(o.MissingSet, func(p types.MissingProperty) bool {
			return fault.Is(p.Fault.Fault, &types.NoPermission{}) || fault.Is(p.Fault.Fault, &types.ManagedObjectNotFound{})
		})
	}), dst)
}

// follow returns the steps that follow properties such as "Folder.childEntity" to any depth.
func follow(properties ...string) []types.BaseSelectionSpec {
	var names, steps []types.BaseSelectionSpec
	for _, name := range properties {
		names = append(names, &types.SelectionSpec{Name: name})
	}
	for _, name := range properties {
		typ, field, _ := strings.Cut(name, ".")
		step := &types.TraversalSpec{SelectionSpec: types.SelectionSpec{Name: name}, Type: typ, Path: field}
		if field != "vm" { // no step continues from a VM
			step.SelectSet = names
		}
		steps = append(steps, step)
	}
	return steps
}

// starter starts a task.
type starter func(context.Context) (*object.Task, error)

// run starts a task and waits for it.
func (s *session) run(ctx context.Context, start starter) error {
	_, err := s.result(ctx, start)
	return err
}

// result starts a task and returns its result. It retries while the object is busy with
// another task, such as a vMotion.
func (s *session) result(ctx context.Context, start starter) (result types.AnyType, err error) {
	err = poll(ctx, func() (bool, error) {
		started, err := start(ctx)
		if err == nil {
			result, err = s.wait(ctx, started.Reference())
		}
		return err == nil, ignore[*types.TaskInProgress](err)
	})
	return result, err
}

// wait returns the result of a task. It polls, because a subscription to updates takes four
// requests and would end with the session.
func (s *session) wait(ctx context.Context, ref reference) (types.AnyType, error) {
	var t mo.Task
	err := poll(ctx, func() (bool, error) {
		err := s.get(ctx, ref, &t, "info")
		return hasEnded(t.Info), err
	})
	if err == nil && t.Info.Error != nil {
		err = task.Error{LocalizedMethodFault: t.Info.Error}
	}
	return t.Info.Result, err
}

func hasEnded(t types.TaskInfo) bool {
	return t.State == types.TaskInfoStateSuccess || t.State == types.TaskInfoStateError
}

// settle waits until tasks have ended, even if they failed or vSphere has forgotten them.
func (s *session) settle(ctx context.Context, tasks ...reference) error {
	for _, ref := range tasks {
		if _, err := s.wait(ctx, ref); err != nil && !isFault(err) {
			return err
		}
	}
	return nil
}

// poll calls check at growing intervals until it reports true or fails.
func poll(ctx context.Context, check func() (bool, error)) error {
	for interval := 25 * time.Millisecond; ; interval = min(2*interval, time.Second) {
		if done, err := check(); done || err != nil {
			return err
		}
		if !retry.Pause(ctx, interval) {
			return ctx.Err()
		}
	}
}

func isTrue(b *bool) bool { return b != nil && *b }
