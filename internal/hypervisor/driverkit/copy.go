package driverkit

import (
	"context"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// CopyEnds returns the sessions of an original and its copy, after checking that the original is stopped.
func CopyEnds[D hypervisor.Driver](ctx context.Context, from, to hypervisor.Instance) (source, target D, err error) {
	source, knowsSource := from.Host.(D)
	target, knowsTarget := to.Host.(D)
	if !knowsSource || !knowsTarget {
		return source, target, model.Errorf(model.CodeUnsupported, "cannot copy VM %s between different hypervisors", from.Spec.Name)
	}
	vm, err := source.VM(ctx, from.Spec.ID)
	if err == nil && vm.Power != hypervisor.Stopped {
		err = model.Errorf(model.CodeHypervisorError, "cannot copy VM %s, because it is not stopped", from.Spec.Name)
	}
	return source, target, err
}
