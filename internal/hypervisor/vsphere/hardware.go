package vsphere

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// maxGuestInfo is the size limit of a guestinfo value, after encoding.
	maxGuestInfo = 64 << 10
	// A SCSI controller has 16 units, and uses one of them itself.
	scsiUnits, scsiControllerUnit = 16, 7
)

// hardware collects changes to the devices of a VM.
type hardware struct {
	devices object.VirtualDeviceList
	profile []types.BaseVirtualMachineProfileSpec
	changes []types.BaseVirtualDeviceConfigSpec
}

func (hw *hardware) add(device types.BaseVirtualDevice) *types.VirtualDeviceConfigSpec {
	device.GetVirtualDevice().Key = hw.devices.NewKey()
	change := &types.VirtualDeviceConfigSpec{Operation: types.VirtualDeviceConfigSpecOperationAdd, Device: device}
	hw.devices, hw.changes = append(hw.devices, device), append(hw.changes, change)
	return change
}

// addDisk creates a disk at the first free SCSI unit. If size is 0, its file exists already.
func (hw *hardware) addDisk(backing *types.VirtualDiskFlatVer2BackingInfo, size int64) error {
	for _, controller := range hw.devices.SelectByType((*types.VirtualSCSIController)(nil)) {
		disk := &types.VirtualDisk{VirtualDevice: types.VirtualDevice{Backing: backing}, CapacityInKB: kibibytes(size)}
		hw.devices.AssignController(disk, controller.(types.BaseVirtualController))
		if *disk.UnitNumber < 0 || *disk.UnitNumber >= scsiUnits {
			continue
		}
		change := hw.add(disk)
		if change.Profile = hw.profile; size > 0 {
			change.FileOperation = types.VirtualDeviceConfigSpecFileOperationCreate
		}
		return nil
	}
	return model.Errorf(model.CodeUnsupported, "the VM has no free SCSI unit: a controller holds %d disks", scsiUnits-1).
		WithAction("use fewer disks")
}

func (hw *hardware) addNIC(backing types.BaseVirtualDeviceBackingInfo, mac string) {
	nic := &types.VirtualVmxnet3{}
	connect(&nic.VirtualEthernetCard, backing, mac)
	hw.add(nic)
}

// addUnpluggedNIC adds a card that reaches no network.
func (hw *hardware) addUnpluggedNIC(backing types.BaseVirtualDeviceBackingInfo) {
	nic := &types.VirtualVmxnet3{}
	nic.Backing, nic.Connectable, nic.AddressType = backing, &types.VirtualDeviceConnectInfo{}, string(types.VirtualEthernetCardMacTypeGenerated)
	hw.add(nic)
}

func connect(nic *types.VirtualEthernetCard, backing types.BaseVirtualDeviceBackingInfo, mac string) {
	nic.Backing, nic.Connectable = backing, &types.VirtualDeviceConnectInfo{StartConnected: true}
	nic.AddressType, nic.MacAddress = string(types.VirtualEthernetCardMacTypeManual), mac
}

// addConsole adds a serial port that writes to a file.
func (hw *hardware) addConsole(file string) {
	hw.add(&types.VirtualSerialPort{YieldOnPoll: true, VirtualDevice: types.VirtualDevice{
		Backing: consoleBacking(file), Connectable: &types.VirtualDeviceConnectInfo{StartConnected: true},
	}})
}

func consoleBacking(file string) types.BaseVirtualDeviceBackingInfo {
	return &types.VirtualSerialPortFileBackingInfo{VirtualDeviceFileBackingInfo: types.VirtualDeviceFileBackingInfo{FileName: file}}
}

// addDrive adds an empty drive for discs, which cannot be done while the VM runs.
func (hw *hardware) addDrive() error {
	ide, err := hw.devices.FindIDEController("")
	if err != nil {
		return err
	}
	drive := &types.VirtualCdrom{}
	emptyDrive(&drive.VirtualDevice)
	hw.devices.AssignController(drive, ide)
	hw.add(drive)
	return nil
}

// emptyDrive makes a drive a disconnected client device, which does not tie the VM to a machine.
func emptyDrive(drive *types.VirtualDevice) {
	drive.Backing, drive.Connectable = &types.VirtualCdromRemotePassthroughBackingInfo{}, &types.VirtualDeviceConnectInfo{}
}

func edit(device types.BaseVirtualDevice) types.BaseVirtualDeviceConfigSpec {
	return &types.VirtualDeviceConfigSpec{Operation: types.VirtualDeviceConfigSpecOperationEdit, Device: device}
}

// growth enlarges a disk to size bytes.
func growth(disk *types.VirtualDisk, size int64) types.BaseVirtualDeviceConfigSpec {
	disk.CapacityInKB, disk.CapacityInBytes = kibibytes(size), kibibytes(size)<<10
	return edit(disk)
}

