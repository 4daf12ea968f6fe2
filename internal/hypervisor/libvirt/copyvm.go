package libvirt

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// CopyVM implements hypervisor.Copier. The root disk of the copy includes the image.
func (Connector) CopyVM(ctx context.Context, from, to hypervisor.Instance) error {
	source, target, err := driverkit.CopyEnds[*Driver](ctx, from, to)
	if err != nil {
		return err
	}

	return target.LoadVM(ctx, to.Spec, hypervisor.SavedVM{Write: func(index int, w io.Writer) error {
		return original{source, from.Spec.ID}.export(ctx, partAt(index), w)
	}})
}

// PurgeVM implements hypervisor.Copier.
func (Connector) PurgeVM(ctx context.Context, vm hypervisor.Instance) error {
	return vm.Host.DeleteVM(ctx, vm.Spec.ID)
}

// original is a stopped VM on another host.
type original struct {
	host *Driver
	id   string
}

func (o original) export(ctx context.Context, part string, w io.Writer) error {
	if part == partRoot {
		return o.host.ExportVM(ctx, o.id, w)
	}
	return o.host.changeVM(ctx, "export a disk of VM", o.id, transferTimeout, func(r *request, dom *domain) error {
		_, p, err := rootVolume(r, dom)
		if err != nil {
			return err
		}
		disk, err := r.StorageVolLookupByName(p.StoragePool, r.nameFor(ofVM, o.id, part).String())
		if err != nil {
			return err
		}
		return r.export(disk, w)
	})
}
