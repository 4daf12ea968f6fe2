package libvirt

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"sync"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// store creates a volume with the given content, or none if it fails.
func (r *request) store(p pool, name volumeName, content io.Reader) (volume, error) {
	v, err := r.createVolume(p, name, formatRaw, 0, "")
	if err != nil {
		return v, err
	}
	if err = r.upload(v.StorageVol, content); err == nil {
		return v, nil
	}
	// libvirt often loses the reason why it could not write.
	if space, spaceErr := r.datastore(p); spaceErr == nil && space.Free < 1<<20 {
		err = r.poolIsFull(p)
	}
	return v, cmp.Or(err, r.deleteVolume(v.StorageVol))
}

func (r *request) poolIsFull(p pool) error {
	return r.driver.host.Errorf(model.CodeInsufficientCapacity, "has no room left in storage pool %s", p.Name).WithAction(makeRoom)
}

// whileItFits makes content fail before it fills the pool, because libvirtd 11.3 crashes when an
// upload runs out of space. If the pool does not tell its free space, content stays unlimited.
func (r *request) whileItFits(p pool, content io.Reader) io.Reader {
	space, err := r.datastore(p)
	if err != nil {
		return content
	}
	return &boundedReader{r: content, left: space.Free, exceeded: r.poolIsFull(p)}
}

// boundedReader fails, instead of ending, when its source is too long.
type boundedReader struct {
	r        io.Reader
	left     int64
	exceeded error
}

func (b *boundedReader) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	if b.left -= int64(n); b.left < 0 {
		return 0, b.exceeded
	}
	return n, err
}

// upload writes content to the start of a volume. It uses another connection, because the
// request still needs its own to clean up after a failed stream.
func (r *request) upload(v rpc.StorageVol, content io.Reader) error {
	in := &uploadReader{r: content}
	err := r.driver.clients.with(r.ctx, func(c client) error { return c.StorageVolUpload(v, in, 0, 0, 0) })
	sent, readErr := in.finish()
	if err := cmp.Or(readErr, err); err != nil {
		return err
	}
	size, err := r.fileSize(v)
	if err == nil && size < sent {
		return r.errorf("stored only %d of %d bytes in %s", size, sent, v.Key).WithAction("check the host's storage")
	}
	return err
}

// uploadReader keeps the source's error, which the library would lose. It also stops the
// library's goroutine from reading after a failed upload has returned.
type uploadReader struct {
	mu  sync.Mutex
	r   io.Reader // nil when finished
	n   int64
	err error
}

func (u *uploadReader) Read(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.r == nil {
		return 0, io.EOF
	}
	n, err := u.r.Read(p)
	u.n += int64(n)
	if err != nil && err != io.EOF {
		u.err, err = err, io.EOF
	}
	return n, err
}

func (u *uploadReader) finish() (int64, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.r = nil
	return u.n, u.err
}

// download writes a range of a volume to w, and fails unless it gets all of it.
func (r *request) download(v rpc.StorageVol, w io.Writer, offset, length int64) error {
	c, err := r.driver.clients.get(r.ctx)
	if err != nil {
		return err
	}
	// The library never finishes the stream, so the daemon keeps it until the connection ends.
	defer c.close()
	out := &downloadWriter{w: w, connection: c.wire}
	err = c.run(r.ctx, func() error { return c.StorageVolDownload(v, out, uint64(offset), uint64(length), 0) })
	if err == nil && out.n != length {
		err = r.errorf("sent %d of %d bytes of %s", out.n, length, v.Key).WithAction("check the host's storage")
	}
	return cmp.Or(out.err, err)
}

// export writes a whole volume to w.
func (r *request) export(v rpc.StorageVol, w io.Writer) error {
	size, err := r.fileSize(v)
	if err != nil {
		return err
	}
	return r.download(v, w, 0, size)
}

func (r *request) read(v rpc.StorageVol, offset, length int64) ([]byte, error) {
	var data bytes.Buffer
	err := r.download(v, &data, offset, length)
	return data.Bytes(), err
}

// downloadWriter closes the connection instead of returning an error, on which the library
// would deadlock.
type downloadWriter struct {
	w          io.Writer
	connection io.Closer
	n          int64
	err        error
}

func (d *downloadWriter) Write(p []byte) (int, error) {
	if d.err == nil {
		if _, err := d.w.Write(p); err != nil {
			d.err = driverkit.Local(fmt.Errorf("write the downloaded data: %w", err))
			d.connection.Close()
		}
	}
	d.n += int64(len(p))
	return len(p), nil
}
