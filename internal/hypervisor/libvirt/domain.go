package libvirt

import (
	"cmp"
	"encoding/xml"
	"path"
	"slices"

	rpc "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// domain is the state of a domain, which may belong to somebody else.
type domain struct {
	ref    rpc.Domain
	record record
	state  rpc.DomainState
	reason int32
	// cpus and memory, in bytes, are those of the stored definition.
	cpus, memory int64
	// disks has the disks of the stored definition, and those of the running VM if there is one.
	// They differ after an interrupted change.
	disks map[rpc.DomainDeviceModifyFlags][]libvirtxml.DomainDisk
	// firstNIC has the first interface in the same two definitions.
	firstNIC map[rpc.DomainDeviceModifyFlags]libvirtxml.DomainInterface
	// functions are the host's PCI devices in either definition.
	functions []pciAddress
}

const (
	stored = rpc.DomainDeviceModifyConfig
	live   = rpc.DomainDeviceModifyLive
)

func (d *domain) id() string { return uuid.UUID(d.ref.UUID).String() }

// ours is false for a clone of our VM, which has the same metadata but another UUID.
func (d *domain) ours() bool { return d.record.ID == d.id() }

func (d *domain) active() bool { return d.state != rpc.DomainShutoff }

// scopes returns where a change of devices must be made, starting where it is likelier to fail.
func (d *domain) scopes() []rpc.DomainDeviceModifyFlags {
	if d.active() {
		return []rpc.DomainDeviceModifyFlags{live, stored}
	}
	return []rpc.DomainDeviceModifyFlags{stored}
}

func (d *domain) view() hypervisor.VM {
	vm := hypervisor.VM{ID: d.record.ID, Name: d.record.Name, Owner: d.record.Owner, Addresses: d.record.Addresses, Power: hypervisor.Other}
	vm.CPUs, vm.Memory = d.cpus, d.memory
	switch {
	case d.state == rpc.DomainRunning:
		vm.Power = hypervisor.Running
	case d.state == rpc.DomainShutoff:
		vm.Power = hypervisor.Stopped
	case d.state == rpc.DomainPaused && d.reason == int32(rpc.DomainPausedUser):
		vm.Power = hypervisor.Suspended
	case d.state == rpc.DomainPaused && d.reason == int32(rpc.DomainPausedIoerror):
		vm.Stalled = "QEMU paused the VM after an I/O error; if its storage pool is full, free some space or enlarge the pool"
	}
	return vm
}

// add takes the record, the size, the disks and the PCI devices from a definition.
func (d *domain) add(scope rpc.DomainDeviceModifyFlags, doc libvirtxml.Domain) {
	d.functions = append(d.functions, passedThrough(doc)...)
	if doc.Devices != nil {
		d.disks[scope] = doc.Devices.Disks
	}
	if scope == stored && doc.VCPU != nil && doc.CurrentMemory != nil {
		d.cpus, d.memory = int64(cmp.Or(doc.VCPU.Current, doc.VCPU.Value)), int64(doc.CurrentMemory.Value)<<10 // libvirt always writes KiB
	}
	var metadata struct {
		Record record `xml:"https://github.com/pleiad/pleiad vm"`
	}
	if doc.Metadata != nil && xml.Unmarshal([]byte("<m>"+doc.Metadata.XML+"</m>"), &metadata) == nil {
		d.record = metadata.Record
	}
}

func (d *domain) allDisks() []libvirtxml.DomainDisk {
	return slices.Concat(d.disks[live], d.disks[stored])
}

// disk returns the disk with our ID, or nil.
func (d *domain) disk(scope rpc.DomainDeviceModifyFlags, id string) *libvirtxml.DomainDisk {
	for _, disk := range d.disks[scope] {
		if disk.Serial == id && id != "" {
			return &disk
		}
	}
	return nil
}

// fileIn returns the path of the file behind a device, or "".
func (d *domain) fileIn(device string) string {
	for _, disk := range d.allDisks() {
		if disk.Target != nil && disk.Target.Dev == device && disk.Source != nil && disk.Source.File != nil {
			return disk.Source.File.File
		}
	}
	return ""
}

// freeUnit returns the first SCSI unit without a disk.
func (d *domain) freeUnit() uint {
	for unit := uint(driveUnit + 1); ; unit++ {
		taken := func(disk libvirtxml.DomainDisk) bool {
			return disk.Target != nil && disk.Target.Dev == scsiDevice(unit)
		}
		if !slices.ContainsFunc(d.allDisks(), taken) {
			return unit
		}
	}
}

// uses reports whether a volume is one of the domain's disks or backs one.
func (d *domain) uses(v volume) bool {
	for _, disk := range d.allDisks() {
		layer := &libvirtxml.DomainDiskBackingStore{Source: disk.Source, BackingStore: disk.BackingStore}
		for ; layer != nil && layer.Source != nil; layer = layer.BackingStore {
			if s := layer.Source; s.File != nil && path.Base(s.File.File) == v.Name || s.Volume != nil && s.Volume.Volume == v.Name {
				return true
			}
		}
	}
	return false
}

// usersOf returns the IDs of the domains that use a volume.
func usersOf(v volume, domains []*domain) []string {
	var ids []string
	for _, dom := range domains {
		if dom.uses(v) {
			ids = append(ids, dom.id())
		}
	}
	return ids
}

func (r *request) describe(ref rpc.Domain) (*domain, error) {
	state, reason, err := r.DomainGetState(ref, 0)
	if err != nil {
		return nil, err
	}
	dom := &domain{ref: ref, state: rpc.DomainState(state), reason: reason, disks: map[rpc.DomainDeviceModifyFlags][]libvirtxml.DomainDisk{}}
	dom.firstNIC = map[rpc.DomainDeviceModifyFlags]libvirtxml.DomainInterface{}
	for _, scope := range dom.scopes() {
		var flags rpc.DomainXMLFlags
		if scope == stored {
			flags = rpc.DomainXMLInactive
		}
		doc, err := parse[libvirtxml.Domain](r.DomainGetXMLDesc(ref, flags))
		if err != nil {
			return nil, err
		}
		dom.add(scope, doc)
		if doc.Devices != nil && len(doc.Devices.Interfaces) > 0 {
			dom.firstNIC[scope] = doc.Devices.Interfaces[0]
		}
	}
	return dom, nil
}

// vm returns our domain with that UUID, whatever its name is, or ErrNotFound.
func (r *request) vm(id string) (*domain, error) {
	parsed, err := uuid.Parse(id)
	if err != nil {
		return nil, hypervisor.ErrNotFound
	}
	var dom *domain
	ref, err := r.DomainLookupByUUID(rpc.UUID(parsed))
	if err == nil {
		dom, err = r.describe(ref)
	}
	if hasCode(err, rpc.ErrNoDomain) || err == nil && !dom.ours() {
		return nil, hypervisor.ErrNotFound
	}
	return dom, err
}

// domains lists all domains of the host, because those of others can use our volumes, too.
func (r *request) domains() ([]*domain, error) {
	refs, _, err := r.ConnectListAllDomains(1, 0)
	var all []*domain
	for _, ref := range refs {
		if dom, err := r.describe(ref); err == nil {
			all = append(all, dom)
		} else if ignoreNotFound(err) != nil {
			return nil, err
		}
	}
	return all, err
}
