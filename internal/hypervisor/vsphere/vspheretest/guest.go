package vspheretest

import (
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"
)

// Guests runs something in place of the VMs' operating systems. A task of vSphere ends when
// its call returns, and fails with it. Calls for one VM never overlap. They must not call Server.
type Guests interface {
	// PowerOn starts or resumes a guest, and returns the addresses that VMware Tools would report.
	PowerOn(VM) (addresses []string, err error)
	PowerOff(VM) error
	Suspend(VM) error
	// ChangeDisks is called after a running VM was reconfigured.
	ChangeDisks(VM) error
	// Destroy is also called for templates and for VMs that never ran.
	Destroy(VM) error
}

// VM is what a guest can see of its configuration.
type VM struct {
	// ID is the InstanceUuid.
	ID, Name string
	// Machine is the name of the ESXi machine.
	Machine string
	// Policy is the ID of the storage policy that a clone was created with.
	Policy string
	CPUs   int
	// Memory is in bytes.
	Memory int64
	// GuestInfo has the raw values, by keys such as "guestinfo.userdata".
	GuestInfo map[string]string
	// UserData and MetaData are decoded.
	UserData, MetaData []byte
	NICs               []NIC
	// Disks starts with the root disk.
	Disks []Disk
	// Console is the local path of the serial port's file, and Disc that of the inserted ISO.
	Console, Disc string
}

// NIC is a network interface.
type NIC struct{ Network, MAC string }

// Disk is a virtual disk.
type Disk struct {
	// UUID is the ID in the file's name, if it has one.
	UUID string
	// File is the local path of the raw, sparse content. Clones and copies of an image are empty.
	File string
	Size int64
	// Parent is the datastore path of a linked clone's parent.
	Parent string
}

var diskID = regexp.MustCompile(`([0-9a-f-]{36})\.vmdk$`)

func (vm realVM) describe() (VM, types.BaseMethodFault) {
	c := vm.Config
	d := VM{
		ID: c.InstanceUuid, Name: vm.Name, Machine: vm.machine().Name, Policy: vm.s.policies[vm.Self],
		CPUs: int(c.Hardware.NumCPU), Memory: int64(c.Hardware.MemoryMB) << 20,
		GuestInfo: object.OptionValueList(c.ExtraConfig).StringMap(),
	}
	maps.DeleteFunc(d.GuestInfo, func(key, _ string) bool { return !strings.HasPrefix(key, "guestinfo.") })
	for _, device := range c.Hardware.Device {
		addNIC := func(network string) {
			d.NICs = append(d.NICs, NIC{network, device.(types.BaseVirtualEthernetCard).GetVirtualEthernetCard().MacAddress})
		}
		switch b := device.GetVirtualDevice().Backing.(type) {
		case *types.VirtualEthernetCardNetworkBackingInfo:
			addNIC(b.DeviceName)
		case *types.VirtualEthernetCardDistributedVirtualPortBackingInfo:
			addNIC(vm.s.objects.Get(reference{Type: "DistributedVirtualPortgroup", Value: b.Port.PortgroupKey}).(*simulator.DistributedVirtualPortgroup).Name)
		case *types.VirtualSerialPortFileBackingInfo:
			d.Console = vm.s.local(b.FileName)
		case *types.VirtualCdromIsoBackingInfo:
			d.Disc = vm.s.local(b.FileName)
		case *types.VirtualDiskFlatVer2BackingInfo:
			disk := Disk{File: extent(vm.s.local(b.FileName)), Size: device.(*types.VirtualDisk).CapacityInBytes}
			if id := diskID.FindStringSubmatch(b.FileName); id != nil {
				disk.UUID = id[1]
			}
			if b.Parent != nil {
				disk.Parent = b.Parent.FileName
			}
			d.Disks = append(d.Disks, disk)
		}
	}
	var userErr, metaErr error
	d.UserData, userErr = decode(d.GuestInfo, "guestinfo.userdata")
	d.MetaData, metaErr = decode(d.GuestInfo, "guestinfo.metadata")
	return d, systemFault(errors.Join(userErr, metaErr))
}

func decode(info map[string]string, key string) ([]byte, error) {
	if len(info[key]) > 64<<10 {
		return nil, fmt.Errorf("%s is larger than 64 KiB", key)
	}
	if info[key+".encoding"] != "gzip+base64" {
		return []byte(info[key]), nil
	}
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(info[key])))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// tell calls the guests, and lets the server answer other requests meanwhile.
func (vm realVM) tell(call func(Guests, VM) error) types.BaseMethodFault {
	guests := vm.s.options.Guests
	if guests == nil {
		return nil
	}
	described, failure := vm.describe()
	if failure != nil {
		return failure
	}
	vm.s.mu.Unlock()
	defer vm.s.mu.Lock()
	return systemFault(call(guests, described))
}
