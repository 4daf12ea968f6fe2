package vms

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// recordSerial records how a node finds a volume that was just attached.
func recordSerial(ctx context.Context, j *job, diskID, volume string) error {
	all, err := j.host.Disks(ctx)
	i := slices.IndexFunc(all, func(d hypervisor.Disk) bool { return d.ID == volume })
	if err != nil || i < 0 || all[i].Serial == "" {
		return err
	}
	return Change(ctx, j.w, j.vm.ID, func(v *model.VM) {
		if at := v.Persistent(diskID); at != nil {
			at.Serial = all[i].Serial
		}
	})
}

// VolumesOf returns the persistent disks that are reserved for a VM.
func VolumesOf(r store.Reader, v *model.VM) (volumes []*model.Disk) {
	for _, at := range v.AttachedDisks {
		if at.Kind != model.FlavorPersistentDisk {
			continue
		}
		if d, err := store.Disks.Get(r, at.ID); err == nil && slices.Contains(d.VMs, v.ID) {
			volumes = append(volumes, d)
		}
	}
	return volumes
}

// detachVolumes stops a node that is being deleted, and detaches the volumes that it still has.
func (r *Reconciler) detachVolumes(ctx context.Context, host hypervisor.Driver, v *model.VM) error {
	volumes := VolumesOf(r.Store, v)
	if len(volumes) == 0 {
		return nil
	}
	grace := stopGrace
	if v.Persistent(volumes[0].ID).Serial != "" { // the node's own kernel may have unwritten data
		grace = shutdownGrace
	}
	if err := host.StopVM(ctx, v.Instance(), grace); err != nil && !errors.Is(err, hypervisor.ErrNotFound) {
		return err
	}
	for _, d := range volumes {
		if err := host.DetachDisk(ctx, v.Instance(), d.Volume); err != nil {
			return err
		}
	}
	return nil
}

// releaseVolumes frees the volumes of a deleted node for other nodes.
func (r *Reconciler) releaseVolumes(tx *store.Tx, v *model.VM) error {
	volumes := VolumesOf(tx, v)
	if len(volumes) == 0 {
		return nil
	}
	for _, d := range volumes {
		if err := disks.SetAttached(tx, d.ID, ""); err != nil {
			return err
		}
	}
	gone := model.Errorf(model.CodeVMNotFound, "node %s was deleted", v.Name).With("id", v.ID)
	return errors.Join(r.EndOpen(tx, v.ID, opAttachDisk, gone), r.EndOpen(tx, v.ID, opDetachDisk, nil))
}
