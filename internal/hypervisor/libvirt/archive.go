package libvirt

import (
	"context"
	"errors"
	"fmt"
	"io"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

var _ hypervisor.Archiver = (*Driver)(nil)

// partSaved begins the names of the temporary volumes from which a backup reads.
const partSaved = "saved"

// SaveDisks implements hypervisor.Archiver. It copies all disks at one instant, and holds the VM's lock only for that.
func (d *Driver) SaveDisks(ctx context.Context, vmID string, diskIDs []string, save hypervisor.SaveFunc) (_ hypervisor.Notes, err error) {
	defer func() {
		err = errors.Join(err, d.change(context.WithoutCancel(ctx), "clean up after a backup of VM", vmID, changeTimeout,
			func(r *request) error { return r.deleteVolumes(ofVM, vmID, partSaved) }))
	}()

	var copies []rpc.StorageVol
	err = d.changeVM(ctx, "copy the disks of VM", vmID, transferTimeout, func(r *request, dom *domain) (err error) {
		copies, err = freeze(r, dom, diskIDs)
		return err
	})
	if err != nil {
		return nil, err
	}

	for i, id := range diskIDs {
		write := func(w io.Writer) error {
			return d.call(ctx, "export disk "+id, transferTimeout, func(r *request) error { return r.export(copies[i], w) })
		}
		if err := save(hypervisor.SavedDisk{ID: id, Write: write}); err != nil {
			return nil, err
		}
	}
	return hypervisor.Notes{}, nil
}

// freeze returns self-contained copies of a VM's disks. qemu-img writes them, because it puts equal content in the
// same order each time, whereas the order of a running QEMU varies. An incremental backup depends on that.
func freeze(r *request, dom *domain, ids []string) (copies []rpc.StorageVol, _ error) {
	if dom.active() {
		if err := awaitJob(r, dom); err != nil { // of an interrupted call
			return nil, err
		}
	}
	if err := r.deleteVolumes(ofVM, dom.id(), partSaved); err != nil || len(ids) == 0 {
		return nil, err
	}

	sources, err := steadyVolumes(r, dom, ids)
	if err != nil {
		return nil, err
	}

	for i, source := range sources {
		p, err := r.pool(source.Pool)
		if err != nil {
			return nil, err
		}

		name := r.nameFor(ofVM, dom.id(), fmt.Sprintf("%s%d.qcow2", partSaved, i))
		copied, err := r.StorageVolCreateXMLFrom(p.StoragePool, volumeXML(name, formatQCOW2, 0, ""), source, 0)
		if err != nil {
			return nil, err
		}
		copies = append(copies, copied)
	}
	return copies, r.deleteVolumes(ofVM, dom.id(), partSaved+"live")
}

// steadyVolumes returns the volumes of a stopped VM, or copies of those of a running one.
func steadyVolumes(r *request, dom *domain, ids []string) (all []rpc.StorageVol, _ error) {
	targets := map[string]volume{}
	for i, id := range ids {
		device := deviceOf(dom, id)
		if device == "" {
			return nil, hypervisor.ErrNotFound
		}

		v, err := r.StorageVolLookupByPath(dom.fileIn(device))
		if err != nil {
			return nil, err
		}

		if dom.active() {
			if targets[device], err = emptyLike(r, dom, v, i); err != nil {
				return nil, err
			}
			v = targets[device].StorageVol
		}
		all = append(all, v)
	}

	if len(targets) == 0 {
		return all, nil
	}
	return all, backUp(r, dom, targets)
}

func deviceOf(dom *domain, id string) string {
	if id == hypervisor.RootDisk {
		return rootDevice
	}
	for _, disk := range dom.allDisks() {
		if disk.Serial == id {
			return disk.Target.Dev
		}
	}
	return ""
}

func emptyLike(r *request, dom *domain, v rpc.StorageVol, index int) (volume, error) {
	_, size, _, err := r.StorageVolGetInfo(v)
	if err != nil {
		return volume{}, err
	}

	p, err := r.pool(v.Pool)
	if err != nil {
		return volume{}, err
	}
	return r.createVolume(p, r.nameFor(ofVM, dom.id(), fmt.Sprintf("%slive%d.qcow2", partSaved, index)), formatQCOW2, int64(size), "")
}

// LoadVM implements hypervisor.Archiver.
func (d *Driver) LoadVM(ctx context.Context, spec hypervisor.VMSpec, saved hypervisor.SavedVM) error {
	return d.change(ctx, "receive VM", spec.ID, transferTimeout, func(r *request) error {
		_, err := createVM(r, spec, func(r *request, spec hypervisor.VMSpec) (vmFiles, error) { return loadFiles(r, spec, saved) })
		return err
	})
}

// partAt returns the part of a VM that has the disk with an index of hypervisor.SavedVM.
func partAt(index int) string {
	if index == 0 {
		return partRoot
	}
	return partDisk(index - 1)
}

func loadFiles(r *request, spec hypervisor.VMSpec, saved hypervisor.SavedVM) (vmFiles, error) {
	p, err := r.pool(spec.Datastore)
	if err != nil {
		return vmFiles{}, err
	}

	paths := make([]string, 1+len(spec.Disks))
	for i := range paths {
		name := r.nameFor(ofVM, spec.ID, partAt(i))
		if err := saved.Read(i, func(content io.Reader) error { return storeQCOW2(r, p, name, driverkit.Source(content)) }); err != nil {
			return vmFiles{}, err
		}

		stored, err := r.StorageVolLookupByName(p.StoragePool, name.String())
		if err != nil {
			return vmFiles{}, err
		}
		paths[i] = stored.Key
	}

	// Until it has looked, libvirt takes the uploads for raw disks, and would export them as such.
	if err := r.refresh(p.StoragePool, awaitFresh); err != nil {
		return vmFiles{}, err
	}

	seed, err := storeSeed(r, p, spec)
	return vmFiles{root: paths[0], disks: paths[1:], seed: seed.Key}, err
}
