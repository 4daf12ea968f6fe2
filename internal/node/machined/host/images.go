package host

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
)

const imagesDir = "images"

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (h *Host) hasImage(r link.Request) (bool, error) {
	path, err := h.path(imagesDir, r.ID)
	if err != nil {
		return false, err
	}
	return exists(path)
}

func (h *Host) putImage(_ context.Context, r link.Request) error {
	target, err := h.path(imagesDir, r.ID)
	if err != nil {
		return err
	}
	return h.build(target, func(path string) error {
		file, err := os.Create(path)
		if err != nil {
			return err
		}
		size, err := io.Copy(file, r.Upload)
		if err == nil && r.Size >= 0 && size != r.Size {
			err = refuse("got %d bytes instead of %d", size, r.Size)
		}
		return errors.Join(err, file.Close())
	})
}

func (h *Host) deleteImage(_ context.Context, r link.Request) error {
	path, err := h.path(imagesDir, r.ID)
	if err != nil {
		return err
	}
	return os.RemoveAll(path)
}
