package libvirt

import (
	"bytes"
	"cmp"
	"io"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

const (
	formatQCOW2 = "qcow2"
	formatRaw   = "raw"
)

// storeQCOW2 validates and uploads a qcow2 file. It writes the magic number last, so that
// completeSize can recognize an interrupted upload.
func storeQCOW2(r *request, p pool, name volumeName, content io.Reader) error {
	header, err := io.ReadAll(io.LimitReader(content, imagefile.QCOW2HeaderSize))
	if err != nil {
		return err
	}
	if _, err := imagefile.QCOW2Size(header); err != nil {
		return model.Errorf(model.CodeUnsupported, "cannot use %s %s: %v", name.noun, name.id, err).
			WithAction("make a self-contained file with 'qemu-img convert -O qcow2', and upload that")
	}
	clear(header[:len(imagefile.QCOW2Magic)])
	v, err := r.store(p, name, r.whileItFits(p, io.MultiReader(bytes.NewReader(header), content)))
	if err != nil {
		return err
	}
	return r.upload(v.StorageVol, strings.NewReader(imagefile.QCOW2Magic))
}

// completeSize returns the virtual size of a qcow2 volume, or ErrNotFound if it is incomplete.
func completeSize(r *request, v volume) (int64, error) {
	if length, err := r.fileSize(v.StorageVol); length < imagefile.QCOW2HeaderSize {
		return 0, cmp.Or(err, hypervisor.ErrNotFound)
	}
	header, err := r.read(v.StorageVol, 0, imagefile.QCOW2HeaderSize)
	if err != nil {
		return 0, err
	}
	if !bytes.HasPrefix(header, []byte(imagefile.QCOW2Magic)) {
		return 0, hypervisor.ErrNotFound
	}
	size, err := imagefile.QCOW2Size(header)
	if err != nil {
		return 0, r.errorf("cannot use %s: %v", v.Key, err)
	}
	return size, nil
}
