package vsphere

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/vmware/govmomi/ovf"
	"github.com/vmware/govmomi/vim25/types"
	"github.com/vmware/govmomi/vmdk"

	"github.com/pleiad/pleiad/internal/store/imagefile"
)

const (
	// agentKey is the property or advanced setting that declares that an image has the agent.
	agentKey    = "pleiad.agent"
	firmwareEFI = string(types.GuestOsDescriptorFirmwareTypeEfi)

	maxDescriptor = 1 << 20
	maxCapacity   = 62 << 40 // vSphere's largest disk
)

// appliance is all that the driver takes from an uploaded file. An OVF descriptor is never sent
// to vSphere, because it could ask for a machine's files and devices, or for any setting.
type appliance struct {
	disk     io.Reader // a stream-optimized VMDK
	size     int64     // of the stream, or 0 if it is unknown
	capacity int64
	firmware string
	hasAgent bool
	forks    bool
}

// readVMDK reads the header of a disk.
func readVMDK(r io.Reader, size int64) (appliance, error) {
	head := make([]byte, vmdk.SectorSize)
	_, readErr := io.ReadFull(r, head)
	info, err := vmdk.Seek(bytes.NewReader(head))
	err = cmp.Or(readErr, err)
	if err != nil {
		return appliance{}, fmt.Errorf("read the disk: %w", err)
	}
	if sectors := info.Header.Capacity; sectors <= 0 || sectors > maxCapacity/vmdk.SectorSize {
		return appliance{}, fmt.Errorf("the disk has an invalid capacity of %d sectors", sectors)
	}
	return appliance{disk: io.MultiReader(bytes.NewReader(head), r), size: size, capacity: info.Capacity}, nil
}

// readOVA reads an OVA up to the header of its disk.
func readOVA(r io.Reader) (appliance, error) {
	entries := tar.NewReader(r)
	entry, err := imagefile.NextInOVA(entries)
	if err != nil || !strings.EqualFold(path.Ext(entry.Name), ".ovf") {
		return appliance{}, errors.New("it does not start with an OVF descriptor")
	}
	envelope, err := ovf.Unmarshal(io.LimitReader(entries, maxDescriptor))
	if err != nil {
		return appliance{}, fmt.Errorf("read the OVF descriptor: %w", err)
	}
	file, err := onlyDisk(envelope)
	if err != nil {
		return appliance{}, err
	}
	for !imagefile.IsOVAFile(entry.Name, file.Href) {
		if entry, err = entries.Next(); err != nil {
			return appliance{}, fmt.Errorf("it does not contain its disk %q", file.Href)
		}
	}
	disk, size := io.Reader(entries), entry.Size
	if file.Compression != nil && *file.Compression == "gzip" {
		if disk, err = gzip.NewReader(entries); err != nil {
			return appliance{}, fmt.Errorf("read the disk: %w", err)
		}
		size = 0
	}
	a, err := readVMDK(disk, size)
	for _, product := range envelope.VirtualSystem.Product {
		for _, p := range product.Property {
			a.hasAgent = a.hasAgent || p.Key == agentKey || product.Key(p) == agentKey
			a.forks = a.forks || p.Key == forkKey
		}
	}
	for _, section := range envelope.VirtualSystem.VirtualHardware {
		for _, c := range slices.Concat(section.Config, section.ExtraConfig) {
			a.hasAgent = a.hasAgent || c.Key == agentKey
			if c.Key == "firmware" && c.Value == firmwareEFI {
				a.firmware = firmwareEFI
			}
		}
	}
	return a, err
}

func onlyDisk(e *ovf.Envelope) (ovf.File, error) {
	if e.VirtualSystem != nil && e.Disk != nil && len(e.Disk.Disks) == 1 && e.Disk.Disks[0].FileRef != nil {
		for _, file := range e.References {
			if file.ID == *e.Disk.Disks[0].FileRef {
				return file, nil
			}
		}
	}
	return ovf.File{}, errors.New("it does not describe one VM with one disk")
}

// writeEFIAppliance writes an OVA. The disk goes through a temporary file, because tar needs
// its size first.
func writeEFIAppliance(w io.Writer, writeDisk func(io.Writer) error) error {
	disk, err := os.CreateTemp("", "pleiad-*.vmdk")
	if err != nil {
		return err
	}
	defer os.Remove(disk.Name())
	defer disk.Close()
	if err := writeDisk(disk); err != nil {
		return err
	}
	info, err := vmdk.Stat(disk.Name())
	if err != nil {
		return err
	}
	descriptor, err := info.OVF()
	if err != nil {
		return err
	}
	const end = "</VirtualHardwareSection>"
	descriptor = strings.Replace(descriptor, end, `<vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="efi"/>`+end, 1)
	entries := tar.NewWriter(w)
	add := func(name string, content io.ReaderAt, size int64) error {
		if err := entries.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o644}); err != nil {
			return err
		}
		_, err := io.Copy(entries, io.NewSectionReader(content, 0, size))
		return err
	}
	return cmp.Or(add("image.ovf", strings.NewReader(descriptor), int64(len(descriptor))), add(info.Name, disk, info.Size), entries.Close())
}
