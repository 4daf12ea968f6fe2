package vsphere

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// disksDir is never removed, because vSphere would also delete a disk that another host has
// just created in it.
const disksDir = "pleiad-disks"

// diskName matches OWNER_ID.vmdk, but not the extents that belong to it.
var diskName = regexp.MustCompile(`^([A-Za-z0-9-]*)_([0-9a-f-]{36})\.vmdk$`)

// persistentDisk is a disk and the path where it belongs.
type persistentDisk struct {
	hypervisor.Disk
	home string
}

func parseDiskPath(home string) (persistentDisk, bool) {
	parts := diskName.FindStringSubmatch(path.Base(home))
	if parts == nil {
		return persistentDisk{}, false
	}
	return persistentDisk{hypervisor.Disk{Owner: parts[1], ID: parts[2]}, home}, true
}

// disks works with the persistent disks of a host.
type disks struct{ *host }

// all returns the disks on the host's datastores by ID, with the VMs of any host that use them.
func (k disks) all(ctx context.Context, r *resources) (map[string]persistentDisk, error) {
	found, from := map[string]persistentDisk{}, []reference{k.rootPool.ref}
	for _, ds := range r.datastores {
		if !ds.Summary.Accessible {
			continue
		}
		from = append(from, ds.Self)
		paths, err := files(k).search(ctx, joinPath(ds, disksDir), "*.vmdk")
		if err != nil {
			return nil, err
		}
		for _, home := range paths {
			if disk, ok := parseDiskPath(home); ok {
				found[disk.ID] = disk
			}
		}
	}
	var states []mo.VirtualMachine
	err := k.collect(ctx, from, follow("Datastore.vm", "ResourcePool.resourcePool", "ResourcePool.vm"), "VirtualMachine", &states, basic...)
	for _, state := range states {
		v := k.recognize(state)
		if v == nil || v.mark.Host == "" {
			continue
		}
		for _, a := range v.mark.Disks {
			// After a Storage vMotion, only the VM knows the disk.
			if disk, ok := parseDiskPath(a.Home); ok && (found[disk.ID].home != "" || v.mark.Host == k.key()) {
				disk.VMs, disk.Serial = append(found[disk.ID].VMs, v.mark.ID), a.UUID
				found[disk.ID] = disk
			}
		}
	}
	return found, err
}

// helper returns the mark of the VM through which a disk is exported, imported or enlarged.
// vSphere streams only the disks of VMs, and vSAN has no plain file to download instead.
func helper(diskID string) mark { return mark{ID: derivedID("helper", diskID), Name: "disk-transfer"} }

// lookUp returns a disk, after it has removed the helper of an interrupted transfer.
func (k disks) lookUp(ctx context.Context, id string) (persistentDisk, *resources, error) {
	r, err := k.recent(ctx)
	if err := cmp.Or(err, k.discard(ctx, helper(id).ID)); err != nil {
		return persistentDisk{}, nil, err
	}
	all, err := k.all(ctx, r)
	return all[id], r, err
}

// detached returns the path of a disk that no VM uses.
func (k disks) detached(ctx context.Context, id string) (string, error) {
	disk, r, err := k.lookUp(ctx, id)
	switch {
	case err != nil:
		return "", err
	case len(disk.VMs) > 0:
		return "", k.Errorf(model.CodeHypervisorError, "has attached disk %s to VM %s", id, disk.VMs[0]).WithAction("detach it first")
	case disk.home != "":
		return disk.home, nil
	}
	if i := slices.IndexFunc(r.datastores, func(ds mo.Datastore) bool { return !ds.Summary.Accessible }); i >= 0 {
		return "", k.Errorf(model.CodeHypervisorError, "cannot look for disk %s on datastore %s, which is inaccessible", id, r.datastores[i].Name).
			WithAction("reconnect the datastore, or unmount it if it is gone for good")
	}
	return "", hypervisor.ErrNotFound
}

