package imagefile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/pleiad/pleiad/internal/model"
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
	{"QFI\xfb", archive.QCOW2},
}

const longestMagic = 6

// bareFormat returns the format of a hypervisor's image by its first bytes, or ""
// for other files.
func bareFormat(head []byte) archive.Format {
	for _, m := range magics {
		if bytes.HasPrefix(head, []byte(m.bytes)) {
			return m.format
		}
	}
	return ""
}

// saveBare stores a hypervisor's image as an archive with a single payload.
func (s *Store) saveBare(ctx context.Context, id string, format archive.Format, r io.Reader) (_ *File, err error) {
	const name = "image"
	tmp := filepath.Join(s.dir, partial+id)
	if err := os.Mkdir(tmp, 0o700); err != nil {
		return nil, storageError("create a directory for the image", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()
	in := &meter{r: r, sum: sha256.New()}
	file, err := os.OpenFile(filepath.Join(tmp, name), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, storageError("store the image", err)
	}
	_, err = io.Copy(file, contextReader{ctx, in})
	if err == nil {
		err = check(file, format)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, uploadError(err)
	}
	sum := hex.EncodeToString(in.sum.Sum(nil))
	f := &File{Size: in.n, SHA256: sum, Manifest: &archive.Manifest{
		FormatVersion: archive.FormatVersion, Kind: archive.Plain, Version: archive.Unknown, Architecture: archive.Unknown, Created: time.Now().UTC(),
		Payloads: []archive.Payload{{Path: name, Format: format, Size: in.n, SHA256: sum}},
	}}
	return f, s.keep(tmp, id, f)
}

// check looks for the metadata of an LXD image, to reject other compressed files. It can only
// read gzip; other formats are left for the host to validate.
func check(file io.ReadSeeker, format archive.Format) error {
	if _, err := file.Seek(0, io.SeekStart); err != nil || format != archive.LXDUnified {
		return err
	}
	unpacked, err := gzip.NewReader(file)
	if errors.Is(err, gzip.ErrHeader) {
		return nil
	}
	if err != nil {
		return notLXD(err)
	}
	const first = 16 // metadata.yaml is one of the first entries
	entries := tar.NewReader(unpacked)
	for range first {
		h, err := entries.Next()
		if err != nil {
			return notLXD(err)
		}
		if h.Name == "metadata.yaml" {
			return nil
		}
	}
	return notLXD(errors.New("metadata.yaml not found"))
}

func notLXD(err error) error {
	return model.Errorf(model.CodeUnsupportedImageFileType, "the file is compressed with gzip, but is not an LXD image: %v", err).
		WithAction("upload a file written by 'lxc image export' or 'pleiad image build'")
}

// contextReader returns an error when its context is done.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (c contextReader) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, fmt.Errorf("upload cancelled: %w", err)
	}
	return c.r.Read(p)
}
