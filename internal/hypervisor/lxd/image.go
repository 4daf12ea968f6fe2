package lxd

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// Formats of an image's parts.
const (
	partMetadata = "lxd-metadata"
	partSquashfs = "lxd-squashfs"
	partUnified  = "lxd-unified"
	partQCOW2    = "qcow2"
)

const (
	propertyImage  = "pleiad.image"
	propertySHA256 = "pleiad.sha256"
	propertyExport = "pleiad.export" // marks temporary images of ExportVM
)

func imageAlias(id string) string { return "pleiad-" + id }

func listImages(ctx context.Context, c *lxdapi.Client) ([]lxdapi.Image, error) {
	return lxdapi.List[lxdapi.Image](ctx, c, lxdapi.Path("images"))
}

// EnsureImage implements hypervisor.Driver. LXD identifies an image by the SHA-256 of its
// parts, so it stores equal content once, no matter who uploaded it. The alias links the
// content to our image.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	if err := checkID(image.ID); err != nil {
		return err
	}
	return d.call(ctx, "store image "+image.ID, moveTimeout, func(ctx context.Context) error {
		unlock, err := d.uploads.Lock(ctx, image.ID)
		if err != nil {
			return err
		}
		defer unlock()
		imageType, aliasPath := d.settings.instanceType(), lxdapi.Path("images", "aliases", imageAlias(image.ID))
		var existing lxdapi.ImageAlias
		if err = d.api.Get(ctx, aliasPath, &existing); err == nil {
			if existing.Type == imageType {
				return nil
			}
			err = deleteObject(ctx, d.api, aliasPath) // the host's isolation has changed
		}
		if err != nil && !lxdapi.HasStatus(err, http.StatusNotFound) {
			return err
		}
		fingerprint, err := findUpload(ctx, d.api, imageType, image)
		if err != nil {
			return err
		}
		if fingerprint == "" {
			err := driverkit.WithPayload(image, open, func(payload hypervisor.Payload) (err error) {
				fingerprint, err = upload(ctx, d.api, imageType, image, payload)
				return err
			})
			if err != nil {
				return err
			}
			unpack(ctx, d.api, imageType, image.ID, fingerprint)
		}
		return addAlias(ctx, d.api, imageType, image, fingerprint)
	})
}

func addAlias(ctx context.Context, c *lxdapi.Client, imageType string, image hypervisor.Image, fingerprint string) error {
	alias := lxdapi.ImageAlias{Name: imageAlias(image.ID), Target: fingerprint, Type: imageType, Description: image.Name}
	_, err := c.Do(ctx, http.MethodPost, lxdapi.Path("images", "aliases"), alias)
	return err
}

// findUpload finds content that was uploaded from the same file. It has no alias yet if its
// upload was interrupted, or it may have another image's alias.
func findUpload(ctx context.Context, c *lxdapi.Client, imageType string, image hypervisor.Image) (fingerprint string, err error) {
	if image.SHA256 == "" {
		return "", nil
	}
	images, err := listImages(ctx, c)
	if err != nil {
		return "", err
	}
	for _, i := range images {
		if i.Type == imageType && i.Properties[propertySHA256] == image.SHA256 {
			return i.Fingerprint, nil
		}
	}
	return "", nil
}

// DeleteImage implements hypervisor.Driver. It keeps content that another image of ours
// needs, or that we did not upload.
func (d *Driver) DeleteImage(ctx context.Context, imageID string) error {
	if err := checkID(imageID); err != nil {
		return err
	}
	return d.call(ctx, "delete image "+imageID, changeTimeout, func(ctx context.Context) error {
		unlock, err := d.uploads.Lock(ctx, imageID)
		if err != nil {
			return err
		}
		defer unlock()
		images, err := listImages(ctx, d.api)
		if err != nil {
			return err
		}
		for _, i := range images {
			ours, others := i.Properties[propertyImage] == imageID, 0
			for _, a := range i.Aliases {
				if a.Name != imageAlias(imageID) {
					others++
					continue
				}
				ours = ours || i.Properties[propertyImage] != ""
				if err := deleteObject(ctx, d.api, lxdapi.Path("images", "aliases", a.Name)); err != nil {
					return err
				}
			}
			if !ours || others > 0 {
				continue
			}
			if err := deleteObject(ctx, d.api, lxdapi.Path("images", i.Fingerprint)); err != nil {
				return err
			}
		}
		return nil
	})
}

// deleteObject deletes an object. It succeeds if the object does not exist.
func deleteObject(ctx context.Context, c *lxdapi.Client, path string) error {
	_, err := c.Do(ctx, http.MethodDelete, path, nil)
	if lxdapi.HasStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// ExportVM implements hypervisor.Driver. LXD can only export images, so ExportVM creates
// a temporary image of the instance.
func (d *Driver) ExportVM(ctx context.Context, id string, w io.Writer) error {
	return exportVM(ctx, d, id, "gzip", w)
}

// exportVM takes the compression of a container's image.
func exportVM(ctx context.Context, d *Driver, id, compression string, w io.Writer) error {
	return d.call(ctx, "export VM "+id, moveTimeout, func(ctx context.Context) error {
		inst, err := ours(ctx, d.api, id)
		if err != nil {
			return err
		}
		if err := deleteExports(ctx, d.api, id); err != nil { // left by an interrupted call
			return err
		}
		return exportImage(ctx, d.api, inst, map[string]string{"type": "instance", "name": inst.Name}, compression, w)
	})
}

// exportImage publishes an instance or its snapshot as a temporary image, and downloads that.
func exportImage(
	ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, source map[string]string, compression string, w io.Writer,
) (err error) {
	id, download := inst.Config[keyID], copyFile
	if inst.Type == typeMachine {
		compression, download = "none", copyDisk
	}

	result, err := c.Do(ctx, http.MethodPost, lxdapi.Path("images"), map[string]any{
		"source":                source,
		"compression_algorithm": compression,
		"properties":            map[string]string{propertyExport: id},
	})
	if err != nil {
		return err
	}
	defer func() {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
		defer cancel()
		err = errors.Join(err, deleteExports(cleanup, c, id))
	}()

	fingerprint, _ := result["fingerprint"].(string)
	return download(ctx, c, lxdapi.Path("images", fingerprint, "export"), w)
}

func copyFile(ctx context.Context, c *lxdapi.Client, path string, w io.Writer) error {
	file, err := c.Open(ctx, path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(w, file)
	return err
}

// deleteExports deletes the temporary images of a VM.
func deleteExports(ctx context.Context, c *lxdapi.Client, id string) error {
	images, err := listImages(ctx, c)
	if err != nil {
		return err
	}
	for _, i := range images {
		if i.Properties[propertyExport] == id {
			err = errors.Join(err, deleteObject(ctx, c, lxdapi.Path("images", i.Fingerprint)))
		}
	}
	return err
}
