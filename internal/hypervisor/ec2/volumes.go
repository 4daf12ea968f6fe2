package ec2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

const volumeType = types.VolumeTypeGp3

func (s *session) checkDatastore(name string) error {
	if name != "" && name != datastore {
		return s.errorf("has no datastore %s", name)
	}
	return nil
}

func isDeleted(state types.VolumeState) bool {
	return state == types.VolumeStateDeleting || state == types.VolumeStateDeleted
}

// list returns volumes that are not being deleted, the oldest first.
func (v volumes) list(ctx context.Context, filters ...types.Filter) ([]types.Volume, error) {
	request := &ec2.DescribeVolumesInput{Filters: filters, MaxResults: aws.Int32(pageSize)}
	list, err := all(ctx, ec2.NewDescribeVolumesPaginator(v.ec2, request), func(p *ec2.DescribeVolumesOutput) []types.Volume { return p.Volumes })
	slices.SortStableFunc(list, func(a, b types.Volume) int { return aws.ToTime(a.CreateTime).Compare(aws.ToTime(b.CreateTime)) })
	return slices.DeleteFunc(list, func(volume types.Volume) bool { return isDeleted(volume.State) }), err
}

func (v volumes) volumesOf(ctx context.Context, id string) ([]types.Volume, error) {
	return v.list(ctx, v.ours(id, useDisk)...)
}

func hasDisksOf(disks []types.Volume, owner string) bool {
	return slices.ContainsFunc(disks, func(d types.Volume) bool { return markOf(d.Tags).owner == owner })
}

// attachmentOf returns the attachment of a volume, which has at most one.
func attachmentOf(volume types.Volume) (_ types.VolumeAttachment, attached bool) {
	for _, a := range volume.Attachments {
		if a.State != types.VolumeAttachmentStateDetached {
			return a, true
		}
	}
	return types.VolumeAttachment{}, false
}

// follow calls step with the current state of a disk until it is done.
func (v volumes) follow(ctx context.Context, id string, step func(types.Volume) (bool, error)) error {
	return await(ctx, func() (bool, error) {
		volume, err := first(v.volumesOf(ctx, id))
		if err != nil {
			return false, err
		}
		return step(volume)
	})
}

// CreateDisk implements hypervisor.Driver.
func (d *Driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	return d.change(ctx, "create disk", spec.ID, copyTimeout, func(ctx context.Context) error {
		existing, err := d.volumes.volumesOf(ctx, spec.ID)
		if err == nil && len(existing) == 0 {
			err = d.volumes.create(ctx, spec)
		}
		if err != nil {
			return err
		}
		err = d.volumes.follow(ctx, spec.ID, func(volume types.Volume) (bool, error) {
			if volume.State == types.VolumeStateError {
				return false, d.errorf("reports volume %s as failed", aws.ToString(volume.VolumeId)).WithAction("delete the disk, and create another")
			}
			return volume.State != types.VolumeStateCreating, d.checkOwner(markOf(volume.Tags), spec.Owner)
		})
		if err != nil || spec.Source == "" {
			return err
		}
		return d.snapshots.deleteAll(ctx, spec.ID, useCopy)
	})
}

func (v volumes) create(ctx context.Context, spec hypervisor.DiskSpec) error {
	if err := v.checkDatastore(spec.Datastore); err != nil {
		return err
	}
	if spec.Source == "" {
		return v.locks.Do(ctx, string(useBlank), func() error {
			blank, err := snapshots(v).blank(ctx, spec.Owner)
			if err != nil {
				return err
			}
			return v.createFrom(ctx, spec, blank, gibibytes(spec.Size))
		})
	}
	source, err := first(v.volumesOf(ctx, spec.Source))
	if err != nil || markOf(source.Tags).id != spec.Source {
		return cmp.Or(err, hypervisor.ErrNotFound)
	}
	snapshot, err := snapshots(v).copyOf(ctx, source, spec)
	if err != nil {
		return err
	}
	return v.createFrom(ctx, spec, snapshot, aws.ToInt32(source.Size))
}

func (v volumes) request(spec hypervisor.DiskSpec, snapshot *string, size int32) *ec2.CreateVolumeInput {
	return &ec2.CreateVolumeInput{
		AvailabilityZone: &v.zone, VolumeType: volumeType, Encrypted: new(true), SnapshotId: snapshot, Size: &size,
		TagSpecifications: v.tagging(mark{use: useDisk, id: spec.ID, owner: spec.Owner, name: spec.Name}, types.ResourceTypeVolume),
	}
}

