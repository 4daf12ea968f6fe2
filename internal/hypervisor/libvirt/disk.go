package libvirt

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// findDisk returns the volume of a persistent disk, or ErrNotFound.
func findDisk(r *request, id string) (volume, error) {
	found, err := r.volumesOf(ofDisk, id)
	if len(found) == 0 {
		return volume{}, cmp.Or(err, hypervisor.ErrNotFound)
	}
	return found[0], nil
}

// ensureDisk calls create unless the host has the complete disk.
func ensureDisk(r *request, spec hypervisor.DiskSpec, create func(pool, volumeName) error) error {
	v, err := findDisk(r, spec.ID)
	if err == nil {
		if v.owner != spec.Owner {
			return r.errorf("already has disk %s, which belongs to installation %q", spec.ID, v.owner)
		}
		if _, err := completeSize(r, v); !errors.Is(err, hypervisor.ErrNotFound) {
			return err
		}
		err = deleteUnused(r, v)
	}
	if ignoreNotFound(err) != nil && !isStoppedPool(err) { // only the disk's own pool can have it
		return err
	}
	p, err := r.pool(spec.Datastore)
	if err != nil {
		return err
	}
	return create(p, volumeName{noun: ofDisk, id: spec.ID, owner: spec.Owner, part: formatQCOW2})
}

// CreateDisk implements hypervisor.Driver.
func (d *Driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	if spec.Source != "" {
		return d.change(ctx, "copy disk "+spec.Source+" to", spec.ID, transferTimeout, func(r *request) error {
			return ensureDisk(r, spec, func(p pool, name volumeName) error { return copyDisk(r, spec.Source, p, name) })
		})
	}
	return d.change(ctx, "create disk", spec.ID, changeTimeout, func(r *request) error {
		return ensureDisk(r, spec, func(p pool, name volumeName) error {
			_, err := r.createVolume(p, name, formatQCOW2, spec.Size, "")
			return err
		})
	})
}

// GrowDisk implements hypervisor.Driver.
func (d *Driver) GrowDisk(ctx context.Context, id string, size int64) error {
	return d.change(ctx, "enlarge disk", id, changeTimeout, func(r *request) error {
		v, err := findDisk(r, id)
		if err != nil {
			return err
		}
		has, err := completeSize(r, v)
		if err != nil {
			return err
		}
		if grow, err := driverkit.MustGrow(has, size); !grow {
			return err
		}
		dom, err := runningUser(r, id)
		if err != nil {
			return err
		}
		if dom != nil {
			return r.DomainBlockResize(dom.ref, v.Key, uint64(size), rpc.DomainBlockResizeBytes)
		}
		p, err := r.pool(v.Pool)
		if err == nil {
			err = r.refresh(p.StoragePool, awaitFresh) // libvirt may still treat an uploaded disk as a raw file
		}
		if err != nil {
			return err
		}
		return r.StorageVolResize(v.StorageVol, uint64(size), 0)
	})
}

// ImportDisk implements hypervisor.Driver.
func (d *Driver) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, content io.Reader) error {
	return d.change(ctx, "import disk", spec.ID, transferTimeout, func(r *request) error {
		return ensureDisk(r, spec, func(p pool, name volumeName) error { return storeQCOW2(r, p, name, driverkit.Source(content)) })
	})
}

// ExportDisk implements hypervisor.Driver.
func (d *Driver) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	return d.change(ctx, "export disk", id, transferTimeout, func(r *request) error {
		v, err := findDisk(r, id)
		if err == nil {
			err = checkUnused(r, v, "")
		}
		if err != nil {
			return err
		}
		return r.export(v.StorageVol, w)
	})
}

// DeleteDisk implements hypervisor.Driver.
func (d *Driver) DeleteDisk(ctx context.Context, id string) error {
	return d.change(ctx, "delete disk", id, changeTimeout, func(r *request) error {
		v, err := findDisk(r, id)
		if err != nil {
			return ignoreNotFound(err)
		}
		return deleteUnused(r, v)
	})
}

// checkUnused fails if a domain other than except uses the volume. libvirt does not check that.
func checkUnused(r *request, v volume, except string) error {
	domains, err := r.domains()
	for _, id := range usersOf(v, domains) {
		if id != except {
			return r.errorf("uses %s %s for VM %s", v.noun, v.id, id).WithAction("try again when that VM no longer uses it")
		}
	}
	return err
}

