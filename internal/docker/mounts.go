package docker

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// takeVolumes gives a container the disks of its volumes. No other container takes them until unlock is called.
//
// A disk has one machine at a time. It moves when a container starts rather than when it is created,
// because Compose creates a container before it stops the one that it replaces.
func takeVolumes(ctx context.Context, e engine, c *spec.Container) (unlock func(), err error) {
	var held []func()
	unlock = func() {
		for _, unlock := range held {
			unlock()
		}
	}
	for _, name := range c.Volumes { // they are sorted, which rules out a deadlock
		one, err := e.volumeLocks.lock(ctx, store.Key(e.projectID, name))
		if err == nil {
			held, err = append(held, one), takeVolume(ctx, e, name)
		}
		if err != nil {
			unlock()
			return nil, err
		}
	}
	return unlock, nil
}

// takeVolume can be repeated after any of its steps.
func takeVolume(ctx context.Context, e engine, name string) error {
	found, err := findVolume(e.request, name)
	if err != nil {
		return spec.Conflict("the disk of volume %s has been deleted", name).WithAction("create the volume again")
	}
	d, err := settledDisk(ctx, e.request, found.DiskID)
	if err != nil {
		return err
	}
	if len(d.VMs) > 0 && d.VMs[0] != e.machineID {
		if err := releaseVolume(ctx, e.request, found, d.VMs[0]); err != nil {
			return err
		}
	}
	err = tasks.Run(ctx, e.Store, func() (*model.Task, error) {
		if attachedTo(e.Store, e.machineID, d.ID) != nil {
			return nil, nil
		}
		return e.control.VMs.AttachDisk(ctx, e.machineID, model.VMDiskOperation{DiskID: d.ID, Arguments: map[string]string{"path": "/mnt/" + d.ID}})
	})
	if err != nil {
		return err
	}
	attached := attachedTo(e.Store, e.machineID, d.ID)
	if attached == nil {
		return spec.Conflict("the disk of volume %s has just been detached", name).WithAction("try again")
	}
	for _, command := range spec.MountCommands(name, attached) {
		if err := e.control.Solo.Run(ctx, e.machineID, command...); err != nil {
			return err
		}
	}
	return nil
}

// attachedTo returns a disk that a VM can use, or nil.
func attachedTo(r store.Reader, vmID, diskID string) *model.AttachedDisk {
	v, err := store.VMs.Get(r, vmID)
	if err != nil {
		return nil
	}
	if d := v.Persistent(diskID); d != nil && d.State == model.DiskAttached {
		return d
	}
	return nil
}

// settledDisk returns a disk once it has been created, and is not with a machine that is being deleted.
func settledDisk(ctx context.Context, q *request, id string) (*model.Disk, error) {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	d, err := tasks.Await(ctx, q.Store, store.Disks, id, func(d *model.Disk) bool {
		isLeaving := func(vmID string) bool {
			v, err := store.VMs.Get(q.Store, vmID)
			return err != nil || v.Deleting
		}
		return d.State != model.DiskCreating && !slices.ContainsFunc(d.VMs, isLeaving)
	})
	if err == nil && d == nil {
		err = spec.Conflict("the volume's disk has just been deleted")
	}
	return d, err
}

// releaseVolume takes a disk from the machine of a container that does not run.
func releaseVolume(ctx context.Context, q *request, d disk, machineID string) error {
	holder, err := containers.Get(q.Store, machineID)
	if err != nil {
		return spec.Conflict("the disk of volume %s is attached to VM %s", d.Name, machineID).
			WithAction("run 'pleiad vm detach-disk %s --disk %s'", machineID, d.DiskID)
	}
	switch state, err := stateOf(ctx, q.engineOf(machineID), holder); {
	case isMissing(err):
		return destroyWhenRead(ctx, q.Endpoint, machineID)
	case err != nil:
		return spec.Conflict("volume %s is with container %s, whose machine does not answer", d.Name, holder.Name).
			WithAction("try again, or run 'docker rm --force %s'", holder.Name)
	case state.Running:
		return spec.Conflict("volume %s is in use by container %s, and its disk can be in only one machine at a time", d.Name, holder.Name).
			WithAction("stop that container first")
	}
	if attached := attachedTo(q.Store, machineID, d.DiskID); attached != nil {
		if err := q.control.Solo.Run(ctx, machineID, spec.ReleaseCommand(holder, d.Name, attached)...); err != nil {
			return err
		}
	}
	return tasks.Run(ctx, q.Store, func() (*model.Task, error) {
		return q.control.VMs.DetachDisk(ctx, machineID, model.VMDiskOperation{DiskID: d.DiskID})
	})
}
