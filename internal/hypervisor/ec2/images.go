package ec2

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

const (
	imageFormat, rootDevice, imageNotFound = "qcow2", "/dev/sda1", "InvalidAMIID.NotFound"
	// maxImageSize limits the disk in an image, all of whose blocks are uploaded.
	maxImageSize = 64 << 30
)

// ami is an image that instances can boot.
type ami struct {
	id   *string
	size int32 // in GiB
}

// imageName finds an AMI. Names are unique in an account's region, which makes a registration safe to repeat.
func (s snapshots) imageName(id string) string { return "pleiad/" + s.place() + "/" + id }

func (s snapshots) images(ctx context.Context, id string) ([]types.Image, error) {
	request := &ec2.DescribeImagesInput{Owners: []string{"self"}, Filters: []types.Filter{filter("name", s.imageName(id))}, IncludeDisabled: new(true)}
	list, err := all(ctx, ec2.NewDescribeImagesPaginator(s.ec2, request), func(p *ec2.DescribeImagesOutput) []types.Image { return p.Images })
	return slices.DeleteFunc(list, func(i types.Image) bool { return i.State == types.ImageStateDeregistered }), err
}

// bootable returns the AMI of an image.
func (s snapshots) bootable(ctx context.Context, id string) (ami, error) {
	image, err := first(s.images(ctx, id))
	var snapshot types.Snapshot
	if err == nil {
		snapshot, err = s.completed(ctx, id, useImage)
	}
	if errors.Is(err, hypervisor.ErrNotFound) {
		return ami{}, s.errorf("does not have image %s", id)
	}
	return ami{image.ImageId, aws.ToInt32(snapshot.VolumeSize)}, err
}

// EnsureImage implements hypervisor.Driver.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.change(ctx, "store image", image.ID, copyTimeout, func(ctx context.Context) error {
		existing, err := d.snapshots.images(ctx, image.ID)
		if err == nil && len(existing) == 0 {
			err = d.snapshots.register(ctx, image, open)
		}
		if err != nil {
			return err
		}
		return await(ctx, func() (bool, error) {
			found, err := first(d.snapshots.images(ctx, image.ID))
			if err == nil && found.State != types.ImageStateAvailable && found.State != types.ImageStatePending {
				return false, d.errorf("reports AMI %s as %s", aws.ToString(found.ImageId), found.State).WithAction("ask an operator to deregister it, and try again")
			}
			return found.State == types.ImageStateAvailable, ignoreGone(err)
		})
	})
}

func (s snapshots) register(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	m := mark{use: useImage, id: image.ID, owner: image.Owner, name: image.Name}
	snapshot, err := s.ensureUploaded(ctx, m, func() (types.Snapshot, error) { return s.obtain(ctx, m, image, open) })
	if err != nil {
		return err
	}
	root := &types.EbsBlockDevice{SnapshotId: snapshot.SnapshotId, VolumeType: volumeType, DeleteOnTermination: new(true)}
	_, err = s.ec2.RegisterImage(ctx, &ec2.RegisterImageInput{
		Name: new(s.imageName(image.ID)), TagSpecifications: s.tagging(m, types.ResourceTypeImage),
		Architecture: types.ArchitectureValuesX8664, VirtualizationType: new("hvm"), BootMode: types.BootModeValuesUefiPreferred, EnaSupport: new(true),
		RootDeviceName: new(rootDevice), BlockDeviceMappings: []types.BlockDeviceMapping{{DeviceName: new(rootDevice), Ebs: root}},
	})
	return ignore(err, "InvalidAMIName.Duplicate")
}

// regionUploads lets the zones of a region take turns with an image, so that only the first uploads it.
var regionUploads driverkit.Locks

// obtain creates the snapshot of an image, if possible from that of another host in the region.
func (s snapshots) obtain(ctx context.Context, m mark, image hypervisor.Image, open opener) (snapshot types.Snapshot, _ error) {
	progress := image.Progress
	if progress == nil {
		progress = func() {}
	}

	unlock, err := awaitTurn(ctx, s.region+"/"+image.ID, progress)
	if err != nil {
		return snapshot, err
	}
	defer unlock()

	others, err := s.list(ctx, filter("tag:"+useTag, string(m.use)), filter("tag:"+idTag, m.id))
	if err != nil {
		return snapshot, err
	}

	if i := slices.IndexFunc(others, func(o types.Snapshot) bool { return o.State == types.SnapshotStateCompleted }); i >= 0 {
		// The other host may just be deleting its snapshot, or have a key that this one must not use.
		if derived, err := s.derive(ctx, m, others[i]); err == nil {
			return derived, nil
		}
	}

	err = withDisk(image, open, func(disk *io.SectionReader) (err error) {
		snapshot, err = s.upload(ctx, m, disk, progress)
		return err
	})
	return snapshot, err
}

// awaitTurn counts the wait as progress, because the copy that has the turn ends if it stalls.
func awaitTurn(ctx context.Context, key string, progress func()) (unlock func(), err error) {
	for {
		minute, cancel := context.WithTimeout(ctx, time.Minute)
		unlock, err = regionUploads.Lock(minute, key)
		cancel()
		if err == nil || ctx.Err() != nil {
			return unlock, err
		}

		progress()
	}
}

// opener returns the parts of an image.
type opener = func() (hypervisor.Payload, error)

// withDisk passes the content of an image's disk to read. It needs a temporary file, because qcow2 cannot be read as a stream.
func withDisk(image hypervisor.Image, open func() (hypervisor.Payload, error), read func(*io.SectionReader) error) error {
	file, err := os.CreateTemp("", "pleiad-*.qcow2")
	if err != nil {
		return driverkit.Local(err)
	}
	defer func() { _ = file.Close() }()
	if err := os.Remove(file.Name()); err != nil { // now, so that a crash leaves nothing
		return driverkit.Local(err)
	}
	var size int64
	err = driverkit.WithPayload(image, open, func(p hypervisor.Payload) (err error) {
		part, ok := p.Parts[imageFormat]
		if !ok {
			return model.Errorf(model.CodeUnsupported, "image %s has no disk that EC2 can boot", image.Name).WithAction("build it with 'pleiad image build KIND --format qcow2'")
		}
		size, err = io.Copy(file, driverkit.ReadPart(imageFormat, part))
		return err
	})
	if err != nil {
		return err
	}
	disk, err := imagefile.OpenDisk(file, size)
	if err != nil {
		return driverkit.Local(err)
	}
	if disk.Size() > maxImageSize {
		return model.Errorf(model.CodeUnsupported, "the disk of image %s has %d GiB; the limit for EC2 is %d", image.Name, disk.Size()>>30, maxImageSize>>30).
			WithAction("make it smaller; each node enlarges its own root disk")
	}
	return read(disk)
}

// DeleteImage implements hypervisor.Driver.
func (d *Driver) DeleteImage(ctx context.Context, id string) error {
	return ignoreGone(d.change(ctx, "delete image", id, changeTimeout, func(ctx context.Context) error {
		list, err := d.snapshots.images(ctx, id)
		if err != nil {
			return err
		}
		for _, image := range list {
			if _, err := d.ec2.DeregisterImage(ctx, &ec2.DeregisterImageInput{ImageId: image.ImageId}); ignore(err, imageNotFound, "InvalidAMIID.Unavailable") != nil {
				return err
			}
		}
		return d.snapshots.deleteAll(ctx, id, useImage)
	}))
}
