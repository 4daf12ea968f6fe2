package openstack

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/imagedata"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

const imageFormat = "qcow2"

// imageProperties choose the hardware of servers.
var imageProperties = map[string]string{
	"hw_disk_bus": "scsi", "hw_cdrom_bus": "scsi", "hw_scsi_model": "virtio-scsi", "hw_rng_model": "virtio", "img_config_drive": "mandatory", "os_type": "linux",
}

// imageTag finds an image. Glance never takes an ID a second time, so ours cannot be the image's.
func (api glance) imageTag(id string) string { return prefix + id + "@" + api.settings.zone }

// images returns all copies of an image, complete or not. Other projects can share images with any tag.
func (api glance) images(ctx context.Context, id string) ([]images.Image, error) {
	list, err := all(ctx, images.List(api.client, images.ListOpts{Owner: api.project.ID, Tags: []string{api.imageTag(id)}}), images.ExtractImages)
	return slices.DeleteFunc(list, func(i images.Image) bool {
		return i.Owner != api.project.ID || !slices.Contains(i.Tags, api.imageTag(id))
	}), err
}

// activeImage returns Glance's ID of an image that servers can use, or "".
func (api glance) activeImage(ctx context.Context, id string) (string, error) {
	list, err := api.images(ctx, id)
	if i := slices.IndexFunc(list, func(i images.Image) bool { return i.Status == images.ImageStatusActive }); i >= 0 {
		return list[i].ID, err
	}
	return "", err
}

// EnsureImage implements hypervisor.Driver.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.change(ctx, "store image", image.ID, copyTimeout, func(ctx context.Context) error {
		if id, err := d.glance.activeImage(ctx, image.ID); err != nil || id != "" {
			return err
		}
		if err := d.glance.deleteImages(ctx, image.ID); err != nil { // an upload was interrupted
			return err
		}
		return driverkit.WithPayload(image, open, func(p hypervisor.Payload) error {
			part, ok := p.Parts[imageFormat]
			if !ok {
				return model.Errorf(model.CodeUnsupported, "image %s has no disk that OpenStack can boot", image.Name).
					WithAction("build it with 'pleiad image build KIND --format qcow2'")
			}
			return d.glance.upload(ctx, image, driverkit.ReadPart(imageFormat, part))
		})
	})
}

func (api glance) upload(ctx context.Context, image hypervisor.Image, content io.Reader) error {
	created, err := images.Create(ctx, api.client, images.CreateOpts{
		Name: prefix + cmp.Or(image.Name, image.ID), Tags: []string{api.imageTag(image.ID)}, Visibility: new(images.ImageVisibilityPrivate),
		DiskFormat: imageFormat, ContainerFormat: "bare", Properties: imageProperties,
	}).Extract()
	if err != nil {
		return err
	}
	var sent int64
	err = hypervisor.Pipe(
		func(w io.Writer) (err error) { sent, err = io.Copy(w, content); return err },
		func(r io.Reader) error {
			return imagedata.Upload(ctx, api.client, created.ID, io.NopCloser(r)).ExtractErr()
		})
	if err == nil {
		err = api.checkUpload(ctx, created.ID, sent)
	}
	if err != nil {
		cleanUp, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
		defer cancel()
		_ = images.Delete(cleanUp, api.client, created.ID) // or the next upload does
	}
	return err
}

// checkUpload compares the sizes. If the token expires during an upload, the library sends only the rest again.
func (api glance) checkUpload(ctx context.Context, id string, sent int64) error {
	stored, err := images.Get(ctx, api.client, id).Extract()
	if err == nil && (stored.SizeBytes != sent || stored.Status != images.ImageStatusActive) {
		return api.errorf("has %d of the image's %d bytes, and calls it %s", stored.SizeBytes, sent, stored.Status).WithAction("try again")
	}
	return err
}

// DeleteImage implements hypervisor.Driver.
func (d *Driver) DeleteImage(ctx context.Context, id string) error {
	return d.change(ctx, "delete image", id, changeTimeout, func(ctx context.Context) error { return d.glance.deleteImages(ctx, id) })
}

func (api glance) deleteImages(ctx context.Context, id string) error {
	list, err := api.images(ctx, id)
	for _, image := range list {
		if err := ignoreGone(images.Delete(ctx, api.client, image.ID).ExtractErr()); err != nil {
			return err
		}
	}
	return err
}