func (v volumes) createFrom(ctx context.Context, spec hypervisor.DiskSpec, snapshot types.Snapshot, size int32) error {
	request := v.request(spec, snapshot.SnapshotId, size)
	err := v.withToken(ctx, spec.ID, func(token *string) (bool, error) {
		request.ClientToken = token
		out, err := v.ec2.CreateVolume(ctx, request)
		return err == nil && isDeleted(out.State), err
	})
	if err != nil {
		return err
	}
	// EBS silently drops a volume whose key it may not use.
	listed, cancel := context.WithTimeout(ctx, 2*queryTimeout)
	defer cancel()
	if _, err = awaitListed(listed, func() ([]types.Volume, error) { return v.volumesOf(listed, spec.ID) }); listed.Err() != nil && ctx.Err() == nil {
		return v.errorf("has dropped the volume of disk %s", spec.ID).WithAction(retryOrGrantKey)
	}
	return err
}

// GrowDisk implements hypervisor.Driver.
func (d *Driver) GrowDisk(ctx context.Context, id string, size int64) error {
	wanted, asked := gibibytes(size), false
	return d.change(ctx, "enlarge disk", id, changeTimeout, func(ctx context.Context) error {
		return d.volumes.follow(ctx, id, func(volume types.Volume) (bool, error) {
			small, err := driverkit.MustGrow(int64(aws.ToInt32(volume.Size))<<30, int64(wanted)<<30)
			if small && !asked {
				asked = true
				_, err = d.ec2.ModifyVolume(ctx, &ec2.ModifyVolumeInput{VolumeId: volume.VolumeId, Size: &wanted})
			}
			if hasCode(err, "IncorrectModificationState", "VolumeModificationRateExceeded") {
				return false, d.errorf("cannot enlarge disk %s again so soon", id).WithAction("try again in a few hours; EBS limits how often a volume changes")
			}
			return !small, err
		})
	})
}

// Disks implements hypervisor.Driver.
func (d *Driver) Disks(ctx context.Context) (disks []hypervisor.Disk, err error) {
	err = d.call(ctx, "list its volumes", queryTimeout, func(ctx context.Context) error {
		list, err := d.volumes.volumesOf(ctx, anyID)
		if err != nil {
			return err
		}
		instances, err := d.compute.instancesOf(ctx, anyID)
		if err != nil {
			return err
		}
		strays, err := d.snapshots.strays(ctx, list)
		disks = disksOf(list, instances, strays)
		return err
	})
	return disks, err
}

func disksOf(list []types.Volume, instances []types.Instance, strays []types.Snapshot) (disks []hypervisor.Disk) {
	vmOf, seen := map[string]string{}, map[string]bool{}
	for _, i := range instances {
		vmOf[aws.ToString(i.InstanceId)] = markOf(i.Tags).id
	}
	for _, volume := range list {
		m := markOf(volume.Tags)
		// NVMe has the volume's ID without its hyphen as the serial number.
		disk := hypervisor.Disk{ID: m.id, Owner: m.owner, Serial: strings.ReplaceAll(aws.ToString(volume.VolumeId), "-", "")}
		if a, attached := attachmentOf(volume); attached {
			disk.VMs = []string{cmp.Or(vmOf[aws.ToString(a.InstanceId)], aws.ToString(a.InstanceId))}
		}
		if !seen[m.id] {
			disks, seen[m.id] = append(disks, disk), true
		}
	}
	for _, snapshot := range strays {
		disks = append(disks, hypervisor.Disk{ID: strayID(snapshot), Owner: markOf(snapshot.Tags).owner})
	}
	return disks
}

// DeleteDisk implements hypervisor.Driver.
func (d *Driver) DeleteDisk(ctx context.Context, id string) error {
	return ignoreGone(d.change(ctx, "delete disk", id, changeTimeout, func(ctx context.Context) error {
		list, err := d.volumes.volumesOf(ctx, id)
		if err != nil {
			return err
		}
		for _, volume := range list {
			if a, attached := attachmentOf(volume); attached {
				return d.volumes.attachedTo(id, a)
			}
			if _, err := d.ec2.DeleteVolume(ctx, &ec2.DeleteVolumeInput{VolumeId: volume.VolumeId}, despite("VolumeInUse", "IncorrectState")); ignoreGone(err) != nil {
				return err
			}
		}
		return d.locks.Do(ctx, string(useBlank), func() error { return d.volumes.deleteSnapshots(ctx, id, list) })
	}))
}

// deleteSnapshots deletes the snapshots that the deleted volumes of a disk leave without a use, or the stray one with that ID.
func (v volumes) deleteSnapshots(ctx context.Context, id string, deleted []types.Volume) error {
	left, err := v.volumesOf(ctx, anyID)
	if err != nil {
		return err
	}
	strays, err := snapshots(v).strays(ctx, slices.DeleteFunc(left, func(volume types.Volume) bool { return markOf(volume.Tags).id == id }))
	if err != nil {
		return err
	}
	for _, snapshot := range strays {
		m := markOf(snapshot.Tags)
		if strayID(snapshot) == id || m.use == useCopy && m.id == id || m.use == useBlank && hasDisksOf(deleted, m.owner) {
			err = cmp.Or(err, snapshots(v).delete(ctx, snapshot.SnapshotId))
		}
	}
	return err
}
