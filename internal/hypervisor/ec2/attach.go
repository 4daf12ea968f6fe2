package ec2

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

func (v volumes) attachedTo(id string, a types.VolumeAttachment) error {
	return v.errorf("has attached disk %s to instance %s", id, aws.ToString(a.InstanceId)).WithAction("detach it there first")
}

// freeDevice returns a name that none of an instance's volumes has. EC2 requires one, although the guest never sees it.
func freeDevice(i types.Instance) string {
	for n := 0; ; n++ {
		name := fmt.Sprintf("/dev/xvd%c%c", 'b'+n/26, 'a'+n%26)
		if !slices.ContainsFunc(i.BlockDeviceMappings, func(m types.InstanceBlockDeviceMapping) bool { return aws.ToString(m.DeviceName) == name }) {
			return name
		}
	}
}

// changeAttachment calls step with a VM's instance and the current state of a disk until it is done. It locks both.
func (v volumes) changeAttachment(ctx context.Context, action, vmID, diskID string, step func(context.Context, types.Instance, types.Volume) (bool, error)) error {
	return v.change(ctx, action, diskID, changeTimeout, func(ctx context.Context) error {
		return v.locks.Do(ctx, "volumes of "+vmID, func() error {
			return v.follow(ctx, diskID, func(volume types.Volume) (bool, error) {
				i, err := first(compute(v).instancesOf(ctx, vmID))
				if err != nil || markOf(i.Tags).id != vmID {
					return false, cmp.Or(err, hypervisor.ErrNotFound)
				}
				return step(ctx, i, volume)
			})
		})
	})
}

// AttachDisk implements hypervisor.Driver.
func (d *Driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	asked := false
	return d.volumes.changeAttachment(ctx, "attach disk", vmID, at.ID, func(ctx context.Context, i types.Instance, volume types.Volume) (done bool, err error) {
		switch a, attached := attachmentOf(volume); {
		case a.State == types.VolumeAttachmentStateDetaching:
		case attached && aws.ToString(a.InstanceId) != aws.ToString(i.InstanceId):
			return false, d.volumes.attachedTo(at.ID, a)
		case attached: // the instance must list it too, or the next disk would get the same device
			return a.State == types.VolumeAttachmentStateAttached && freeDevice(i) != aws.ToString(a.Device), nil
		case !asked:
			asked = true
			request := &ec2.AttachVolumeInput{InstanceId: i.InstanceId, VolumeId: volume.VolumeId, Device: new(freeDevice(i))}
			_, err = d.ec2.AttachVolume(ctx, request, despite(instanceNotFound, "IncorrectState"))
		}
		return false, ignore(err, "VolumeInUse") // the next poll shows which instance has it
	})
}

// DetachDisk implements hypervisor.Driver.
func (d *Driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	return ignoreGone(d.volumes.changeAttachment(ctx, "detach disk", vmID, diskID, func(ctx context.Context, i types.Instance, volume types.Volume) (done bool, err error) {
		switch a, attached := attachmentOf(volume); {
		case !attached || aws.ToString(a.InstanceId) != aws.ToString(i.InstanceId):
			return true, nil
		case a.State == types.VolumeAttachmentStateAttached:
			_, err = d.ec2.DetachVolume(ctx, &ec2.DetachVolumeInput{InstanceId: i.InstanceId, VolumeId: volume.VolumeId, Device: a.Device})
		}
		return false, ignore(err, "IncorrectState", "InvalidAttachment.NotFound") // the list lags
	}))
}
