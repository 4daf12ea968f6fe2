package libvirt

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// findImage returns the complete copy of an image and its virtual size, or ErrNotFound.
func findImage(r *request, id string) (volume, int64, error) {
	copies, err := r.volumesOf(ofImage, id)
	for _, v := range copies {
		if size, err := completeSize(r, v); !errors.Is(err, hypervisor.ErrNotFound) {
			return v, size, err
		}
	}
	return volume{}, 0, cmp.Or(err, hypervisor.ErrNotFound)
}

// EnsureImage implements hypervisor.Driver. VMs in all pools use the copy in the first one.
func (d *Driver) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	return d.change(ctx, "store image", image.ID, transferTimeout, func(r *request) error {
		if _, _, err := findImage(r, image.ID); !errors.Is(err, hypervisor.ErrNotFound) && !isStoppedPool(err) {
			return err
		}
		if err := deleteImage(r, image.ID); ignoreStoppedPool(err) != nil { // interrupted uploads
			return err
		}
		return driverkit.WithPayload(image, open, func(payload hypervisor.Payload) error {
			part, ok := payload.Parts[formatQCOW2]
			if !ok {
				return model.Errorf(model.CodeUnsupported, "image %s has no qcow2 disk, which libvirt needs", cmp.Or(image.Name, image.ID)).
					WithAction("build it with 'pleiad image build KIND --format qcow2'")
			}
			return uploadImage(r, image.ID, part)
		})
	})
}

func uploadImage(r *request, id string, part hypervisor.Part) error {
	p, err := r.pool("")
	if err != nil {
		return err
	}
	space, err := r.datastore(p)
	if err != nil {
		return err
	}
	if space.Free < part.Size { // filling the pool would pause the VMs in it
		return r.driver.host.Errorf(model.CodeInsufficientCapacity, "has no room for image %s in storage pool %s: %d bytes needed, %d free",
			id, p.Name, part.Size, space.Free).WithAction(makeRoom)
	}
	// Each attempt has its own file, so that it cannot mark another replica's as complete.
	name := r.nameFor(ofImage, id, rand.Text()[:8]+".qcow2")
	return storeQCOW2(r, p, name, driverkit.ReadPart(formatQCOW2, part))
}

// DeleteImage implements hypervisor.Driver. It fails while the image has linked clones.
func (d *Driver) DeleteImage(ctx context.Context, imageID string) error {
	return d.change(ctx, "delete image", imageID, changeTimeout, func(r *request) error { return deleteImage(r, imageID) })
}

func deleteImage(r *request, id string) error {
	copies, err := r.volumesOf(ofImage, id)
	for _, v := range copies {
		err = errors.Join(err, deleteUnused(r, v))
	}
	return err
}

// ExportVM implements hypervisor.Driver. It merges the root disk and its image in a temporary
// volume.
func (d *Driver) ExportVM(ctx context.Context, id string, w io.Writer) error {
	return d.changeVM(ctx, "export VM", id, transferTimeout, func(r *request, dom *domain) error {
		if dom.active() {
			return r.errorf("cannot export VM %s while it is running", id).WithAction("stop the VM")
		}
		root, p, err := rootVolume(r, dom)
		if err != nil {
			return err
		}
		if err := r.deleteVolumes(ofVM, id, partExport); err != nil { // left by an interrupted call
			return err
		}
		merged, err := r.StorageVolCreateXMLFrom(p.StoragePool, volumeXML(r.nameFor(ofVM, id, partExport), formatQCOW2, 0, ""), root, 0)
		if err != nil {
			return err
		}
		return cmp.Or(r.export(merged, w), r.deleteVolume(merged))
	})
}

// rootVolume returns a VM's root disk and its pool.
func rootVolume(r *request, dom *domain) (rpc.StorageVol, pool, error) {
	root, err := r.StorageVolLookupByPath(dom.fileIn(rootDevice))
	if err != nil {
		return root, pool{}, err
	}
	p, err := r.pool(root.Pool)
	return root, p, err
}
