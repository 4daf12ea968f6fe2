package imagefile

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// payloadName is the path of the only payload of an image that was not uploaded as an archive.
const payloadName = "image"

// ErrNotBare means that a file is no hypervisor's image, but a node image archive or something unknown.
var ErrNotBare = errors.New("the file is not a hypervisor's image")

// Unpack turns a hypervisor's image into what a host takes, as a server does with an upload, and
// checks that it can be a node's. It returns the name of a file in dir, and its format.
func Unpack(ctx context.Context, file io.Reader, dir string) (string, archive.Format, error) {
	u := &unpacker{dir: dir, node: true}
	defer u.close()
	format, err := u.open(ctx, file)
	switch {
	case format == ourArchive, err != nil && model.AsError(err).Message == unrecognized:
		return "", "", ErrNotBare
	case err != nil:
		return "", "", err
	}
	format, err = u.unpack(ctx, format)
	return u.path(), format, err
}

// AsItIs returns the format of a file that a host takes without unpacking, or "".
func AsItIs(file io.ReaderAt) archive.Format {
	head := make([]byte, headSize)
	n, _ := file.ReadAt(head, 0) // the next reader of the file reports the error
	if format, _ := identify(head[:n]); format == archive.QCOW2 || format == archive.OVA || format == archive.VMDK {
		return format
	}
	return ""
}

// unpacker writes the payload of one file to a directory.
type unpacker struct {
	dir string
	// node is set if the image must have the agent.
	node bool
	// room fails if the disk must not take more, after so many bytes were written. It is optional.
	room func(written int64) error

	source  io.Reader
	content *Content
	// original is a copy of the file as it arrives, for as long as it may be an LXD image,
	// which hosts take compressed.
	original *diskFile
	// converted is set if the payload differs from the file.
	converted bool
}

func (u *unpacker) path() string { return filepath.Join(u.dir, payloadName) }

// open reads enough of a file to return what it is.
func (u *unpacker) open(ctx context.Context, file io.Reader) (_ archive.Format, err error) {
	if u.original, err = u.create(); err != nil {
		return "", err
	}
	u.source = &sourceReader{ctx: ctx, r: io.TeeReader(file, writerFunc(u.keepOriginal))}
	if u.content, err = Decompress(ctx, u.source); err != nil {
		return "", err
	}
	u.converted = u.content.Compression != ""
	format, err := identify(u.content.head)
	if err != nil || format == otherTar {
		return format, err
	}
	return format, u.dropOriginal()
}

type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(p []byte) (int, error) { return w(p) }

func (u *unpacker) keepOriginal(p []byte) (int, error) {
	if u.original == nil {
		return len(p), nil
	}
	return u.original.Write(p)
}

func (u *unpacker) dropOriginal() error {
	err := errors.Join(u.original.Close(), os.Remove(u.path()))
	u.original = nil
	return err
}

func (u *unpacker) close() {
	if u.original != nil {
		_ = u.original.Close() // it is closed already, unless there was another error
	}
}

// unpack writes and checks the payload, and returns its format.
func (u *unpacker) unpack(ctx context.Context, format archive.Format) (_ archive.Format, err error) {
	if format == otherTar {
		format, err = u.unpackTar(ctx)
	} else {
		format, err = u.writeDisk(format, u.content)
	}
	if err != nil {
		return "", err
	}
	if err := u.finish(); err != nil {
		return "", err
	}
	if format == archive.LXDUnified {
		return format, u.original.Close()
	}
	return format, checkFile(ctx, u.path(), format, u.node)
}

// finish reads the rest of the file, which has the checksum of a compressed stream.
func (u *unpacker) finish() error {
	if _, err := io.Copy(io.Discard, u.content); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, u.source)
	return err
}

// unpackTar keeps the image of an LXD container as it is, and takes the disk out of other tars.
func (u *unpacker) unpackTar(ctx context.Context) (archive.Format, error) {
	format := archive.LXDUnified
	err := scanTar(ctx, u.content, u.node, func(r io.Reader) error {
		disk, err := peek(r)
		if err != nil {
			return err
		}
		if format, err = identify(disk.head); err != nil {
			return err
		}
		if format != rawDisk && format != archive.QCOW2 {
			return unsupported("the disk in the tar is neither raw nor qcow2").WithAction("unpack the tar, and upload the disk")
		}
		if err := u.dropOriginal(); err != nil {
			return err
		}
		format, err = u.writeDisk(format, disk)
		return err
	})
	u.converted = format != archive.LXDUnified
	return format, err
}

// writeDisk writes a raw disk as qcow2, and other formats as they are.
func (u *unpacker) writeDisk(format archive.Format, content *Content) (_ archive.Format, err error) {
	out, err := u.create()
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if format != rawDisk {
		_, err := io.Copy(out, content)
		return format, err
	}
	u.converted = true
	size, err := writeQCOW2(out, content)
	if err != nil {
		return "", err
	}
	return archive.QCOW2, checkPartitions(content.head, size)
}

// diskFile is a file that asks for room while it grows, because its size is not known in advance.
type diskFile struct {
	file    *os.File
	room    func(written int64) error
	written int64
}

// roomInterval is the number of bytes between two calls of room.
const roomInterval = 16 << 20

func (u *unpacker) create() (*diskFile, error) {
	f, err := os.OpenFile(u.path(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	return &diskFile{file: f, room: u.room}, nil
}

func (f *diskFile) Write(p []byte) (int, error) {
	before := f.written
	f.written += int64(len(p))
	if f.room != nil && f.written/roomInterval > before/roomInterval {
		if err := f.room(f.written); err != nil {
			return 0, err
		}
	}
	return f.file.Write(p)
}

// WriteAt overwrites what was written before.
func (f *diskFile) WriteAt(p []byte, offset int64) (int, error) { return f.file.WriteAt(p, offset) }

func (f *diskFile) Close() error { return f.file.Close() }
