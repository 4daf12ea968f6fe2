//go:build linux

package imagefile

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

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
