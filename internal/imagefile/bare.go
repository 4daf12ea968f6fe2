package imagefile

import (
	"archive/tar"
	"bufio"
	"bytes"
	"errors"
	"io"
	"path"
	"slices"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// magics are the first bytes of files that are a hypervisor's image rather than an
// archive of ours.
var magics = []struct {
	bytes  string
	format archive.Format
}{
	{"\x1f\x8b", archive.LXDUnified},         // gzip
	{"\xfd7zXZ\x00", archive.LXDUnified},     // xz
	{"\x28\xb5\x2f\xfd", archive.LXDUnified}, // zstd
	{QCOW2Magic, archive.QCOW2},
	{vmdkMagic, archive.VMDK},
	{"# Disk DescriptorFile", archive.VMDK}, // recognized only to explain why it is refused
	{"COWD", archive.VMDK},                  // likewise
}

// BareFormat returns the format of a hypervisor's image by its first bytes, or "" for other
// files. It consumes nothing.
func BareFormat(r *bufio.Reader) (archive.Format, error) {
	head, err := r.Peek(r.Size())
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	for _, m := range magics {
		if bytes.HasPrefix(head, []byte(m.bytes)) {
			return m.format, nil
		}
	}
	if h, err := tar.NewReader(bytes.NewReader(head)).Next(); err == nil && slices.Contains(ovaExtensions, path.Ext(h.Name)) {
		return archive.OVA, nil
	}
	return "", nil
}
