package libvirt

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Parts of the names of a VM's volumes.
const (
	partRoot   = "root.qcow2"
	partSeed   = "seed.iso"
	partDisc   = "disc.iso"
	partExport = "export.qcow2"
)

// partDisk takes an index of VMSpec.Disks.
func partDisk(i int) string { return fmt.Sprintf("disk%d.qcow2", i+1) }

// changeVM is like change for a VM that must exist.
func (d *Driver) changeVM(ctx context.Context, action, id string, timeout time.Duration, f func(*request, *domain) error) error {
	return d.change(ctx, action, id, timeout, func(r *request) error {
		dom, err := r.vm(id)
		if err != nil {
			return err
		}
		return f(r, dom)
	})
}

// CreateVM implements hypervisor.Driver. It defines the domain last, so a VM that exists is complete.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (vm hypervisor.VM, err error) {
	err = d.change(ctx, "create VM", spec.ID, changeTimeout, func(r *request) error {
		dom, err := r.vm(spec.ID)
		if errors.Is(err, hypervisor.ErrNotFound) {
			dom, err = createVM(r, spec, createFiles)
		}
		if err != nil {
			return err
		}
		if dom.record.Owner != spec.Owner {
			return r.errorf("already has VM %s, which belongs to installation %q", spec.ID, dom.record.Owner)
		}
		vm = dom.view()
		return nil
	})
	return vm, err
}

func createVM(r *request, spec hypervisor.VMSpec, makeFiles func(*request, hypervisor.VMSpec) (vmFiles, error)) (*domain, error) {
	networks, err := r.networks()
	if err != nil {
		return nil, err
	}
	for _, n := range spec.Networks {
		if err := cmp.Or(checkNetwork(r, n.Network, networks), ensureFilter(r, n)); err != nil {
			return nil, err
		}
	}
	accel, err := r.acceleration(r.ctx)
	if err != nil {
		return nil, err
	}
	var ref rpc.Domain
	files, err := makeFiles(r, spec)
	if err == nil {
		ref, err = r.DomainDefineXML(toXML(definition(spec, accel.domainType, files, networks)))
	}
	if err != nil {
		return nil, cmp.Or(err, r.deleteVolumes(ofVM, spec.ID, ""))
	}
	return r.describe(ref)
}

func createFiles(r *request, spec hypervisor.VMSpec) (vmFiles, error) {
	p, err := r.pool(spec.Datastore)
	if err != nil {
		return vmFiles{}, err
	}
	image, size, err := findImage(r, spec.ImageID)
	if err != nil {
		return vmFiles{}, cmp.Or[error](ignoreNotFound(err), r.errorf("does not have image %s", spec.ImageID))
	}
	root, err := r.createVolume(p, r.nameFor(ofVM, spec.ID, partRoot), formatQCOW2, max(size, spec.Resources.Disk), image.Key)
	if err != nil {
		return vmFiles{}, err
	}
	seed, err := storeSeed(r, p, spec)
	if err != nil {
		return vmFiles{}, err
	}
	files := vmFiles{image: image.Key, root: root.Key, seed: seed.Key}
	for i, disk := range spec.Disks {
		v, err := r.createVolume(p, r.nameFor(ofVM, spec.ID, partDisk(i)), formatQCOW2, disk.Size, "")
		if err != nil {
			return vmFiles{}, err
		}
		files.disks = append(files.disks, v.Key)
	}
	return files, nil
}

func storeSeed(r *request, p pool, spec hypervisor.VMSpec) (volume, error) {
	content, err := cloudinit.Seed(spec)
	if err != nil {
		return volume{}, driverkit.Local(fmt.Errorf("create the seed of VM %s: %w", spec.ID, err))
	}
	return r.store(p, r.nameFor(ofVM, spec.ID, partSeed), bytes.NewReader(content))
}

// VM implements hypervisor.Driver. The addresses are the static ones, or else those that the
// DHCP server of a libvirt network has leased.
func (d *Driver) VM(ctx context.Context, id string) (vm hypervisor.VM, err error) {
	err = d.call(ctx, "look up VM "+id, queryTimeout, func(r *request) error {
		dom, err := r.vm(id)
		if err != nil {
			return err
		}
		if vm = dom.view(); len(vm.Addresses) > 0 || !dom.active() {
			return nil
		}
		nics, err := r.DomainInterfaceAddresses(dom.ref, uint32(rpc.DomainInterfaceAddressesSrcLease), 0)
		for _, nic := range nics {
			for _, a := range nic.Addrs {
				vm.Addresses = append(vm.Addresses, a.Addr)
			}
		}
		return ignoreStopped(err)
	})
	return vm, err
}

// ignoreStopped ignores the error for a VM that has stopped in the meantime.
func ignoreStopped(err error) error {
	if hasCode(err, rpc.ErrOperationInvalid) {
		return nil
	}
	return err
}

