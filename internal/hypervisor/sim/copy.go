package sim

import (
	"context"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// CopyVM implements hypervisor.Copier. The hook sees ExportVM on one host, and CopyVM on the other.
func (*Fleet) CopyVM(ctx context.Context, from, to hypervisor.Instance) error {
	source, target, err := driverkit.CopyEnds[*driver](ctx, from, to)
	if err != nil {
		return err
	}
	copied := &vm{spec: to.Spec, power: hypervisor.Stopped}
	if err := source.host.onVM(ctx, "ExportVM", from.Spec.ID, func(v *vm) { copied.boots, copied.data = v.boots, v.data }); err != nil {
		return err
	}
	return target.host.call(ctx, "CopyVM", to.Spec.ID, func() error { return addVM(target.host, copied) })
}

// PurgeVM implements hypervisor.Copier.
func (*Fleet) PurgeVM(ctx context.Context, vm hypervisor.Instance) error {
	return vm.Host.DeleteVM(ctx, vm.Spec.ID)
}