// ensure calls create with the path for a disk, unless the disk exists.
func (k disks) ensure(ctx context.Context, spec hypervisor.DiskSpec, create func(home string) error) error {
	name := spec.Owner + "_" + spec.ID + ".vmdk"
	disk, r, err := k.lookUp(ctx, spec.ID)
	switch {
	case err != nil:
		return err
	case !diskName.MatchString(name):
		return fmt.Errorf("the file name %q is not valid", name)
	case disk.home != "" && disk.Owner != spec.Owner:
		return errors.New("a disk with that ID belongs to another installation")
	case disk.home != "":
		return nil
	}
	ds, err := r.datastore(spec.Datastore)
	if err != nil {
		return err
	}
	return create(joinPath(ds, disksDir+"/"+name))
}

// withHelper passes f the site for a disk's helper, and removes the helper afterwards.
func (k disks) withHelper(ctx context.Context, id, home string, f func(site) error) error {
	return k.withSite(ctx, splitPath(home).Datastore, func(at site) error {
		defer cleanUp(ctx, func(ctx context.Context) error { return k.discard(ctx, helper(id).ID) })
		return f(at)
	})
}

// onHelper calls f while a detached disk is attached to its helper.
func (k disks) onHelper(ctx context.Context, id string, f func(*instance) error) error {
	home, err := k.detached(ctx, id)
	if err != nil {
		return err
	}
	return k.withHelper(ctx, id, home, func(at site) error {
		config, err := k.emptyVM(helper(id), at.datastore, 0)
		if err != nil {
			return err
		}
		v, err := k.build(ctx, helper(id), func(ctx context.Context) (*object.Task, error) {
			return at.folder.CreateVM(ctx, config, at.pool, at.machine)
		})
		if err != nil {
			return err
		}
		if err := v.attach(ctx, home); err != nil {
			return err
		}
		return f(v)
	})
}

// partialName is the name of a copy until it is complete. diskName does not match it.
func partialName(id string) string { return "partial-" + id + ".vmdk" }

// copy creates the disk of spec at home.
func (k disks) copy(ctx context.Context, spec hypervisor.DiskSpec, home string) error {
	r, err := k.recent(ctx)
	if err != nil {
		return err
	}
	all, err := k.all(ctx, r)
	source := all[spec.Source]
	switch {
	case source.home == "" || err != nil:
		return cmp.Or(err, hypervisor.ErrNotFound)
	case len(source.VMs) > 0: // its file is locked, and snapshots of VMs leave out independent disks
		return driverkit.OnlyDetached("vSphere", "copy")
	}
	partial := path.Join(path.Dir(home), partialName(spec.ID))
	err = files(k).copyDisk(ctx, source.home, partial)
	if err == nil {
		err = files(k).renewUUID(ctx, partial)
	}
	if err == nil {
		err = files(k).moveDisk(ctx, partial, home)
	}
	if err != nil {
		cleanUp(ctx, func(ctx context.Context) error { return files(k).removeDisk(ctx, partial) })
	}
	return err
}

// Disks implements hypervisor.Driver.
func (d *Driver) Disks(ctx context.Context) (list []hypervisor.Disk, err error) {
	err = d.call(ctx, "list its disks", changeTimeout, func(ctx context.Context) error {
		r, err := d.recent(ctx)
		if err != nil {
			return err
		}
		all, err := disks{d.host}.all(ctx, r)
		for _, id := range slices.Sorted(maps.Keys(all)) {
			list = append(list, all[id].Disk)
		}
		return err
	})
	return list, err
}

// CreateDisk implements hypervisor.Driver.
func (d *Driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	if k := (disks{d.host}); spec.Source != "" {
		return d.change(ctx, "copy disk "+spec.Source+" to", spec.ID, copyTimeout, func(ctx context.Context) error {
			return k.ensure(ctx, spec, func(home string) error { return k.copy(ctx, spec, home) })
		})
	}
	return d.change(ctx, "create disk", spec.ID, changeTimeout, func(ctx context.Context) error {
		return disks{d.host}.ensure(ctx, spec, func(home string) error { return files{d.host}.createDisk(ctx, home, spec.Size) })
	})
}

