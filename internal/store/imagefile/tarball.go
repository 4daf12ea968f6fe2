package imagefile

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

const (
	rootDirectory = "rootfs/"
	maxMetadata   = 1 << 20
)

// diskExtensions are those of the disks that come in a tar: LXD's rootfs.img, and the disk.raw of
// Debian's and Google's images.
var diskExtensions = []string{".img", ".raw", ".qcow2"}

// tarball is what was found in a tar.
type tarball struct {
	metadata, root, agent bool
	disks                 int
}

// scanTar reads a tar to its end. It accepts the image of an LXD container, or a tar with one disk,
// which it passes to useDisk. The container of a node must have the agent.
func scanTar(ctx context.Context, r io.Reader, node bool, useDisk func(io.Reader) error) error {
	var found tarball
	counted := &countingReader{r: r}
	for entries := tar.NewReader(counted); ; {
		end := counted.n
		h, err := entries.Next()
		if errors.Is(err, io.EOF) && counted.n-end < sectorSize { // no empty block ends the tar
			err = io.ErrUnexpectedEOF
		}
		if errors.Is(err, io.EOF) {
			return found.check(node)
		}
		content := contextReader{ctx, entries}
		if err == nil {
			err = found.add(h, content, useDisk)
		}
		if err == nil {
			_, err = io.Copy(io.Discard, content)
		}
		if err != nil {
			return tarError(counted, err)
		}
	}
}

func (t *tarball) add(h *tar.Header, content io.Reader, useDisk func(io.Reader) error) error {
	switch name := strings.TrimPrefix(h.Name, "./"); {
	case h.Size > archive.MaxPayloadSize: // the holes of a sparse file are not part of the stream
		return tooLarge(archive.MaxPayloadSize)
	case name == "metadata.yaml":
		t.metadata = true
		return checkMetadata(content)
	case strings.HasPrefix(name, rootDirectory):
		t.root = true
		t.agent = t.agent || path.Base(name) == agentUnit
	case isDisk(h, name) && !t.root:
		if t.disks++; t.disks > 1 {
			return unsupported("the tar contains several disks").WithAction("unpack it, and upload the one to boot from")
		}
		return useDisk(content)
	}
	return nil
}

func isDisk(h *tar.Header, name string) bool {
	return isContent(h) && !strings.Contains(name, "/") && slices.Contains(diskExtensions, extension(name))
}

// isContent is false for directories, and for the files in which macOS keeps attributes.
func isContent(h *tar.Header) bool {
	base := path.Base(h.Name)
	return h.FileInfo().Mode().IsRegular() && h.Typeflag != tar.TypeXGlobalHeader && !strings.HasPrefix(base, "._") && base != ".DS_Store"
}

func (t *tarball) check(node bool) error {
	switch {
	case t.disks > 0:
		return nil
	case !t.metadata:
		return unsupported("the file is a tar with neither a disk nor the metadata.yaml of an LXD image").WithAction(useImage)
	case !t.root:
		return unsupported("the file has the metadata of an LXD image, but no root file system").WithAction(useUnified)
	case node && !t.agent:
		return noAgent("LXD image")
	}
	return nil
}

// checkMetadata checks the keys that LXD requires.
func checkMetadata(r io.Reader) error {
	const action = "correct it, and pack the image again"
	data, err := io.ReadAll(io.LimitReader(r, maxMetadata))
	if err != nil {
		return err
	}
	var metadata struct {
		Architecture string `yaml:"architecture"`
		Created      int64  `yaml:"creation_date"`
	}
	if err := yaml.Unmarshal(data, &metadata); err != nil {
		return unsupported("the metadata.yaml of the LXD image is malformed: %s", model.Clip(err.Error())).WithAction(action)
	}
	if metadata.Architecture == "" || metadata.Created == 0 {
		return unsupported("the metadata.yaml of the LXD image must have architecture and creation_date").WithAction(action)
	}
	return nil
}

func tarError(source *countingReader, err error) error {
	switch {
	case source.err != nil:
		return source.err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return incomplete("the tar is incomplete")
	case errors.Is(err, tar.ErrHeader), errors.Is(err, tar.ErrFieldTooLong), strings.HasPrefix(err.Error(), "archive/tar: "):
		return incomplete("the tar is damaged")
	}
	return err
}

// contextReader ends with its context, also in the holes of a sparse file, which read no source.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (c contextReader) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}

// countingReader counts the bytes that are read through it, and keeps the error.
type countingReader struct {
	r   io.Reader
	n   int64
	err error // nil or an error other than io.EOF
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	if c.n += int64(n); err != nil && !errors.Is(err, io.EOF) {
		c.err = err
	}
	return n, err
}
