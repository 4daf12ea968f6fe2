package imagefile

import (
	"archive/tar"
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// What a file can be, apart from the formats of payloads.
const (
	ourArchive archive.Format = "archive"
	otherTar   archive.Format = "tar"
	rawDisk    archive.Format = "raw"
)

const (
	unrecognized = "the file is not an image, or is a raw disk without a partition table"

	convertDisk = "convert it with 'qemu-img convert -O qcow2 FILE NEW.qcow2'"
	useImage    = "upload a file made by 'pleiad image build KIND', an LXD image in one file, a qcow2 or raw disk, an OVA or a stream-optimized VMDK"
	useUnified  = "make one file of both parts: import them with 'lxc image import', start an instance, and use 'lxc publish' and 'lxc image export'"
)

// magics identify hypervisors' images by their first bytes.
var magics = []struct {
	bytes  string
	format archive.Format
}{
	{QCOW2Magic, archive.QCOW2},
	{vmdkMagic, archive.VMDK},
	{"# Disk DescriptorFile", archive.VMDK}, // recognized only to explain why it is refused
	{"COWD", archive.VMDK},                  // likewise
}

// lookalikes are files that people mistake for images that Pleiad can use.
var lookalikes = []struct {
	offset              int
	bytes, name, action string
}{
	{0, "PK\x03\x04", "a zip archive", "unpack it, and upload the image in it"},
	{0, "7z\xbc\xaf\x27\x1c", "a 7z archive", "unpack it, and upload the image in it"},
	{0, "vhdxfile", "a VHDX disk", convertDisk},
	{0, "conectix", "a dynamic VHD disk", convertDisk},
	{64, "\x7f\x10\xda\xbe", "a VirtualBox disk", convertDisk},
	{0, "hsqs", "only the root file system of an LXD image", useUnified},
	{0, "<?xml", "XML, such as an OVF descriptor without its disk", "upload the VM's OVA or VMDK"},
	{discDescriptors + 1, iso9660, "an ISO image", "insert it into a VM with 'pleiad vm attach-iso VM --path FILE'"},
}

// identify returns what a file is by its first bytes, or an error that says what it is instead.
func identify(head []byte) (archive.Format, error) {
	for _, m := range magics {
		if hasAt(head, 0, m.bytes) {
			return m.format, nil
		}
	}
	if format := identifyTar(head); format != "" {
		return format, nil
	}
	for _, l := range lookalikes {
		if hasAt(head, l.offset, l.bytes) {
			return "", unsupported("the file is %s", l.name).WithAction("%s", l.action)
		}
	}
	switch {
	case hasAt(head, sectorSize-len(bootSignature), bootSignature):
		return rawDisk, nil
	case len(head) == 0:
		return "", incomplete("the file is empty")
	}
	return "", unsupported(unrecognized).WithAction(useImage)
}

func identifyTar(head []byte) archive.Format {
	if h, err := tar.NewReader(bytes.NewReader(head)).Next(); err != nil {
		return ""
	} else if h.Name == archive.ManifestName {
		return ourArchive
	}
	h, err := NextInOVA(tar.NewReader(bytes.NewReader(head)))
	if err == nil && slices.Contains(ovaExtensions, extension(h.Name)) && !strings.HasPrefix(path.Clean(h.Name), rootDirectory) {
		return archive.OVA
	}
	return otherTar
}

func extension(name string) string { return strings.ToLower(path.Ext(name)) }

func hasAt(data []byte, offset int, text string) bool {
	return len(data) >= offset && bytes.HasPrefix(data[offset:], []byte(text))
}
