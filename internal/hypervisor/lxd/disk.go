package lxd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// A disk is a custom storage volume: a directory in a container, and a SCSI disk in a virtual
// machine. The key user.pleiad.disks of an instance lists the disks that it was created
// with, so that every attempt to delete the instance finds them.
const (
	volumeType = "custom"
	keyDisks   = "user.pleiad.disks" // POOL/VOLUME, separated by spaces
	keySize    = "user.pleiad.size"  // in bytes, also where the pool cannot enforce it
)

func volumeName(id string) string { return "pleiad-" + id }

// contentTypes has the content type of volumes for each type of instance.
var contentTypes = map[string]string{typeContainer: "filesystem", typeMachine: "block"}

func volumePath(pool, name string, more ...string) string {
	return lxdapi.Path(append([]string{"storage-pools", pool, "volumes", volumeType, name}, more...)...)
}

// CreateDisk implements hypervisor.Driver.
func (d *Driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	timeout := changeTimeout
	if spec.Source != "" {
		timeout = moveTimeout
	}
	return d.call(ctx, "create disk "+spec.Name, timeout, func(ctx context.Context) error {
		return createVolume(ctx, d.api, d.settings.instanceType(), spec)
	})
}

func createVolume(ctx context.Context, c *lxdapi.Client, instanceType string, spec hypervisor.DiskSpec) error {
	if err := checkID(spec.ID); err != nil {
		return err
	}
	pool, err := storagePool(ctx, c, spec.Datastore)
	if err != nil {
		return err
	}
	name := volumeName(spec.ID)
	var existing lxdapi.Volume
	err = c.Get(ctx, volumePath(pool.Name, name), &existing)
	if err == nil {
		if existing.Config[keyID] != spec.ID || existing.Config[keyOwner] != spec.Owner {
			return fmt.Errorf("volume %s exists and is not ours", name)
		}
		return nil
	}
	if !lxdapi.HasStatus(err, http.StatusNotFound) {
		return err
	}
	if spec.Source != "" {
		return copyVolume(ctx, c, pool, spec)
	}
	post := lxdapi.Volume{Name: name, Type: volumeType, ContentType: contentTypes[instanceType]}
	post.Description, post.Config = spec.Name, volumeConfig(spec, instanceType, pool)
	_, err = c.Do(ctx, http.MethodPost, lxdapi.Path("storage-pools", pool.Name, "volumes", volumeType), post)
	return err
}

// copyVolume copies a volume within its pool. LXD lists a copy before it is complete, so the copy
// gets its name last.
func copyVolume(ctx context.Context, c *lxdapi.Client, pool *lxdapi.StoragePool, spec hypervisor.DiskSpec) error {
	from, source, err := findVolume(ctx, c, spec.Source)
	if err != nil {
		return err
	}
	if pool.Driver == "dir" && len(source.UsedBy) > 0 { // LXD would copy one file after the other
		return driverkit.OnlyDetached("a storage pool of type dir", "copy")
	}
	partial := volumePath(pool.Name, partialName(spec.ID))
	if err := deleteObject(ctx, c, partial); err != nil {
		return err
	}
	config := source.Config // it records how the owners of the files are mapped
	config[keyID], config[keyName], config[keyOwner] = spec.ID, spec.Name, spec.Owner
	_, err = c.Do(ctx, http.MethodPost, lxdapi.Path("storage-pools", pool.Name, "volumes", volumeType), map[string]any{
		"name": partialName(spec.ID), "description": spec.Name, "content_type": source.ContentType, "config": config,
		"source": map[string]any{"type": "copy", "pool": from, "name": source.Name, "volume_only": true},
	})
	if err == nil {
		_, err = c.Do(ctx, http.MethodPost, partial, map[string]string{"name": volumeName(spec.ID)})
	}
	return err
}

func partialName(id string) string { return "partial-" + volumeName(id) }

