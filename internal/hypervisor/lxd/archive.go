package lxd

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

var _ hypervisor.Archiver = (*Driver)(nil)

// snapshotName is that of the temporary snapshot from which a backup reads a root disk.
const snapshotName = "pleiad-backup"

// bootKeys tell LXD and cloud-init that an instance has been set up. Without them, a copy would get
// new SSH keys, and its image's templates would overwrite files such as /etc/hosts.
var bootKeys = []string{"volatile.cloud-init.instance-id", "volatile.apply_template"}

func notesOf(inst *lxdapi.Instance) hypervisor.Notes {
	notes := hypervisor.Notes{}
	for _, key := range bootKeys {
		notes[key] = inst.Config[key]
	}
	return notes
}

func (d *Driver) instance(ctx context.Context, id string) (inst *lxdapi.Instance, _ error) {
	err := d.call(ctx, "look up VM "+id, queryTimeout, func(ctx context.Context) (err error) {
		inst, err = ours(ctx, d.api, id)
		return err
	})
	return inst, err
}

// SaveDisks implements hypervisor.Archiver. LXD has no snapshot that spans several volumes, so it saves each disk at a different time.
func (d *Driver) SaveDisks(ctx context.Context, vmID string, diskIDs []string, save hypervisor.SaveFunc) (hypervisor.Notes, error) {
	inst, err := d.instance(ctx, vmID)
	if err != nil {
		return nil, err
	}
	if err := d.deleteSnapshot(ctx, inst); err != nil {
		return nil, err
	}

	for _, id := range diskIDs {
		disk, err := d.describeSaved(ctx, inst, id)
		if err != nil {
			return nil, err
		}
		if err := save(disk); err != nil {
			return nil, err
		}
	}
	return notesOf(inst), nil
}

func (d *Driver) describeSaved(ctx context.Context, inst *lxdapi.Instance, id string) (hypervisor.SavedDisk, error) {
	driver, err := d.poolDriver(ctx, inst, id)
	if err != nil {
		return hypervisor.SavedDisk{}, err
	}

	// Only these pools export a volume from a snapshot. A dir pool has none, so LXD pauses a container while it copies the root disk.
	disk := hypervisor.SavedDisk{ID: id, Write: func(w io.Writer) error { return d.exportInUse(ctx, id, w) }}
	changes := driver != "btrfs" && driver != "zfs"
	if id == hypervisor.RootDisk {
		disk.Write = func(w io.Writer) error { return d.exportSnapshot(ctx, inst, w) }
		changes = driver == "dir" && inst.Type == typeMachine
	}

	disk.Gradual = changes && inst.StatusCode != lxdapi.Stopped
	if disk.Gradual && inst.Type == typeMachine { // a file system would not survive that
		return disk, driverkit.OnlyStopped("a storage pool of type " + driver)
	}
	return disk, nil
}

// poolDriver returns the type of the storage pool that has a disk of an instance.
func (d *Driver) poolDriver(ctx context.Context, inst *lxdapi.Instance, id string) (driver string, _ error) {
	err := d.call(ctx, "look up disk "+id, queryTimeout, func(ctx context.Context) error {
		for _, device := range inst.Devices {
			isRoot := id == hypervisor.RootDisk && device["path"] == "/"
			if device["type"] != "disk" || !isRoot && device["source"] != volumeName(id) {
				continue
			}

			pool, err := storagePool(ctx, d.api, device["pool"])
			if err == nil {
				driver = pool.Driver
			}
			return err
		}
		return hypervisor.ErrNotFound
	})
	return driver, err
}

func (d *Driver) exportInUse(ctx context.Context, id string, w io.Writer) error {
	return d.call(ctx, "export disk "+id, moveTimeout, func(ctx context.Context) error {
		pool, volume, err := findVolume(ctx, d.api, id)
		if err != nil {
			return err
		}
		return exportVolume(ctx, d.api, pool, volume.Name, w)
	})
}

func (d *Driver) exportSnapshot(ctx context.Context, inst *lxdapi.Instance, w io.Writer) (err error) {
	defer func() { err = errors.Join(err, d.deleteSnapshot(context.WithoutCancel(ctx), inst)) }()

	return d.call(ctx, "export VM "+inst.Config[keyID], moveTimeout, func(ctx context.Context) error {
		snapshot := map[string]any{"name": snapshotName, "expires_at": time.Now().Add(2 * moveTimeout)}
		if _, err := d.api.Do(ctx, http.MethodPost, lxdapi.Path("instances", inst.Name, "snapshots"), snapshot); err != nil {
			return err
		}
		return exportImage(ctx, d.api, inst, map[string]string{"type": "snapshot", "name": inst.Name + "/" + snapshotName}, "none", w)
	})
}

func (d *Driver) deleteSnapshot(ctx context.Context, inst *lxdapi.Instance) error {
	return d.call(ctx, "delete the snapshot of VM "+inst.Config[keyID], changeTimeout, func(ctx context.Context) error {
		snapshot := lxdapi.Path("instances", inst.Name, "snapshots", snapshotName)
		return errors.Join(deleteObject(ctx, d.api, snapshot), deleteExports(ctx, d.api, inst.Config[keyID]))
	})
}

// LoadVM implements hypervisor.Archiver. The root disk arrives as a temporary image, which has the ID of the VM.
func (d *Driver) LoadVM(ctx context.Context, spec hypervisor.VMSpec, saved hypervisor.SavedVM) error {
	spec.ImageID = spec.ID
	image := hypervisor.Image{ID: spec.ImageID, Name: "temporary, for VM " + spec.Name}
	if err := saved.Read(0, func(r io.Reader) error { return d.storeRoot(ctx, image, r) }); err != nil {
		return err
	}

	for i, disk := range spec.Disks {
		if err := saved.Read(i+1, func(r io.Reader) error { return d.ImportDisk(ctx, disk.DiskSpec, r) }); err != nil {
			return err
		}
	}

	err := d.call(ctx, "create VM "+spec.Name, moveTimeout, func(ctx context.Context) error {
		if _, err := create(ctx, d.api, d.settings, spec); err != nil || saved.Copy {
			return err
		}
		return setBootKeys(ctx, d.api, spec.ID, saved.Notes)
	})
	if err != nil {
		return err
	}
	return d.DeleteImage(ctx, spec.ImageID)
}

func (d *Driver) storeRoot(ctx context.Context, image hypervisor.Image, r io.Reader) error {
	return d.call(ctx, "store the root disk of VM "+image.ID, moveTimeout, func(ctx context.Context) error {
		imageType, part := d.settings.instanceType(), hypervisor.Part{Reader: r, Size: hypervisor.UnknownSize}
		either := hypervisor.Payload{Parts: map[string]hypervisor.Part{partUnified: part, partQCOW2: part}} // the type decides

		fingerprint, err := upload(ctx, d.api, imageType, image, either)
		if err != nil {
			return err
		}
		return addAlias(ctx, d.api, imageType, image, fingerprint)
	})
}

func setBootKeys(ctx context.Context, c *lxdapi.Client, id string, notes hypervisor.Notes) error {
	return updateInstance(ctx, c, id, func(put *lxdapi.InstancePut) bool {
		for _, key := range bootKeys {
			delete(put.Config, key)
			if value := notes[key]; value != "" {
				put.Config[key] = value
			}
		}
		return true
	})
}
