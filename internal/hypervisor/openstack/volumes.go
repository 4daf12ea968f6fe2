package openstack

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/volumeattach"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// datastore is the name of Cinder among the host's facts.
const datastore = "volumes"

// The states of a volume in which Cinder does nothing with it, apart from those of errors.
const available, inUse = "available", "in-use"

// gigabytes rounds up to Cinder's unit.
func gigabytes(size int64) int { return int(max(1, (size+1<<30-1)>>30)) }

// volume is one of our disks.
type volume struct {
	volumes.Volume
	mark mark
}

func hasFailed(v *volumes.Volume) bool { return strings.HasPrefix(v.Status, "error") }

func isOn(v *volumes.Volume, serverID string) bool {
	return slices.ContainsFunc(v.Attachments, func(a volumes.Attachment) bool { return a.ServerID == serverID })
}

// allVolumes returns those of the project with a name, or all of them.
func (api cinder) allVolumes(ctx context.Context, name string) ([]volumes.Volume, error) {
	if api.client == nil {
		return nil, nil
	}
	return all(ctx, volumes.List(api.client, volumes.ListOpts{Name: name}), volumes.ExtractVolumes)
}

// oursAmong returns our disks, the oldest first. A restored backup has our metadata, but not our name.
func (api cinder) oursAmong(list []volumes.Volume) (ours []volume) {
	for _, v := range list {
		if m, ok := api.readMark(v.Metadata[markKey]); ok && v.Name == prefix+m.ID {
			ours = append(ours, volume{v, m})
		}
	}
	slices.SortFunc(ours, func(a, b volume) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return ours
}

// volumesOf returns the volumes with a disk's ID. A request whose answer was lost can have left a second, empty one.
func (api cinder) volumesOf(ctx context.Context, id string) ([]volume, error) {
	list, err := api.allVolumes(ctx, prefix+id)
	return slices.DeleteFunc(api.oursAmong(list), func(v volume) bool { return v.mark.ID != id }), err
}

// disk returns the volume of a disk, or ErrNotFound.
func (api cinder) disk(ctx context.Context, id string) (volume, error) {
	list, err := api.volumesOf(ctx, id)
	if err != nil || len(list) == 0 {
		return volume{}, cmp.Or(err, hypervisor.ErrNotFound)
	}
	return list[0], nil
}

// settled waits until Cinder has nothing more to do with a volume. It returns ErrNotFound once the volume is gone.
func (api cinder) settled(ctx context.Context, id string) (v *volumes.Volume, err error) {
	err = cloudkit.Persist(ctx, func() (bool, error) {
		if v, err = volumes.Get(ctx, api.client, id).Extract(); isGone(err) {
			return false, hypervisor.ErrNotFound
		}
		return err == nil && (v.Status == available || v.Status == inUse || hasFailed(v)), err
	})
	return v, err
}

// settledDisk is like settled, with our ID.
func (api cinder) settledDisk(ctx context.Context, id string) (*volumes.Volume, error) {
	found, err := api.disk(ctx, id)
	if err != nil {
		return nil, err
	}
	return api.settled(ctx, found.ID)
}

func (api cinder) volumeFailure(action string, v *volumes.Volume) error {
	return api.errorf("could not %s volume %s, which is now %s", action, v.ID, v.Status).WithAction("ask an operator to look at 'openstack volume message list'")
}

// CreateDisk implements hypervisor.Driver.
func (d *Driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	if d.cinder.client == nil {
		return d.Minimal.CreateDisk(ctx, spec)
	}
	return d.change(ctx, "create disk", spec.ID, copyTimeout, func(ctx context.Context) error {
		existing, err := d.cinder.volumesOf(ctx, spec.ID)
		if err == nil && len(existing) == 0 {
			existing, err = d.cinder.createVolume(ctx, spec)
		}
		if err != nil {
			return err
		}
		if err := d.checkOwner(existing[0].mark, spec.Owner); err != nil {
			return err
		}
		v, err := d.cinder.settled(ctx, existing[0].ID)
		if err != nil || v.Status != "error" { // other errors happen to a volume that has data
			return err
		}
		return cmp.Or(d.cinder.deleteVolume(ctx, v.ID), d.cinder.volumeFailure("create", v))
	})
}

func (api cinder) createVolume(ctx context.Context, spec hypervisor.DiskSpec) ([]volume, error) {
	if spec.Datastore != "" && spec.Datastore != datastore {
		return nil, api.errorf("has no datastore %s", spec.Datastore)
	}
	m := mark{ID: spec.ID, Owner: spec.Owner, Zone: api.settings.zone}
	request := volumes.CreateOpts{Name: prefix + spec.ID, Description: spec.Name, Metadata: map[string]string{markKey: m.String()}}
	if spec.Source == "" {
		request.Size, request.VolumeType, request.AvailabilityZone = gigabytes(spec.Size), api.settings.volumeType, api.settings.volumeZone
	} else {
		source, err := api.settledDisk(ctx, spec.Source)
		if err != nil {
			return nil, err
		}
		request.Size, request.SourceVolID = source.Size, source.ID
	}
	created, err := volumes.Create(ctx, api.client, request, nil).Extract()
	if err != nil {
		return nil, err
	}
	return []volume{{*created, m}}, nil
}

// GrowDisk implements hypervisor.Driver.
func (d *Driver) GrowDisk(ctx context.Context, id string, size int64) error {
	return d.change(ctx, "enlarge disk", id, changeTimeout, func(ctx context.Context) error {
		v, err := d.cinder.settledDisk(ctx, id)
		wanted := gigabytes(size)
		switch {
		case err != nil || v.Size == wanted:
			return err
		case v.Size > wanted:
			return d.host.Errorf(model.CodeUnsupported, "cannot shrink disk %s from %d GB", id, v.Size).WithAction("choose a larger size")
		}
		if err := volumes.ExtendSize(ctx, d.cinder.client, v.ID, volumes.ExtendSizeOpts{NewSize: wanted}).ExtractErr(); err != nil {
			return err
		}
		if v, err = d.cinder.settled(ctx, v.ID); err == nil && v.Size != wanted {
			return d.cinder.volumeFailure("enlarge", v)
		}
		return err
	})
}

// Disks implements hypervisor.Driver.
func (d *Driver) Disks(ctx context.Context) (disks []hypervisor.Disk, err error) {
	err = d.call(ctx, "list its volumes", queryTimeout, func(ctx context.Context) error {
		list, err := d.cinder.allVolumes(ctx, "")
		if err != nil {
			return err
		}
		servers, err := d.nova.servers(ctx, "")
		disks = disksOf(d.cinder.oursAmong(list), servers)
		return err
	})
	return disks, err
}

func disksOf(list []volume, servers []server) (disks []hypervisor.Disk) {
	vmOf, seen := map[string]string{}, map[string]bool{}
	for _, s := range servers {
		vmOf[s.ID] = s.mark.ID
	}
	for _, v := range list {
		disk := hypervisor.Disk{ID: v.mark.ID, Owner: v.mark.Owner}
		for _, a := range v.Attachments {
			disk.VMs, disk.Serial = append(disk.VMs, cmp.Or(vmOf[a.ServerID], a.ServerID)), v.ID
		}
		if !seen[disk.ID] {
			disks, seen[disk.ID] = append(disks, disk), true
		}
	}
	return disks
}

// AttachDisk implements hypervisor.Driver.
func (d *Driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	if d.cinder.client == nil {
		return d.Minimal.AttachDisk(ctx, vmID, at)
	}
	return d.change(ctx, "attach disk", at.ID, changeTimeout, func(ctx context.Context) error {
		s, err := d.nova.server(ctx, vmID)
		if err != nil {
			return err
		}
		v, err := d.cinder.settledDisk(ctx, at.ID)
		switch {
		case err != nil || isOn(v, s.ID):
			return err
		case len(v.Attachments) > 0:
			return d.errorf("has attached disk %s to server %s", at.ID, v.Attachments[0].ServerID).WithAction("detach it there first")
		}
		err = cloudkit.Persist(ctx, func() (bool, error) {
			return true, volumeattach.Create(ctx, d.nova.client, s.ID, volumeattach.CreateOpts{VolumeID: v.ID}).Err
		})
		if err != nil {
			return err
		}
		if v, err = d.cinder.settled(ctx, v.ID); err == nil && !isOn(v, s.ID) {
			return d.cinder.volumeFailure("attach", v)
		}
		return err
	})
}

// DetachDisk implements hypervisor.Driver.
func (d *Driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return d.change(ctx, "detach disk", diskID, changeTimeout, func(ctx context.Context) error {
		s, err := d.nova.server(ctx, vmID)
		if err != nil {
			return ignoreGone(err)
		}
		v, err := d.cinder.settledDisk(ctx, diskID)
		if err != nil || !isOn(v, s.ID) {
			return ignoreGone(err)
		}
		err = cloudkit.Persist(ctx, func() (bool, error) { return true, volumeattach.Delete(ctx, d.nova.client, s.ID, v.ID).ExtractErr() })
		if ignoreGone(err) != nil {
			return err
		}
		if v, err = d.cinder.settled(ctx, v.ID); err == nil && isOn(v, s.ID) {
			return d.cinder.volumeFailure("detach", v)
		}
		return err
	})
}

// DeleteDisk implements hypervisor.Driver.
func (d *Driver) DeleteDisk(ctx context.Context, id string) error {
	return d.change(ctx, "delete disk", id, changeTimeout, func(ctx context.Context) error {
		list, err := d.cinder.volumesOf(ctx, id)
		for _, v := range list {
			if err := d.cinder.deleteVolume(ctx, v.ID); err != nil {
				return err
			}
		}
		return err
	})
}

// deleteVolume waits until the volume is gone, because it has its quota until then.
func (api cinder) deleteVolume(ctx context.Context, id string) error {
	v, err := api.settled(ctx, id)
	if err == nil && len(v.Attachments) > 0 {
		return api.errorf("has attached volume %s to server %s", id, v.Attachments[0].ServerID).WithAction("detach it first")
	}
	if err == nil {
		err = volumes.Delete(ctx, api.client, id, nil).ExtractErr()
	}
	if err == nil {
		if v, err = api.settled(ctx, id); err == nil {
			return api.volumeFailure("delete", v)
		}
	}
	return ignoreGone(err)
}
