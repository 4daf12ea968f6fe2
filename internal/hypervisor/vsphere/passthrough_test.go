package vsphere

import (
	"fmt"
	"strings"
	"testing"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

func (l *lab) withDevices(name string, count int) hypervisor.VMSpec {
	spec := l.spec(name)
	spec.Node, spec.Devices = true, model.Devices{vspheretest.Device: count}
	return spec
}

func TestDevicesChooseTheMachine(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 3, Guests: guests{}})
	vspheretest.AddDevices(l.Server, 1, 0, 3)
	d := l.ready()
	l.equal("devices", must(d.Facts(l.ctx)).Devices, []model.HostDevice{{ID: vspheretest.Device, Name: "Flex 170", Count: 4, PerVM: 3}})

	pair := l.create(d, l.withDevices("pair", 2))
	l.ok(d.StartVM(l.ctx, pair.ID))
	l.refused(l.tryCreate(d, l.withDevices("split", 2)), model.CodeInsufficientCapacity, "no machine with 2 x 8086:56c0 free")
	first, second := l.create(d, l.withDevices("first", 1)), l.create(d, l.withDevices("second", 1))
	if (first.Machine == pair.Machine) == (second.Machine == pair.Machine) {
		t.Errorf("got the machines %s and %s, want exactly one on %s", first.Machine, second.Machine, pair.Machine)
	}
}

func TestDevicesOfOthersAreNotOffered(t *testing.T) {
	l := startLab(t, vspheretest.Options{ESXi: true})
	vspheretest.AddDevices(l.Server, 2)
	d := l.ready()
	ref := must(object.NewSearchIndex(d.vim).FindByUuid(l.ctx, nil, l.createForeign(d, d.folder.ref, "desktop"), true, new(true))).Reference()
	hw := hardware{}
	hw.add(&types.VirtualPCIPassthrough{VirtualDevice: types.VirtualDevice{Backing: &types.VirtualPCIPassthroughDeviceBackingInfo{Id: "0000:80:00.0"}}})
	l.ok((&instance{host: d.host, api: object.NewVirtualMachine(d.vim, ref)}).reconfigure(l.ctx, types.VirtualMachineConfigSpec{DeviceChange: hw.changes}))
	l.equal("count", must(d.Facts(l.ctx)).Devices[0].Count, 1)
	l.refused(l.tryCreate(d, l.withDevices("greedy", 2)), model.CodeInsufficientCapacity, "no machine")

	const privilege = "VirtualMachine.Config.UpgradeVirtualHardware"
	l.Revoke(privilege)
	report := fmt.Sprint(must(l.connector.Inspect(l.ctx, l.target())).Findings)
	if !strings.Contains(report, privilege+" to use PCI devices") {
		t.Errorf("got the findings %s, want a warning about %s", report, privilege)
	}
}

func TestNodeWithDevicesBootsWithUEFI(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 1, Guests: guests{}})
	vspheretest.AddDevices(l.Server, 3)
	d := l.ready("clone=instant")
	vm := l.create(d, l.withDevices("trainer", 3))
	var state mo.VirtualMachine
	l.ok(d.get(l.ctx, must(d.findVM(l.ctx, vm.ID, basic)).state.Self, &state, "config"))
	size, _ := object.OptionValueList(state.Config.ExtraConfig).GetString("pciPassthru.64bitMMIOSizeGB")
	l.equal("firmware and address space", state.Config.Firmware+" "+size, "efi 1024")
	l.equal("devices", passedThrough(state.Config.Hardware.Device, nil), model.Devices{vspheretest.Device: 3})
	l.equal("parents for forks", l.FreezeParents(), 0)
}
