package lxd

import (
	"context"
	"errors"
	"io"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxdapi"
)

// bootKeys tell LXD and cloud-init that an instance has been set up. Without them, a copy would get
// new SSH keys, and its image's templates would overwrite files such as /etc/hosts.
var bootKeys = []string{"volatile.cloud-init.instance-id", "volatile.apply_template"}

// CopyVM implements hypervisor.Copier. LXD's own migration needs hosts that reach each other and have
// compatible versions, so the root disk travels as a temporary image, which has the ID of the copy.
func (Connector) CopyVM(ctx context.Context, from, to hypervisor.Instance) error {
	source, target, err := driverkit.CopyEnds[*Driver](ctx, from, to)
	if err != nil {
		return err
	}
	c, spec := copier{source, target}, to.Spec
	spec.ImageID = spec.ID
	if err := c.copyRoot(ctx, from.Spec.ID, hypervisor.Image{ID: spec.ImageID, Name: "temporary, moves VM " + spec.Name}); err != nil {
		return err
	}
	for i, disk := range spec.Disks {
		if err := c.copyOwnDisk(ctx, from.Spec.Disks[i].ID, disk.DiskSpec); err != nil {
			return err
		}
	}
	err = target.call(ctx, "create VM "+spec.Name, moveTimeout, func(ctx context.Context) error {
		_, err := create(ctx, target.api, target.settings, spec)
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(c.copyBootKeys(ctx, from.Spec.ID, spec.ID), target.DeleteImage(ctx, spec.ImageID))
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

type copier struct{ source, target *Driver }

func (c copier) copyRoot(ctx context.Context, vmID string, image hypervisor.Image) error {
	export := func(w io.Writer) error { return exportVM(ctx, c.source, vmID, "none", w) } // gzip is slower than a LAN
	return hypervisor.Pipe(export, func(r io.Reader) error {
		return c.target.call(ctx, "store the root disk of VM "+vmID, moveTimeout, func(ctx context.Context) error {
			imageType, part := c.target.settings.instanceType(), hypervisor.Part{Reader: r, Size: hypervisor.UnknownSize}
			either := hypervisor.Payload{Parts: map[string]hypervisor.Part{partUnified: part, partQCOW2: part}} // the type decides
			fingerprint, err := upload(ctx, c.target.api, imageType, image, either)
			if err != nil {
				return err
			}
			return addAlias(ctx, c.target.api, imageType, image, fingerprint)
		})
	})
}

func (c copier) copyOwnDisk(ctx context.Context, id string, to hypervisor.DiskSpec) error {
	export := func(w io.Writer) error {
		return c.source.call(ctx, "export disk "+to.Name, moveTimeout, func(ctx context.Context) error {
			pool, volume, err := findVolume(ctx, c.source.api, id)
			if err != nil {
				return err
			}
			return exportVolume(ctx, c.source.api, pool, volume.Name, w)
		})
	}
	return hypervisor.Pipe(export, func(r io.Reader) error { return c.target.ImportDisk(ctx, to, r) })
}

func (c copier) copyBootKeys(ctx context.Context, from, to string) error {
	var original *lxdapi.Instance
	err := c.source.call(ctx, "look up VM "+from, queryTimeout, func(ctx context.Context) (err error) {
		original, err = ours(ctx, c.source.api, from)
		return err
	})
	if err != nil {
		return err
	}
	return c.target.call(ctx, "configure VM "+to, changeTimeout, func(ctx context.Context) error {
		return updateInstance(ctx, c.target.api, to, func(put *lxdapi.InstancePut) bool {
			for _, key := range bootKeys {
				delete(put.Config, key)
				if value := original.Config[key]; value != "" {
					put.Config[key] = value
				}
			}
			return true
		})
	})
}
