package vspheretest

import (
	"fmt"
	"slices"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"
)

// Device is the PCI ID of the devices that AddDevices adds. Its vendor is negative in vSphere's 16 bits.
const Device = "8086:56c0"

const deviceVendor, deviceModel = 0x8086, 0x56c0

// AddDevices gives the machines these numbers of devices with active passthrough.
func AddDevices(s *Server, counts ...int) {
	s.Edit(func(objects *simulator.Registry) {
		for i, m := range All[*simulator.HostSystem](objects)[:len(counts)] {
			hardware, config := *m.Hardware, *m.Config // machines share the originals
			hardware.PciDevice, config.PciPassthruInfo = slices.Clone(hardware.PciDevice), nil
			for bus := range counts[i] {
				address := fmt.Sprintf("0000:8%d:00.0", bus)
				hardware.PciDevice = append(hardware.PciDevice, types.HostPciDevice{Id: address, VendorId: deviceVendor - 1<<16, DeviceId: deviceModel, DeviceName: "Flex 170"})
				config.PciPassthruInfo = append(config.PciPassthruInfo, &types.HostPciPassthruInfo{Id: address, PassthruEnabled: true, PassthruActive: true})
			}
			m.Hardware, m.Config = &hardware, &config
		}
	})
}

// checkDevices refuses to start a VM whose PCI devices would not work.
func (vm realVM) checkDevices() types.BaseMethodFault {
	offered := types.VirtualPCIPassthroughAllowedDevice{VendorId: deviceVendor, DeviceId: deviceModel}
	for _, device := range vm.Config.Hardware.Device {
		b, ok := device.GetVirtualDevice().Backing.(*types.VirtualPCIPassthroughDynamicBackingInfo)
		switch {
		case !ok:
		case types.MustParseHardwareVersion(vm.Config.Version) < types.VMX17:
			return &types.DeviceUnsupportedForVmVersion{}
		case vm.Config.MemoryReservationLockedToMax == nil || !*vm.Config.MemoryReservationLockedToMax:
			return &types.InvalidArgument{InvalidProperty: "memoryReservationLockedToMax"}
		case !slices.Contains(b.AllowedDevice, offered):
			return &types.NoCompatibleHost{}
		}
	}
	return nil
}
