package vspheretest

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/vmware/govmomi/vmdk"
	"golang.org/x/sys/unix"
)

// ImageDisk is the capacity of the disk in OVA.
const ImageDisk = 64 << 20

const (
	sector = vmdk.SectorSize
	grain  = vmdk.GrainSize * sector
)

// marker precedes each grain of a stream-optimized disk. If Size is 0, it precedes Sector
// sectors of metadata instead, or ends the stream if there are none.
type marker struct {
	Sector int64
	Size   uint32
}

const markerSize = 12

func padded(data []byte) []byte { return append(data, make([]byte, -len(data)&(sector-1))...) }

func pack(v any) []byte {
	data, err := binary.Append(nil, binary.LittleEndian, v)
	if err != nil { // cannot happen for values of a fixed size
		panic(err)
	}
	return data
}

func diskHeader(capacity int64) []byte {
	header := pack(vmdk.SparseExtentHeaderOnDisk{
		MagicNumber: vmdk.SparseMagicNumber, Version: 3, Flags: vmdk.SparseFlagCompressed | vmdk.SparseFlagEmbeddedLBA,
		Capacity: uint64(capacity / sector), GrainSize: vmdk.GrainSize, DescriptorOffset: 1, DescriptorSize: 1, Overhead: 2, CompressAlgorithm: 1,
	})
	const descriptor = "# Disk DescriptorFile\nversion=1\nparentCID=ffffffff\ncreateType=\"streamOptimized\"\nRW %d SPARSE \"disk.vmdk\"\n"
	return padded(fmt.Appendf(padded(header), descriptor, capacity/sector))
}

// encodeDisk writes a raw file as a stream-optimized disk without grain tables. Unlike govmomi's
// writer, it streams and skips holes.
func encodeDisk(w io.Writer, raw *os.File) error {
	info, err := raw.Stat()
	if err != nil {
		return err
	}
	out := bufio.NewWriter(w) // Flush returns the first error
	out.Write(diskHeader(info.Size()))
	var packed bytes.Buffer
	packer := zlib.NewWriter(&packed)
	for at := int64(0); ; at += grain {
		if at, err = raw.Seek(at, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			out.Write(padded(pack(marker{})))
			return out.Flush()
		} else if err != nil {
			return err
		}
		at -= at % grain
		packed.Reset()
		packer.Reset(&packed)
		_, err = io.Copy(packer, io.NewSectionReader(raw, at, grain))
		if err := errors.Join(err, packer.Close()); err != nil {
			return err
		}
		out.Write(padded(append(pack(marker{at / sector, uint32(packed.Len())}), packed.Bytes()...)))
	}
}

func decodeDisk(raw *os.File, r io.Reader) error {
	var header vmdk.SparseExtentHeaderOnDisk
	if err := binary.Read(r, binary.LittleEndian, &header); err != nil {
		return err
	}
	for skip := int64(header.Overhead)*sector - int64(binary.Size(header)); ; {
		var m marker
		_, err := io.CopyN(io.Discard, r, skip)
		if err := cmp.Or(err, binary.Read(r, binary.LittleEndian, &m)); err != nil || m == (marker{}) {
			return err
		}
		if skip = -(markerSize + int64(m.Size)) & (sector - 1); m.Size == 0 {
			skip += m.Sector * sector
			continue
		}
		data, err := zlib.NewReader(io.LimitReader(r, int64(m.Size)))
		if err != nil {
			return err
		}
		if _, err := io.Copy(io.NewOffsetWriter(raw, m.Sector*sector), data); err != nil {
			return err
		}
	}
}

// VMDK returns an empty, stream-optimized disk. It is padded, so that half of an OVA ends in it.
func VMDK() []byte { return append(diskHeader(ImageDisk), make([]byte, 16<<10)...) }

// OVA returns an appliance with an empty disk, which may declare that it has Pleiad's agent.
func OVA(agent bool) []byte {
	disk := VMDK()
	descriptor, err := (&vmdk.Info{Name: "disk.vmdk", ImportName: "tiny", Size: int64(len(disk)), Capacity: ImageDisk}).OVF()
	if agent {
		const end = "</VirtualSystem>"
		descriptor = strings.Replace(descriptor, end, `<ProductSection><Info/><Property ovf:key="pleiad.agent" ovf:type="string" ovf:value="1"/>
			<Property ovf:key="pleiad.fork" ovf:type="string" ovf:value="1"/></ProductSection>`+end, 1)
	}
	var file bytes.Buffer
	entries := tar.NewWriter(&file)
	add := func(name string, content []byte) error {
		headerErr := entries.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o644})
		_, err := entries.Write(content)
		return cmp.Or(headerErr, err)
	}
	if err := errors.Join(err, add("tiny.ovf", []byte(descriptor)), add("disk.vmdk", disk), entries.Close()); err != nil {
		panic(err) // cannot happen in memory
	}
	return file.Bytes()
}