// VMs implements hypervisor.Driver.
func (d *Driver) VMs(ctx context.Context) (vms []hypervisor.VM, err error) {
	err = d.call(ctx, "list its VMs", queryTimeout, func(r *request) error {
		domains, err := r.domains()
		for _, dom := range domains {
			if dom.ours() {
				vms = append(vms, dom.view())
			}
		}
		return err
	})
	return vms, err
}

// StartVM implements hypervisor.Driver.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	return d.changeVM(ctx, "start VM", id, changeTimeout, func(r *request, dom *domain) error {
		var err error
		switch dom.state {
		case rpc.DomainRunning:
		case rpc.DomainPaused:
			err = r.DomainResume(dom.ref)
		default:
			if err = createConsole(r, id); err == nil {
				err = powerOn(r, dom)
			}
		}
		if hasCode(err, rpc.ErrOperationInvalid) { // an interrupted request may have started it
			if now, _ := r.vm(id); now != nil && now.state == rpc.DomainRunning {
				return nil
			}
		}
		return err
	})
}

// ResizeVM implements hypervisor.Driver.
func (d *Driver) ResizeVM(ctx context.Context, id string, resources model.Capacity) error {
	return d.changeVM(ctx, "resize VM", id, changeTimeout, func(r *request, dom *domain) error {
		cpus, memory := uint32(cpusOf(resources)), uint64(kibibytesOf(resources))
		return cmp.Or(
			r.DomainSetVcpusFlags(dom.ref, cpus, uint32(rpc.DomainVCPUConfig|rpc.DomainVCPUMaximum)),
			r.DomainSetVcpusFlags(dom.ref, cpus, uint32(rpc.DomainVCPUConfig)),
			r.DomainSetMemoryFlags(dom.ref, memory, uint32(rpc.DomainMemConfig|rpc.DomainMemMaximum)),
			r.DomainSetMemoryFlags(dom.ref, memory, uint32(rpc.DomainMemConfig)),
		)
	})
}

// SuspendVM implements hypervisor.Driver.
func (d *Driver) SuspendVM(ctx context.Context, id string) error {
	return d.changeVM(ctx, "suspend VM", id, changeTimeout, func(r *request, dom *domain) error {
		return ignoreStopped(r.DomainSuspend(dom.ref))
	})
}

// StopVM implements hypervisor.Driver.
func (d *Driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	grace := time.Duration(graceSeconds) * time.Second
	return d.call(ctx, "stop VM "+id, grace+changeTimeout, func(r *request) error {
		dom, err := r.vm(id)
		if err == nil && grace > 0 {
			err = shutDown(r, dom, time.Now().Add(grace))
		}
		if err != nil {
			return err
		}
		return r.locked(id, func() error { return ignoreStopped(r.DomainDestroy(dom.ref)) })
	})
}

// shutDown waits until the guest has powered off or the time is up. It presses the power
// button repeatedly, because a guest that is still booting misses it.
func shutDown(r *request, dom *domain, end time.Time) error {
	const pressInterval = 5 * time.Second
	if dom.view().Power == hypervisor.Suspended {
		if err := ignoreStopped(r.DomainResume(dom.ref)); err != nil {
			return err
		}
	}
	var pressed time.Time
	return r.poll(func() (bool, error) {
		state, _, err := r.DomainGetState(dom.ref, 0)
		if err != nil || rpc.DomainState(state) == rpc.DomainShutoff || time.Now().After(end) {
			return true, err
		}
		if time.Since(pressed) > pressInterval {
			pressed = time.Now()
			// This fails in several ways while QEMU exits. Only the state matters.
			_ = r.DomainShutdownFlags(dom.ref, rpc.DomainShutdownAcpiPowerBtn)
		}
		return false, nil
	})
}

// DeleteVM implements hypervisor.Driver. It selects volumes by their names and not by the
// domain's disks, so it cannot delete a persistent disk. The domain goes last, so that a VM
// stays listed until nothing else is left of it.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	if uuid.Validate(id) != nil { // no VM has such an ID, and it must not become a path
		return nil
	}
	return d.change(ctx, "delete VM", id, changeTimeout, func(r *request) error {
		dom, err := r.vm(id)
		if err == nil {
			err = ignoreStopped(r.DomainDestroy(dom.ref))
		}
		if ignoreNotFound(err) != nil {
			return err
		}
		if err := r.deleteVolumes(ofVM, id, ""); err != nil {
			return err
		}
		if err := deleteConsole(r, id); err != nil || dom == nil {
			return err
		}
		const everything = rpc.DomainUndefineManagedSave | rpc.DomainUndefineSnapshotsMetadata | rpc.DomainUndefineCheckpointsMetadata
		return ignoreNotFound(r.DomainUndefineFlags(dom.ref, everything))
	})
}