// deletePartial deletes what an interrupted copy has left of a disk.
func deletePartial(ctx context.Context, c *lxdapi.Client, id string) error {
	pools, err := storagePools(ctx, c)
	for _, pool := range pools {
		err = errors.Join(err, deleteObject(ctx, c, volumePath(pool.Name, partialName(id))))
	}
	return err
}

// GrowDisk implements hypervisor.Driver. LXD refuses to enlarge the disk of a running virtual machine.
func (d *Driver) GrowDisk(ctx context.Context, id string, size int64) error {
	return d.call(ctx, "enlarge disk "+id, changeTimeout, func(ctx context.Context) error {
		pool, vol, err := findVolume(ctx, d.api, id)
		if err != nil {
			return err
		}
		has, _ := strconv.ParseInt(vol.Config[keySize], 10, 64) // earlier versions did not record it
		if grow, err := driverkit.MustGrow(has, size); !grow {
			return err
		}
		return lxdapi.Update(ctx, d.api, volumePath(pool, vol.Name), func(put *lxdapi.VolumePut) bool {
			put.Config[keySize] = strconv.FormatInt(size, 10)
			if put.Config["size"] != "" {
				put.Config["size"] = byteSize(size)
			}
			return true
		})
	})
}

// volumeConfig returns the configuration that identifies a volume as the disk.
func volumeConfig(spec hypervisor.DiskSpec, instanceType string, pool *lxdapi.StoragePool) map[string]string {
	config := map[string]string{keyID: spec.ID, keyName: spec.Name, keyOwner: spec.Owner, keySize: strconv.FormatInt(spec.Size, 10)}
	if instanceType == typeMachine || hasSizeLimits(pool) {
		config["size"] = byteSize(spec.Size)
	}
	return config
}

// hasSizeLimits reports whether a pool can limit the size of file systems. A pool in a plain
// directory needs project quotas for that, which are rarely enabled.
func hasSizeLimits(pool *lxdapi.StoragePool) bool { return pool.Driver != "dir" }

// Disks implements hypervisor.Driver.
func (d *Driver) Disks(ctx context.Context) ([]hypervisor.Disk, error) {
	var list []hypervisor.Disk
	err := d.call(ctx, "list its disks", queryTimeout, func(ctx context.Context) error {
		pools, err := storagePools(ctx, d.api)
		if err != nil {
			return err
		}
		for _, pool := range pools {
			volumes, err := lxdapi.List[lxdapi.Volume](ctx, d.api, lxdapi.Path("storage-pools", pool.Name, "volumes"))
			if err != nil {
				return err
			}
			for _, v := range volumes {
				// Take the ID from the name: during an import, the config key still holds the ID of the exported disk.
				id, named := strings.CutPrefix(v.Name, volumeName(""))
				if v.Type != volumeType || !named || v.Config[keyOwner] == "" {
					continue
				}
				disk := hypervisor.Disk{ID: id, Owner: v.Config[keyOwner], VMs: vmsOf(&v)}
				if v.ContentType == contentTypes[typeMachine] {
					disk.Serial = serial(id)
				}
				list = append(list, disk)
			}
		}
		return nil
	})
	return list, err
}

// vmsOf returns the IDs of the VMs that a volume is attached to.
func vmsOf(v *lxdapi.Volume) (ids []string) {
	for _, user := range v.UsedBy {
		if vm, ours := strings.CutPrefix(path.Base(user), instanceName("")); ours && strings.HasPrefix(user, "/1.0/instances/") {
			ids = append(ids, vm)
		}
	}
	return ids
}

