package solo

import (
	"context"
	"iter"
	"sync"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// maxAttempts is how often a step can fail before Await gives up.
const maxAttempts = 3

// Await returns a node once it runs and its report meets a condition. It fails if the node or one of its steps does.
func (s *Service) Await(ctx context.Context, id string, done func(*plan.Report) bool) (*model.VM, error) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	watching, stop := context.WithCancel(ctx)
	defer stop()
	changed := make(chan struct{}, 1)
	only := store.WatchOptions{ID: id}
	watchers.Go(signal(store.VMs.Watch(watching, s.Store, only), changed))
	watchers.Go(signal(nodes.Reports.Watch(watching, s.Store, only), changed))
	for {
		v, report, err := s.look(id)
		if err != nil || v.State == model.VMStarted && report != nil && done(report) {
			return v, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return v, model.Errorf(model.CodeNodeNotReporting, "VM %s did not get ready in time%s", v.Name, vms.ConditionSuffix(v)).
				WithAction("try again, or ask an operator to check host %s", v.Host)
		}
	}
}

// signal returns a function that reports each event to a channel with room for one.
func signal[E any](events iter.Seq[E], changed chan<- struct{}) func() {
	return func() {
		for range events {
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	}
}

// look returns a node and its report, which may be nil, or why it is of no use to wait for the node.
func (s *Service) look(id string) (*model.VM, *plan.Report, error) {
	v, err := s.running(id)
	if err != nil {
		return nil, nil, err
	}
	report, err := nodes.Reports.Get(s.Store, id)
	if err != nil {
		return v, nil, store.IgnoreNotFound(err)
	}
	if err := CheckRevision(report); err != nil {
		return nil, nil, err
	}
	told, err := nodes.Plans.Get(s.Store, id)
	if err != nil {
		return v, report, store.IgnoreNotFound(err)
	}
	if failure := report.Failure(v.Name, *told); failure != nil && report.Result(failure.Data["step"]).Attempts >= maxAttempts {
		return nil, nil, failure
	}
	return v, report, nil
}

// CheckRevision refuses the node of an image that is too old to be a solo node.
func CheckRevision(report *plan.Report) error {
	if report.Facts.Revision >= model.SoloRevision {
		return nil
	}
	return model.Errorf(model.CodeUnsupported, "the node image is from a release of Pleiad that had nodes only in clusters").
		WithAction("ask an operator to build the image again, and to enable its cluster type with it")
}

// running returns a node that runs, or is about to.
func (s *Service) running(id string) (*model.VM, error) {
	v, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound)
	switch {
	case err != nil:
		return nil, err
	case v.Deleting:
		return nil, model.Errorf(model.CodeStateError, "VM %s is being deleted", v.Name)
	case v.Error != nil:
		return nil, v.Error
	case v.State == model.VMStopped:
		return nil, model.Errorf(model.CodeStateError, "VM %s is stopped", v.Name).WithAction("run 'pleiad vm start %s'", v.Name)
	case v.State == model.VMSuspended:
		return nil, model.Errorf(model.CodeStateError, "VM %s is suspended", v.Name).WithAction("run 'pleiad vm resume %s'", v.Name)
	}
	return v, nil
}