// GrowDisk implements hypervisor.Driver.
func (d *Driver) GrowDisk(ctx context.Context, id string, size int64) error {
	k := disks{d.host}
	var disk persistentDisk
	err := d.change(ctx, "enlarge disk", id, changeTimeout, func(ctx context.Context) (err error) {
		if disk, _, err = k.lookUp(ctx, id); err != nil || len(disk.VMs) > 0 {
			return err
		}
		return k.onHelper(ctx, id, func(v *instance) error { return growDisk(ctx, v, id, size) })
	})
	if err != nil || len(disk.VMs) == 0 {
		return err
	}
	// The disk's lock is released first, because AttachDisk takes it after that of the VM.
	return d.changeVM(ctx, "enlarge a disk of", disk.VMs[0], changeTimeout, withConfig, func(ctx context.Context, v *instance) error {
		return growDisk(ctx, v, id, size)
	})
}

func growDisk(ctx context.Context, v *instance, id string, size int64) error {
	a, ok := v.attachment(id)
	all := disksOf(v.devices())
	i := slices.IndexFunc(all, a.matches)
	if !ok || i < 0 {
		return errors.New("the disk was detached in the meantime")
	}
	if grow, err := driverkit.MustGrow(all[i].CapacityInKB<<10, kibibytes(size)<<10); !grow {
		return err
	}
	return v.save(ctx, growth(all[i], size))
}

// DeleteDisk implements hypervisor.Driver.
func (d *Driver) DeleteDisk(ctx context.Context, id string) error {
	return d.change(ctx, "delete disk", id, changeTimeout, func(ctx context.Context) error {
		home, err := disks{d.host}.detached(ctx, id)
		if err != nil {
			return ignoreNotFound(err)
		}
		return files{d.host}.removeDisk(ctx, home)
	})
}

// AttachDisk implements hypervisor.Driver.
func (d *Driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	return d.changeVM(ctx, "attach a disk to", vmID, changeTimeout, withConfig, func(ctx context.Context, v *instance) error {
		if a, ok := v.attachment(at.ID); ok {
			if slices.ContainsFunc(disksOf(v.devices()), a.matches) {
				return nil
			}
			if err := v.detach(ctx, a); err != nil { // the record is stale
				return err
			}
		}
		return d.change(ctx, "attach disk", at.ID, changeTimeout, func(ctx context.Context) error {
			home, err := disks{d.host}.detached(ctx, at.ID)
			if err != nil {
				return err
			}
			return v.attach(ctx, home)
		})
	})
}

// DetachDisk implements hypervisor.Driver.
func (d *Driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return ignoreNotFound(d.changeVM(ctx, "detach a disk from", vmID, copyTimeout, withConfig, func(ctx context.Context, v *instance) error {
		if a, ok := v.attachment(diskID); ok {
			return v.detach(ctx, a)
		}
		return nil
	}))
}

// ExportDisk implements hypervisor.Driver. It writes a stream-optimized VMDK.
func (d *Driver) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	k := disks{d.host}
	return d.change(ctx, "export disk", id, copyTimeout, func(ctx context.Context) error {
		return k.onHelper(ctx, id, func(v *instance) error { return v.export(ctx, w) })
	})
}

// ImportDisk implements hypervisor.Driver. The disk gets its name only when it is complete.
func (d *Driver) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, r io.Reader) error {
	k := disks{d.host}
	return d.change(ctx, "import disk", spec.ID, copyTimeout, func(ctx context.Context) error {
		return k.ensure(ctx, spec, func(home string) error {
			a, err := readVMDK(driverkit.Source(r), 0)
			if err != nil {
				return err
			}
			return k.withHelper(ctx, spec.ID, home, func(at site) error {
				v, err := d.importVM(ctx, at, helper(spec.ID), a)
				if err != nil {
					return err
				}
				imported := disksOf(v.devices())
				if len(imported) != 1 {
					return fmt.Errorf("the import created %d disks", len(imported))
				}
				return v.sendHome(ctx, attachment{Home: home}, imported[0])
			})
		})
	})
}
