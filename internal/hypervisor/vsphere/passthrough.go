package vsphere

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// passthroughVersion is the first hardware version with Dynamic DirectPath I/O.
	passthroughVersion = types.VMX17
	// windowGB is the address space for each device. A GPU with 80 GB of memory needs more than 128.
	windowGB = 256
)

// stock is what the machines of a host can pass through.
type stock struct {
	// ours has the devices that no foreign VM has, and free those that no VM has, both by machine.
	// Stopped VMs count, because they would not start without their devices.
	ours, free map[reference]model.Devices
	names      map[string]string // by PCI ID
	// pending has the machines that must reboot to pass a device through.
	pending []string
}

// takeStock reads the devices. It is apart from the resources, because its answers are large.
func takeStock(ctx context.Context, h *host, r *resources) (stock, error) {
	s := stock{ours: map[reference]model.Devices{}, free: map[reference]model.Devices{}, names: map[string]string{}}
	var refs []reference
	for _, m := range r.machines {
		refs = append(refs, m.Self)
	}
	var machines []mo.HostSystem
	if err := h.collect(ctx, refs, nil, "HostSystem", &machines, "name", "config.pciPassthruInfo"); err != nil {
		return s, err
	}
	for _, m := range machines {
		var active []string
		for _, state := range cmp.Or(m.Config, &types.HostConfigInfo{}).PciPassthruInfo {
			if info := state.GetHostPciPassthruInfo(); info.PassthruActive {
				active = append(active, info.Id)
			} else if info.PassthruEnabled && !slices.Contains(s.pending, m.Name) {
				s.pending = append(s.pending, m.Name)
			}
		}
		if err := s.add(ctx, h, m.Self, active); err != nil {
			return s, err
		}
	}
	return s, nil
}

// add counts a machine's devices at the active addresses.
func (s *stock) add(ctx context.Context, h *host, machine reference, active []string) error {
	if len(active) == 0 {
		return nil
	}
	var m mo.HostSystem
	if err := h.get(ctx, machine, &m, "hardware.pciDevice", "vm"); err != nil || m.Hardware == nil {
		return err
	}
	var vms []mo.VirtualMachine
	if err := h.collect(ctx, m.Vm, nil, "VirtualMachine", &vms, slices.Concat(basic, []string{"config.hardware.device", "config.template"})...); err != nil {
		return err
	}
	var all, foreign, own model.Devices
	idAt := map[string]string{}
	for _, d := range m.Hardware.PciDevice {
		if id := model.PCIID(uint16(d.VendorId), uint16(d.DeviceId)); slices.Contains(active, d.Id) {
			all, idAt[d.Id], s.names[id] = all.Add(model.Devices{id: 1}), id, d.DeviceName
		}
	}
	for _, vm := range vms {
		switch v := h.recognize(vm); {
		case vm.Config == nil || vm.Config.Template:
		case v != nil && v.mark.Host == h.key():
			own = own.Add(passedThrough(vm.Config.Hardware.Device, idAt))
		default:
			foreign = foreign.Add(passedThrough(vm.Config.Hardware.Device, idAt))
		}
	}
	s.ours[machine], s.free[machine] = all.Sub(foreign), all.Sub(foreign).Sub(own)
	return nil
}

// passedThrough counts the PCI devices of a VM. idAt has the IDs of its machine's devices, by address.
func passedThrough(devices object.VirtualDeviceList, idAt map[string]string) (counts model.Devices) {
	for _, device := range devices {
		var id string
		switch b := device.GetVirtualDevice().Backing.(type) {
		case *types.VirtualPCIPassthroughDeviceBackingInfo:
			id = idAt[b.Id]
		case *types.VirtualPCIPassthroughDynamicBackingInfo:
			if id = idAt[b.AssignedId]; id == "" && len(b.AllowedDevice) > 0 {
				id = model.PCIID(uint16(b.AllowedDevice[0].VendorId), uint16(b.AllowedDevice[0].DeviceId))
			}
		}
		if id != "" {
			counts = counts.Add(model.Devices{id: 1})
		}
	}
	return counts
}

