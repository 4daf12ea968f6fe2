package lxd

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

const (
	// diskFile is LXD's name for the qcow2 file in the image of a virtual machine.
	diskFile = "rootfs.img"
	// propertyDiskSize is the virtual size of that file in bytes.
	propertyDiskSize = "pleiad.disk-size"
)

// LXD does not record the console of a virtual machine. This override makes QEMU copy it to
// its own log, which the API does return.
const (
	keyQEMU          = "raw.qemu.conf"
	consoleToQEMULog = "[chardev \"console\"]\nlogfile = \"/dev/stderr\"\nlogappend = \"on\"\n"
)

// machineConfig returns the configuration that only virtual machines have.
func machineConfig(spec hypervisor.VMSpec, s settings, p platform) map[string]string {
	// LXD appends these lines to its own meta-data, whose host name is the instance's name.
	metaData := "local-hostname: " + toJSON(spec.Name)
	if len(spec.Environment) > 0 {
		metaData += "\nenvironment: " + toJSON(spec.Environment)
	}
	config := map[string]string{"user.meta-data": metaData, keyNetworkConfig: string(cloudinit.NetworkConfig(spec))}
	// The boot loader of node images is not signed.
	if p.has(extensionBootMode) {
		config["boot.mode"] = "uefi-nosecureboot"
	} else {
		config["security.secureboot"] = "false"
	}
	if s.consoleLog {
		config[keyQEMU] = consoleToQEMULog
	}
	return config
}

// toJSON encodes strings, numbers, booleans and collections of them. JSON is also valid YAML.
func toJSON(v any) string {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(data)
}

// imageDiskSize returns the size of an image's disk. LXD refuses a smaller root disk.
func imageDiskSize(ctx context.Context, c *lxdapi.Client, imageID string) (int64, error) {
	var alias lxdapi.ImageAlias
	if err := c.Get(ctx, lxdapi.Path("images", "aliases", imageAlias(imageID)), &alias); err != nil {
		return 0, err
	}
	var image lxdapi.Image
	if err := c.Get(ctx, lxdapi.Path("images", alias.Target), &image); err != nil {
		return 0, err
	}
	size, err := strconv.ParseInt(image.Properties[propertyDiskSize], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("its copy of image %s is not for virtual machines", imageID)
	}
	return size, nil
}

// uploadQCOW2 uploads a disk together with the metadata that LXD requires.
func uploadQCOW2(ctx context.Context, c *lxdapi.Client, image hypervisor.Image, part hypervisor.Part) (string, error) {
	if part.Reader == nil {
		return "", model.Errorf(model.CodeUnsupported, "image %s has no qcow2 disk, which virtual machines need", image.ID).
			WithAction("build it with 'pleiad image build KIND --format qcow2'")
	}
	disk := driverkit.ReadPart(partQCOW2, part)
	header, err := io.ReadAll(io.LimitReader(disk, imagefile.QCOW2HeaderSize))
	if err != nil {
		return "", err
	}
	size, err := imagefile.QCOW2Size(header)
	if err != nil {
		return "", model.Errorf(model.CodeUnsupported, "cannot use image %s: %v", image.ID, err).
			WithAction("make a self-contained file with 'qemu-img convert -O qcow2', and upload that")
	}
	p, err := readPlatform(ctx, c)
	if err != nil {
		return "", err
	}
	metadata, err := imageMetadata(p.KernelArchitecture, size)
	if err != nil {
		return "", err
	}
	return uploadSplit(ctx, c, image, formFile{"metadata", metadata}, formFile{diskFile, io.MultiReader(bytes.NewReader(header), disk)})
}

// imageMetadata returns a metadata tarball. Its date is fixed, so that equal disks get the
// same fingerprint.
func imageMetadata(architecture string, diskSize int64) (io.Reader, error) {
	content := toJSON(map[string]any{
		"architecture": architecture, "creation_date": 1,
		"properties": map[string]string{propertyDiskSize: strconv.FormatInt(diskSize, 10)},
	})
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	if err := w.WriteHeader(&tar.Header{Name: "metadata.yaml", Mode: 0o644, Size: int64(len(content))}); err != nil {
		return nil, err
	}
	_, err := io.WriteString(w, content)
	return &out, errors.Join(err, w.Close())
}

// copyDisk copies the qcow2 file from an uncompressed image on the host.
func copyDisk(ctx context.Context, c *lxdapi.Client, export string, w io.Writer) error {
	file, err := c.Open(ctx, export)
	if err != nil {
		return err
	}
	defer file.Close()
	for entries := tar.NewReader(file); ; {
		entry, err := entries.Next()
		if err != nil {
			return fmt.Errorf("find %s in the exported image: %w", diskFile, err)
		}
		if path.Clean(entry.Name) == diskFile {
			_, err = io.Copy(w, entries)
			return err
		}
	}
}
