package imagefile

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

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
	file, err := os.OpenFile(filepath.Join(tmp, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, storageError("store the image", err)
	}
	_, err = io.Copy(file, contextReader{ctx, in})
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, uploadError(err)
	}
	sum := hex.EncodeToString(in.sum.Sum(nil))
	m := archive.PlainManifest()
	m.Created, m.Payloads = time.Now().UTC(), []archive.Payload{{Path: name, Format: format, Size: in.n, SHA256: sum}}
	if err := checkPayloads(tmp, &m); err != nil {
		return nil, err
	}
	f := &File{Size: in.n, SHA256: sum, Manifest: &m}
	return f, s.keep(tmp, id, f)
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
