package libvirt

import (
	"encoding/xml"
	"maps"
	"path"
	"slices"

	"libvirt.org/go/libvirtxml"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Types of domains.
const (
	typeKVM      = "kvm"
	typeEmulated = "qemu"
)

// domainTypes has the type for each value of the setting accelerator.
var domainTypes = map[string]string{"kvm": typeKVM, "emulation": typeEmulated}

const (
	architecture = "x86_64"
	rootDevice   = "vda"
	seedDevice   = "vdb"
	driveUnit    = 0 // of the optical drive on the SCSI controller; disks follow
)

// record is our element in a domain's metadata.
type record struct {
	XMLName   xml.Name `xml:"https://github.com/pleiad/pleiad vm"`
	ID        string   `xml:"id"`
	Name      string   `xml:"name"`
	Owner     string   `xml:"owner"`
	Addresses []string `xml:"address"`
	// Devices has a PCI ID for each device that the VM gets when it starts.
	Devices []string `xml:"device"`
}

func (r record) devices() (counts model.Devices) {
	for _, id := range r.Devices {
		counts = counts.Add(model.Devices{id: 1})
	}
	return counts
}

// vmFiles has the paths of a VM's volumes.
type vmFiles struct {
	image, root, seed string   // a copy of a VM has no image
	disks             []string // in the order of VMSpec.Disks
}

func cpusOf(c model.Capacity) uint { return uint(max(1, (c.MilliCPU+999)/1000)) }

// kibibytesOf rounds memory up to whole mebibytes, as libvirt would.
func kibibytesOf(c model.Capacity) uint { return uint((c.Memory+1<<20-1)>>20) << 10 }

// machine returns a domain that has only a boot disk. It has no security label, so the host's
// AppArmor or SELinux policy applies.
func machine(id, domainType string, size model.Capacity, boot libvirtxml.DomainDisk) *libvirtxml.Domain {
	boot.Boot = &libvirtxml.DomainDeviceBoot{Order: 1}
	dom := &libvirtxml.Domain{
		Type: domainType, Name: "pleiad-" + id, UUID: id,
		Memory:   &libvirtxml.DomainMemory{Value: kibibytesOf(size)},
		VCPU:     &libvirtxml.DomainVCPU{Value: cpusOf(size)},
		CPU:      &libvirtxml.DomainCPU{Mode: "host-passthrough"},
		OS:       &libvirtxml.DomainOS{Type: &libvirtxml.DomainOSType{Type: "hvm", Arch: architecture, Machine: "q35"}},
		Features: &libvirtxml.DomainFeatureList{ACPI: &libvirtxml.DomainFeature{}, APIC: &libvirtxml.DomainFeatureAPIC{}},
		Devices: &libvirtxml.DomainDeviceList{
			Disks:       []libvirtxml.DomainDisk{boot},
			Controllers: []libvirtxml.DomainController{{Type: "usb", Model: "none"}},
			MemBalloon:  &libvirtxml.DomainMemBalloon{Model: "none"},
		},
	}
	if domainType == typeEmulated {
		dom.CPU = emulatedCPU()
	}
	return dom
}

// emulatedCPU returns an early Atom with the features of x86-64-v2. On later Intel models Linux
// defends against speculation, and on AMD models it reads the time from a device instead of the
// TSC. Both are slow to emulate.
func emulatedCPU() *libvirtxml.DomainCPU {
	cpu := &libvirtxml.DomainCPU{
		Mode: "custom", Check: "none", Model: &libvirtxml.DomainCPUModel{Value: "n270"},
		Features: []libvirtxml.DomainCPUFeature{{Policy: "disable", Name: "monitor"}}, // idle CPUs would spin
	}
	for _, name := range []string{"lm", "syscall", "cx16", "lahf_lm", "popcnt", "sse4.1", "sse4.2"} {
		cpu.Features = append(cpu.Features, libvirtxml.DomainCPUFeature{Policy: "require", Name: name})
	}
	return cpu
}

// definition returns the domain of a VM.
func definition(spec hypervisor.VMSpec, domainType string, files vmFiles, networks map[string]network) *libvirtxml.Domain {
	root := virtioDisk(rootDevice, files.root, formatQCOW2)
	if files.image != "" {
		root.BackingStore = &libvirtxml.DomainDiskBackingStore{
			Format: &libvirtxml.DomainDiskFormat{Type: formatQCOW2}, Source: fileSource(files.image), BackingStore: root.BackingStore,
		}
	}
	seed := virtioDisk(seedDevice, files.seed, formatRaw)
	dom := machine(spec.ID, domainType, spec.Resources, root)
	devices := dom.Devices
	// The seed is writable, because SELinux lets all VMs read the files of read-only disks.
	devices.Disks = append(devices.Disks, seed, drive(""))
	for i, file := range files.disks {
		devices.Disks = append(devices.Disks, dataDisk(driveUnit+1+uint(i), file, spec.Disks[i].ID))
	}
	devices.Controllers = append(devices.Controllers, libvirtxml.DomainController{Type: "scsi", Index: new(uint), Model: "virtio-scsi"})
	devices.Serials = serialConsole(spec.ID)
	devices.RNGs = []libvirtxml.DomainRNG{{
		Model: "virtio", Backend: &libvirtxml.DomainRNGBackend{Random: &libvirtxml.DomainRNGBackendRandom{Device: "/dev/urandom"}},
	}}
	// The boot loaders of some cloud images need a display adapter, even without a screen.
	devices.Videos = []libvirtxml.DomainVideo{{Model: libvirtxml.DomainVideoModel{Type: "vga"}}}

	ours := record{ID: spec.ID, Name: spec.Name, Owner: spec.Owner}
	for _, id := range spec.Devices.IDs() {
		ours.Devices = append(ours.Devices, slices.Repeat([]string{id}, spec.Devices[id])...)
	}
	for _, n := range spec.Networks {
		devices.Interfaces = append(devices.Interfaces, nic(n, networks[n.Network]))
		if n.IPAddress != "" {
			ours.Addresses = append(ours.Addresses, n.IPAddress)
		}
	}
	dom.Metadata = &libvirtxml.DomainMetadata{XML: toXML(ours)}
	dom.Title = path.Join(spec.Tenant, spec.Project, spec.Cluster, spec.Name)
	for _, key := range slices.Sorted(maps.Keys(spec.Tags)) {
		dom.Description += key + ": " + spec.Tags[key] + "\n"
	}
	return dom
}

func serialConsole(id string) []libvirtxml.DomainSerial {
	return []libvirtxml.DomainSerial{{
		Source: &libvirtxml.DomainChardevSource{Pty: &libvirtxml.DomainChardevSourcePty{}},
		Log:    &libvirtxml.DomainChardevLog{File: consoleFile(id), Append: "on"},
	}}
}

func nic(n model.VMNetwork, to network) libvirtxml.DomainInterface {
	source := &libvirtxml.DomainInterfaceSource{Network: &libvirtxml.DomainInterfaceSourceNetwork{Network: n.Network}}
	if to == hostBridge {
		source = &libvirtxml.DomainInterfaceSource{Bridge: &libvirtxml.DomainInterfaceSourceBridge{Bridge: n.Network}}
	}
	return libvirtxml.DomainInterface{
		Source:    source,
		FilterRef: filterOf(n),
		MAC:       &libvirtxml.DomainInterfaceMAC{Address: n.MACAddress},
		Model:     &libvirtxml.DomainInterfaceModel{Type: "virtio"},
		ROM:       &libvirtxml.DomainROM{Enabled: "no"}, // VMs never boot from the network
	}
}

// fileSource names a volume by its path, because libvirt's AppArmor helper does not look up
// volumes in pools.
func fileSource(file string) *libvirtxml.DomainDiskSource {
	return &libvirtxml.DomainDiskSource{File: &libvirtxml.DomainDiskSourceFile{File: file}}
}

// virtioDisk states the format and the end of the backing chain, so that the host never takes
// them from the file.
func virtioDisk(device, file, format string) libvirtxml.DomainDisk {
	return libvirtxml.DomainDisk{
		Device:       "disk",
		Driver:       &libvirtxml.DomainDiskDriver{Name: "qemu", Type: format, Discard: "unmap"},
		Source:       fileSource(file),
		BackingStore: &libvirtxml.DomainDiskBackingStore{},
		Target:       &libvirtxml.DomainDiskTarget{Dev: device, Bus: "virtio"},
	}
}

// scsiDisk has an explicit address, or libvirt would add a controller for every seven disks.
func scsiDisk(unit uint, file, format string) libvirtxml.DomainDisk {
	disk := virtioDisk(scsiDevice(unit), file, format)
	disk.Target.Bus = "scsi"
	disk.Address = &libvirtxml.DomainAddress{Drive: &libvirtxml.DomainAddressDrive{Unit: &unit}}
	return disk
}

// scsiDevice counts sda to sdz, and continues with sdaa.
func scsiDevice(unit uint) string {
	prefix := "sd"
	if unit >= 26 {
		prefix = scsiDevice(unit/26 - 1)
	}
	return prefix + string(rune('a'+unit%26))
}

// dataDisk returns a disk whose serial number is our ID.
func dataDisk(unit uint, file, id string) libvirtxml.DomainDisk {
	disk := scsiDisk(unit, file, formatQCOW2)
	disk.Serial = id
	return disk
}

// drive returns the optical drive, which is empty if file is "".
func drive(file string) libvirtxml.DomainDisk {
	disk := scsiDisk(driveUnit, file, formatRaw)
	disk.Device, disk.ReadOnly, disk.BackingStore = "cdrom", &libvirtxml.DomainDiskReadOnly{}, nil
	return disk
}