// facts returns the devices as the host's facts list them.
func (s *stock) facts() (all []model.HostDevice) {
	var total model.Devices
	for _, devices := range s.ours {
		total = total.Add(devices)
	}
	for _, id := range total.IDs() {
		d := model.HostDevice{ID: id, Name: s.names[id], Count: total[id]}
		for _, devices := range s.ours {
			d.PerVM = max(d.PerVM, devices[id])
		}
		all = append(all, d)
	}
	return all
}

func (s *stock) findings() (found []model.Finding) {
	for _, name := range s.pending {
		f := finding(model.SeverityWarning, "reboot the machine", "passthrough is enabled for a device of %s, but not active", name)
		f.Check = "devices"
		found = append(found, f)
	}
	return found
}

// equipped returns the resources with only those machines that have the VM's devices free.
func (c *creation) equipped(ctx context.Context) (*resources, error) {
	if len(c.spec.Devices) == 0 {
		return c.resources, nil
	}
	s, err := takeStock(ctx, c.host, c.resources)
	if err != nil {
		return nil, err
	}
	r := *c.resources
	r.machines = slices.DeleteFunc(slices.Clone(r.machines), func(m mo.HostSystem) bool { return !s.free[m.Self].Covers(c.spec.Devices) })
	if len(r.machines) == 0 {
		return nil, c.Errorf(model.CodeInsufficientCapacity, "has no machine with %s free", c.spec.Devices).
			WithAction("delete a VM with such devices, or use a flavor with fewer")
	}
	return &r, nil
}

// allowDevices upgrades a new VM to a hardware version that can have its devices.
func (c *creation) allowDevices(ctx context.Context, v *instance) error {
	if version, err := types.ParseHardwareVersion(v.state.Config.Version); len(c.spec.Devices) == 0 || err == nil && version >= passthroughVersion {
		return nil
	}
	err := c.run(ctx, func(ctx context.Context) (*object.Task, error) {
		return v.api.UpgradeVM(ctx, passthroughVersion.String())
	})
	return cmp.Or(ignore[*types.AlreadyUpgraded](err), v.reload(ctx))
}

// passThrough adds the VM's devices to a change. vSphere chooses the cards when the VM starts, so DRS and
// HA can start it on any machine that has them.
func (c *creation) passThrough(v *instance, hw *hardware, config *types.VirtualMachineConfigSpec) {
	if len(c.spec.Devices) == 0 {
		return
	}
	for _, id := range c.spec.Devices.IDs() {
		number, _ := strconv.ParseUint(strings.Replace(id, ":", "", 1), 16, 32) // the flavor has a valid ID
		allowed := []types.VirtualPCIPassthroughAllowedDevice{{VendorId: int32(number >> 16), DeviceId: int32(number & 0xffff)}}
		for range c.spec.Devices[id] {
			hw.add(&types.VirtualPCIPassthrough{VirtualDevice: types.VirtualDevice{Backing: &types.VirtualPCIPassthroughDynamicBackingInfo{AllowedDevice: allowed}}})
		}
	}
	config.MemoryReservationLockedToMax = new(true) // a device writes to the memory directly
	// Only with UEFI can a device's memory lie above 4 GB. The images that can fork are ours, and boot either way.
	if c.image.mark.Forks || v.state.Config.Firmware == firmwareEFI {
		size := windowGB << bits.Len(uint(c.spec.Devices.Total()-1)) // it must be a power of two
		config.Firmware = firmwareEFI
		config.ExtraConfig = append(config.ExtraConfig, option("pciPassthru.use64bitMMIO", "TRUE"), option("pciPassthru.64bitMMIOSizeGB", fmt.Sprint(size)))
	}
}
