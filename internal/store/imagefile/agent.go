package imagefile

import (
	"bytes"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/lima-vm/go-qcow2reader/image/qcow2"
)

// agentUnit is a file name that only disks with the agent have. Searching for it works with any
// partition table, volume manager and file system that does not compress or encrypt directories.
const agentUnit = "pleiad-agent.service"

func init() {
	qcow2.SetDecompressor(qcow2.CompressionTypeZstd, func(r io.Reader) (io.ReadCloser, error) {
		d, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		return d.IOReadCloser(), nil
	})
}

// CheckAgent refuses a qcow2 disk without the agent. It is for clients: a crafted disk could
// keep a server busy for hours.
func CheckAgent(file io.ReaderAt, size int64) error {
	if err := checkQCOW2(io.NewSectionReader(file, 0, size)); err != nil {
		return err
	}
	found, err := diskContains(file, []byte(agentUnit))
	if err != nil {
		return unusableQCOW2(err)
	}
	if !found {
		return noAgent("disk")
	}
	return nil
}

// OpenDisk returns the content of a qcow2 disk. A crafted disk can be huge and slow, so a server must limit
// how much it reads, and for how long.
func OpenDisk(file io.ReaderAt, size int64) (*io.SectionReader, error) {
	if err := checkQCOW2(io.NewSectionReader(file, 0, size)); err != nil {
		return nil, err
	}
	disk, err := qcow2.Open(file, nil)
	if err == nil {
		err = disk.Readable()
	}
	if err != nil {
		return nil, unusableQCOW2(err)
	}
	return io.NewSectionReader(disk, 0, disk.Size()), nil
}

func noAgent(image string) error {
	return unsupported("the %s does not contain the Pleiad agent", image).
		WithAction("install the package from 'pleiad image build KIND --format deb' in it, or leave out --cluster-type for a plain image; see /manual/hosts/images on the server")
}

// diskContains searches the allocated parts of a qcow2 disk for a text.
func diskContains(file io.ReaderAt, text []byte) (bool, error) {
	disk, err := qcow2.Open(file, nil)
	if err != nil {
		return false, err
	}
	const chunk = 4 << 20
	buf := make([]byte, chunk+len(text)) // the text may reach into the next chunk
	for at := int64(0); at < disk.Size(); {
		extent, err := disk.Extent(at, min(chunk, disk.Size()-at))
		if err != nil {
			return false, err
		}
		if !extent.Zero {
			n, err := disk.ReadAt(buf[:min(extent.Length+int64(len(text)), disk.Size()-at)], at)
			if err != nil && !errors.Is(err, io.EOF) {
				return false, err
			}
			if bytes.Contains(buf[:n], text) {
				return true, nil
			}
		}
		at += extent.Length
	}
	return false, nil
}