// removal removes a device and keeps its files.
func removal(device types.BaseVirtualDevice) types.BaseVirtualDeviceConfigSpec {
	return &types.VirtualDeviceConfigSpec{Operation: types.VirtualDeviceConfigSpecOperationRemove, Device: device}
}

func thinDisk(file string) *types.VirtualDiskFlatVer2BackingInfo {
	return &types.VirtualDiskFlatVer2BackingInfo{
		VirtualDeviceFileBackingInfo: types.VirtualDeviceFileBackingInfo{FileName: file},
		DiskMode:                     string(types.VirtualDiskModePersistent), ThinProvisioned: new(true),
	}
}

// disksOf returns the disks among devices. vSphere lists the root disk first.
func disksOf(devices object.VirtualDeviceList) (disks []*types.VirtualDisk) {
	for _, device := range devices {
		if disk, ok := device.(*types.VirtualDisk); ok {
			disks = append(disks, disk)
		}
	}
	return disks
}

func fileOf(disk *types.VirtualDisk) string {
	if backing, ok := disk.Backing.(types.BaseVirtualDeviceFileBackingInfo); ok {
		return backing.GetVirtualDeviceFileBackingInfo().FileName
	}
	return ""
}

func divideUp(n, unit int64) int64 { return (n + unit - 1) / unit }

// kibibytes returns the capacity of a disk, rounded up to whole mebibytes as vVols require.
func kibibytes(size int64) int64 { return divideUp(size, 1<<20) << 10 }

// sized returns a configuration with whole CPUs, and memory in the required steps of 4 MiB.
func sized(c model.Capacity) types.VirtualMachineConfigSpec {
	return types.VirtualMachineConfigSpec{NumCPUs: int32(divideUp(c.MilliCPU, 1000)), MemoryMB: 4 * divideUp(c.Memory, 4<<20)}
}

// emptyVM returns a VM with only a SCSI controller and a new disk for each size that is not 0.
func (h *host) emptyVM(m mark, ds mo.Datastore, diskSizes ...int64) (types.VirtualMachineConfigSpec, error) {
	controller := &types.ParaVirtualSCSIController{}
	controller.SharedBus, controller.ScsiCtlrUnitNumber = types.VirtualSCSISharingNoSharing, scsiControllerUnit
	hw := hardware{profile: h.profile()}
	hw.add(controller)
	var err error
	for _, size := range diskSizes {
		if size > 0 && err == nil {
			err = hw.addDisk(thinDisk(joinPath(ds, "")), size)
		}
	}
	controller.Device = nil // vSphere fills it in
	return types.VirtualMachineConfigSpec{
		Name: uniqueName(m.Name, m.ID), InstanceUuid: m.ID, ExtraConfig: m.options(),
		// The vSphere CSI driver requires at least this version.
		Version: "vmx-15", GuestId: string(types.VirtualMachineGuestOsIdentifierOther4xLinux64Guest),
		NumCPUs: 1, MemoryMB: 1024, DeviceChange: hw.changes, VmProfile: hw.profile,
		Files: &types.VirtualMachineFileInfo{VmPathName: joinPath(ds, "")},
	}, err
}

// commonOptions returns the advanced settings that all VMs have.
func commonOptions() []types.BaseOptionValue {
	return []types.BaseOptionValue{
		option("disk.EnableUUID", "TRUE"),
		// A question would block the VM until an administrator answers it.
		option("answer.msg.serial.file.open", "Replace"),
		option("cdrom.showIsoLockWarning", "FALSE"),
		option("msg.autoAnswer", "TRUE"),
	}
}

// guestOptions returns the advanced settings of a VM, with the documents for cloud-init.
func guestOptions(spec hypervisor.VMSpec) ([]types.BaseOptionValue, error) {
	options := commonOptions()
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	for name, data := range map[string][]byte{"userdata": spec.UserData, "metadata": cloudinit.MetaData(spec)} {
		packed.Reset()
		packer.Reset(&packed)
		_, err := packer.Write(data)
		if err := errors.Join(err, packer.Close()); err != nil {
			return nil, err
		}
		value := base64.StdEncoding.EncodeToString(packed.Bytes())
		if len(value) >= maxGuestInfo {
			return nil, model.Errorf(model.CodeUnsupported, "the VM's %s has %d bytes after compression and encoding; vSphere's limit is %d", name, len(value), maxGuestInfo-1).
				WithAction("shorten it, and let the VM download large files")
		}
		options = append(options, option("guestinfo."+name, value), option("guestinfo."+name+".encoding", "gzip+base64"))
	}
	return options, nil
}

// annotation returns the notes that the vSphere Client shows for a VM.
func annotation(spec hypervisor.VMSpec) string {
	lines := []string{"Managed by Pleiad.", "id: " + spec.ID}
	for _, key := range slices.Sorted(maps.Keys(spec.Tags)) {
		lines = append(lines, key+": "+spec.Tags[key])
	}
	return strings.Join(lines, "\n")
}