func deleteUnused(r *request, v volume) error {
	if err := checkUnused(r, v, ""); err != nil {
		return err
	}
	return r.deleteVolume(v.StorageVol)
}

// Disks implements hypervisor.Driver. It knows only the VMs of this host, even in a shared pool.
func (d *Driver) Disks(ctx context.Context) (disks []hypervisor.Disk, err error) {
	err = d.call(ctx, "list its disks", queryTimeout, func(r *request) error {
		volumes, err := r.volumes(ofDisk, acceptStale)
		if len(volumes) == 0 {
			return ignoreStoppedPool(err)
		}
		domains, err := r.domains()
		for _, v := range volumes {
			disks = append(disks, hypervisor.Disk{ID: v.id, Owner: v.owner, VMs: usersOf(v, domains), Serial: v.id})
		}
		return err
	})
	return disks, err
}

// AttachDisk implements hypervisor.Driver. The disk's serial number in the guest is its ID.
func (d *Driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	return d.changeVM(ctx, "attach disk "+at.ID+" to VM", vmID, changeTimeout, func(r *request, dom *domain) error {
		return r.locked(at.ID, func() error { return attach(r, dom, at.ID) })
	})
}

func attach(r *request, dom *domain, id string) error {
	v, err := findDisk(r, id)
	if err == nil {
		err = checkUnused(r, v, dom.id())
	}
	device := dataDisk(dom.freeUnit(), v.Key, id)
	for _, scope := range dom.scopes() {
		if err == nil && dom.disk(scope, id) == nil {
			err = r.DomainAttachDeviceFlags(dom.ref, toXML(&device), uint32(scope))
		}
	}
	return err
}

// DetachDisk implements hypervisor.Driver.
func (d *Driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return ignoreNotFound(d.changeVM(ctx, "detach disk "+diskID+" from VM", vmID, changeTimeout, func(r *request, dom *domain) error {
		for _, scope := range dom.scopes() {
			if device := dom.disk(scope, diskID); device != nil {
				if err := r.DomainDetachDeviceFlags(dom.ref, toXML(device), uint32(scope)); err != nil {
					return err
				}
			}
		}
		// libvirt reports success after a few seconds, even if QEMU still has the disk.
		return r.poll(func() (bool, error) {
			now, err := r.describe(dom.ref)
			return err != nil || now.disk(live, diskID) == nil, err
		})
	}))
}

// AttachISO implements hypervisor.Discs.
func (d *Driver) AttachISO(ctx context.Context, vmID string, iso model.ISO, content io.Reader) error {
	// libvirt guesses the format of every file in a pool, and stops the pool if it is malformed.
	const signature, offset = "CD001", 0x8001
	buffered := bufio.NewReaderSize(content, 1<<16)
	head, err := buffered.Peek(offset + len(signature))
	if err != nil && err != io.EOF {
		return fmt.Errorf("read disc %s: %w", iso.Name, err)
	}
	if err != nil || string(head[offset:]) != signature {
		return model.Errorf(model.CodeUnsupported, "disc %s is not an ISO 9660 image", iso.Name).WithAction("upload an ISO file")
	}
	return d.changeVM(ctx, "insert a disc into VM", vmID, transferTimeout, func(r *request, dom *domain) error {
		_, p, err := rootVolume(r, dom)
		if err == nil {
			err = eject(r, dom)
		}
		if err != nil {
			return err
		}
		disc, err := r.store(p, r.nameFor(ofVM, vmID, partDisc), driverkit.Source(buffered))
		if err != nil {
			return err
		}
		return changeDisc(r, dom, disc.Key)
	})
}

// DetachISO implements hypervisor.Discs.
func (d *Driver) DetachISO(ctx context.Context, vmID string) error {
	return d.changeVM(ctx, "eject the disc of VM", vmID, changeTimeout, eject)
}

func eject(r *request, dom *domain) error {
	if err := changeDisc(r, dom, ""); err != nil {
		return err
	}
	return r.deleteVolumes(ofVM, dom.id(), partDisc)
}

func changeDisc(r *request, dom *domain, file string) error {
	flags := rpc.DomainDeviceModifyForce // even if the guest has locked the tray
	for _, scope := range dom.scopes() {
		flags |= scope
	}
	return r.DomainUpdateDeviceFlags(dom.ref, toXML(new(drive(file))), flags)
}