// AttachDisk implements hypervisor.Driver.
func (d *Driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	return d.call(ctx, "attach disk "+at.Name, changeTimeout, func(ctx context.Context) error {
		pool, vol, err := findVolume(ctx, d.api, at.ID)
		if err != nil {
			return err
		}
		if others := slices.DeleteFunc(vmsOf(vol), func(id string) bool { return id == vmID }); len(others) > 0 {
			return errAttached(others[0])
		}
		inst, err := ours(ctx, d.api, vmID)
		if err != nil {
			return err
		}
		if vol.ContentType != contentTypes[inst.Type] {
			return d.host.Errorf(model.CodeUnsupported, "cannot attach disk %s: a %s cannot use a %s volume", at.Name, inst.Type, vol.ContentType).
				WithAction("attach it to a VM with the same isolation as the host on which the disk was created")
		}
		name, want := diskDevice(inst.Type, pool, at)
		err = updateInstance(ctx, d.api, vmID, func(put *lxdapi.InstancePut) bool {
			before := put.Devices[name]
			put.Devices[name] = want
			return !maps.Equal(before, want)
		})
		if err != nil || vol.Config[keyMode] == "" {
			return err
		}
		return restoreModes(ctx, d.api, vmID)
	})
}

func errAttached(vmID string) error { return fmt.Errorf("the disk is attached to VM %s", vmID) }

// serial returns the name of a disk's device, which ends its serial number of 20 characters.
// IDs differ most at their end.
func serial(id string) string { return last(id, 12) }

func diskDevice(instanceType, pool string, at hypervisor.DiskAt) (name string, device map[string]string) {
	device = map[string]string{"type": "disk", "pool": pool, "source": volumeName(at.ID)}
	if instanceType == typeMachine {
		return serial(at.ID), device
	}
	device["path"] = at.Path
	return "disk-" + at.ID, device
}

// DetachDisk implements hypervisor.Driver.
func (d *Driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return d.call(ctx, "detach disk "+diskID, changeTimeout, func(ctx context.Context) error {
		err := updateInstance(ctx, d.api, vmID, func(put *lxdapi.InstancePut) bool {
			before := len(put.Devices)
			maps.DeleteFunc(put.Devices, func(_ string, device map[string]string) bool { return device["source"] == volumeName(diskID) })
			return len(put.Devices) < before
		})
		if errors.Is(err, hypervisor.ErrNotFound) {
			return nil
		}
		return err
	})
}

// DeleteDisk implements hypervisor.Driver.
func (d *Driver) DeleteDisk(ctx context.Context, id string) error {
	return d.call(ctx, "delete disk "+id, changeTimeout, func(ctx context.Context) error {
		pool, vol, err := findVolume(ctx, d.api, id)
		if errors.Is(err, hypervisor.ErrNotFound) {
			return deletePartial(ctx, d.api, id)
		} else if err != nil {
			return err
		}
		return deleteObject(ctx, d.api, volumePath(pool, vol.Name))
	})
}

// exportName is the name of the temporary backup that ExportDisk reads.
const exportName = "pleiad-export"

// ExportDisk implements hypervisor.Driver. LXD first writes a backup of the volume to a
// file in its own directory.
func (d *Driver) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	return d.call(ctx, "export disk "+id, moveTimeout, func(ctx context.Context) error {
		pool, vol, err := findVolume(ctx, d.api, id)
		if err != nil {
			return err
		}
		if vms := vmsOf(vol); len(vms) > 0 {
			return errAttached(vms[0])
		}
		return exportVolume(ctx, d.api, pool, vol.Name, w)
	})
}

func exportVolume(ctx context.Context, c *lxdapi.Client, pool, name string, w io.Writer) (err error) {
	backup := volumePath(pool, name, "backups", exportName)
	if err := deleteObject(ctx, c, backup); err != nil { // left by an interrupted call
		return err
	}
	_, err = c.Do(ctx, http.MethodPost, volumePath(pool, name, "backups"), map[string]any{
		"name": exportName, "expires_at": time.Now().Add(moveTimeout), "volume_only": true, "compression_algorithm": "none"})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, deleteObject(ctx, c, backup)) }()
	return copyFile(ctx, c, backup+"/export", w)
}

