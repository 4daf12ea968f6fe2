package lxd

import (
	"context"
	"errors"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

// CopyVM implements hypervisor.Copier. LXD's own migration needs hosts that reach each other and have
// compatible versions, so the root disk travels as a temporary image, which has the ID of the copy.
func (Connector) CopyVM(ctx context.Context, from, to hypervisor.Instance) error {
	source, target, err := driverkit.CopyEnds[*Driver](ctx, from, to)
	if err != nil {
		return err
	}

	original, err := source.instance(ctx, from.Spec.ID)
	if err != nil {
		return err
	}

	return target.LoadVM(ctx, to.Spec, hypervisor.SavedVM{Notes: notesOf(original), Write: func(index int, w io.Writer) error {
		if index == 0 {
			return exportVM(ctx, source, from.Spec.ID, "none", w) // gzip is slower than a LAN
		}
		return source.exportInUse(ctx, from.Spec.Disks[index-1].ID, w)
	}})
}

// PurgeVM implements hypervisor.Copier.
func (Connector) PurgeVM(ctx context.Context, vm hypervisor.Instance) error {
	id := vm.Spec.ID
	if err := vm.Host.DeleteVM(ctx, id); err != nil {
		return err
	}
	err := vm.Host.DeleteImage(ctx, id)
	for _, disk := range vm.Spec.Disks {
		err = errors.Join(err, vm.Host.DeleteDisk(ctx, disk.ID))
	}
	return err
}
