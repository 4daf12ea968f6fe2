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
	return target.change(ctx, "receive VM", to.Spec.ID, transferTimeout, func(r *request) error {
		_, err := createVM(r, to.Spec, original{source, from.Spec.ID}.copyFiles)
		return err
	})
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

func (o original) copyFiles(r *request, spec hypervisor.VMSpec) (vmFiles, error) {
	p, err := r.pool(spec.Datastore)
	if err != nil {
		return vmFiles{}, err
	}
	parts := []string{partRoot}
	for i := range spec.Disks {
		parts = append(parts, partDisk(i))
	}
	paths := make([]string, len(parts))
	for i, part := range parts {
		if paths[i], err = o.copyPart(r, p, r.nameFor(ofVM, spec.ID, part)); err != nil {
			return vmFiles{}, err
		}
	}
	// Until it has looked, libvirt takes the uploads for raw disks, and would export them as such.
	if err := r.refresh(p.StoragePool, awaitFresh); err != nil {
		return vmFiles{}, err
	}
	seed, err := storeSeed(r, p, spec)
	return vmFiles{root: paths[0], disks: paths[1:], seed: seed.Key}, err
}

func (o original) copyPart(r *request, p pool, name volumeName) (path string, err error) {
	err = hypervisor.Pipe(func(w io.Writer) error { return o.export(r.ctx, name.part, w) },
		func(content io.Reader) error { return storeQCOW2(r, p, name, driverkit.Source(content)) })
	if err != nil {
		return "", err
	}
	stored, err := r.StorageVolLookupByName(p.StoragePool, name.String())
	return stored.Key, err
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