// ImportDisk implements hypervisor.Driver. The imported volume has the configuration of the
// exported disk, which ImportDisk replaces with its own.
func (d *Driver) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, r io.Reader) error {
	return d.call(ctx, "import disk "+spec.Name, moveTimeout, func(ctx context.Context) error {
		pool, err := storagePool(ctx, d.api, spec.Datastore)
		if err != nil {
			return err
		}

		name, export := volumeName(spec.ID), bufio.NewReaderSize(driverkit.Source(r), headSize)
		mode, err := lostMode(export)
		if err != nil {
			return err
		}

		_, err = d.api.Upload(ctx, lxdapi.Path("storage-pools", pool.Name, "volumes", volumeType),
			http.Header{"X-LXD-name": {name}, "X-Incus-name": {name}}, export)
		if err != nil {
			return err
		}
		return lxdapi.Update(ctx, d.api, volumePath(pool.Name, name), func(put *lxdapi.VolumePut) bool {
			put.Description = spec.Name
			maps.Copy(put.Config, volumeConfig(spec, d.settings.instanceType(), pool))
			if mode != "" {
				put.Config[keyMode] = mode
			}
			return true
		})
	})
}

// findVolume finds the volume of our disk, or returns ErrNotFound.
func findVolume(ctx context.Context, c *lxdapi.Client, id string) (pool string, vol *lxdapi.Volume, err error) {
	if checkID(id) != nil {
		return "", nil, hypervisor.ErrNotFound
	}
	pools, err := storagePools(ctx, c)
	if err != nil {
		return "", nil, err
	}
	for _, pool := range pools {
		var vol lxdapi.Volume
		err := c.Get(ctx, volumePath(pool.Name, volumeName(id)), &vol)
		switch {
		case lxdapi.HasStatus(err, http.StatusNotFound):
		case err != nil:
			return "", nil, err
		case vol.Config[keyOwner] != "":
			return pool.Name, &vol, nil
		}
	}
	return "", nil, hypervisor.ErrNotFound
}

// createDisks creates the disks that belong to a new VM, and adds them to its instance.
func createDisks(ctx context.Context, c *lxdapi.Client, post *lxdapi.NewInstance, pool string, disks []hypervisor.DiskAt) error {
	var created []string
	for _, at := range disks {
		at.Datastore = pool
		if err := createVolume(ctx, c, post.Type, at.DiskSpec); err != nil {
			return errors.Join(err, deleteDisks(ctx, c, strings.Join(created, " ")))
		}
		created = append(created, pool+"/"+volumeName(at.ID))
		name, device := diskDevice(post.Type, pool, at)
		post.Devices[name] = device
	}
	if len(created) > 0 {
		post.Config[keyDisks] = strings.Join(created, " ")
	}
	return nil
}

// deleteDisks deletes the listed disks. The list is in the format of keyDisks.
func deleteDisks(ctx context.Context, c *lxdapi.Client, list string) error {
	var errs []error
	for disk := range strings.FieldsSeq(list) {
		if pool, name, ok := strings.Cut(disk, "/"); ok && strings.HasPrefix(name, volumeName("")) {
			errs = append(errs, deleteObject(ctx, c, volumePath(pool, name)))
		}
	}
	return errors.Join(errs...)
}

// removeOwnDisks detaches and deletes the disks that a stopped instance was created with.
func removeOwnDisks(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance) error {
	list := inst.Config[keyDisks]
	if list == "" {
		return nil
	}
	own := strings.Fields(list)
	err := updateInstance(ctx, c, inst.Config[keyID], func(put *lxdapi.InstancePut) (changed bool) {
		for name, dev := range put.Devices {
			if dev["type"] == "disk" && slices.Contains(own, dev["pool"]+"/"+dev["source"]) {
				delete(put.Devices, name)
				changed = true
			}
		}
		return changed
	})
	return errors.Join(err, deleteDisks(ctx, c, list))
}
