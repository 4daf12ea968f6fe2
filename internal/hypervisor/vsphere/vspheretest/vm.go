package vspheretest

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

const (
	poweredOn  = types.VirtualMachinePowerStatePoweredOn
	poweredOff = types.VirtualMachinePowerStatePoweredOff
	suspended  = types.VirtualMachinePowerStateSuspended
)

// realVM adds the behavior of vSphere to a VM of the simulator.
type realVM struct {
	*simulator.VirtualMachine
	s   *Server
	ctx *simulator.Context
}

func (o *override) vm(ctx *simulator.Context, ref reference) realVM {
	return realVM{ctx.Map.Get(ref).(*simulator.VirtualMachine), o.s, ctx}
}

func (vm realVM) machine() *simulator.HostSystem {
	return vm.s.objects.Get(*vm.Runtime.Host).(*simulator.HostSystem)
}

// cluster returns nil on ESXi.
func (vm realVM) cluster() *simulator.ClusterComputeResource {
	cluster, _ := vm.s.objects.Get(*vm.machine().Parent).(*simulator.ClusterComputeResource)
	return cluster
}

func (vm realVM) dir() string { return filepath.Dir(vm.s.local(vm.Config.Files.VmPathName)) }

func (vm realVM) disks() (disks []*types.VirtualDisk) {
	for _, device := range vm.Config.Hardware.Device {
		if disk, ok := device.(*types.VirtualDisk); ok {
			disks = append(disks, disk)
		}
	}
	return disks
}

func backing(disk *types.VirtualDisk) *types.VirtualDiskFlatVer2BackingInfo {
	return disk.Backing.(*types.VirtualDiskFlatVer2BackingInfo)
}

func (vm realVM) setPower(state types.VirtualMachinePowerState) (failure types.BaseMethodFault) {
	switch was := vm.Runtime.PowerState; {
	case vm.Config.Template:
		failure = &types.NotSupported{}
	case was == state, was == poweredOff && state == suspended:
		failure = &types.InvalidPowerState{ExistingState: was, RequestedState: state}
	case state == poweredOn:
		failure = vm.boot()
	case state == suspended:
		failure = vm.tell(Guests.Suspend)
	default:
		failure, vm.Runtime.BootTime, vm.Runtime.InstantCloneFrozen = vm.tell(Guests.PowerOff), nil, nil
	}
	if failure == nil {
		vm.ctx.Update(vm.VirtualMachine, []types.PropertyChange{{Name: "runtime.powerState", Val: state}, {Name: "summary.runtime.powerState", Val: state}})
	}
	return failure
}

func (vm realVM) boot() types.BaseMethodFault {
	if cluster := vm.cluster(); cluster != nil {
		for _, rule := range rulesOf(cluster) {
			if slices.Contains(rule.Vm, vm.Self) && len(rule.Vm) > len(cluster.Host) {
				return &types.RuleViolation{}
			}
		}
	}
	if failure := vm.checkDevices(); failure != nil {
		return failure
	}
	for _, disk := range vm.disks() {
		for b := backing(disk); b != nil; b = b.Parent {
			if _, err := os.Stat(vm.s.local(b.FileName)); err != nil {
				return fileFault(err)
			}
		}
	}
	if vm.Runtime.PowerState != suspended {
		vm.Runtime.BootTime = new(time.Now())
	}
	var addresses []string
	failure := vm.tell(func(g Guests, described VM) (err error) {
		addresses, err = g.PowerOn(described)
		return err
	})
	vm.Guest.Net = []types.GuestNicInfo{
		{DeviceConfigId: 4000, IpAddress: append(addresses, "fe80::1")},
		{DeviceConfigId: -1, IpAddress: []string{"172.17.0.1"}}, // a bridge in the guest
	}
	return failure
}

func (vm realVM) migrate() types.BaseMethodFault {
	cluster := vm.cluster()
	if cluster == nil {
		return &types.NotSupported{}
	}
	simulator.RemoveReference(&vm.machine().Vm, vm.Self)
	next := cluster.Host[(slices.Index(cluster.Host, *vm.Runtime.Host)+1)%len(cluster.Host)]
	vm.Runtime.Host, vm.Summary.Runtime.Host = &next, &next
	vm.machine().Vm = append(vm.machine().Vm, vm.Self)
	return nil
}

func (vm realVM) reconfigure(spec types.VirtualMachineConfigSpec) types.BaseMethodFault {
	if spec.ChangeVersion != "" && spec.ChangeVersion != vm.Config.ChangeVersion {
		return &types.ConcurrentAccess{}
	}
	if spec.MemoryMB%4 != 0 {
		return &types.InvalidArgument{InvalidProperty: "memoryMB"}
	}
	for _, c := range spec.DeviceChange {
		change := c.GetVirtualDeviceConfigSpec()
		disk, ok := change.Device.(*types.VirtualDisk)
		switch {
		case !ok:
		case change.Operation == types.VirtualDeviceConfigSpecOperationEdit && (backing(disk).Parent != nil || vm.Snapshot != nil):
			return &types.InvalidDeviceOperation{}
		case change.Operation == types.VirtualDeviceConfigSpecOperationAdd && change.FileOperation == "":
			info, err := os.Stat(extent(vm.s.local(backing(disk).FileName)))
			if err != nil {
				return fileFault(err)
			}
			disk.CapacityInKB, disk.CapacityInBytes = info.Size()>>10, info.Size()
		}
	}
	if _, failure := await(vm.s, vm.ReconfigVMTask(vm.ctx, &types.ReconfigVM_Task{Spec: spec})); failure != nil {
		return failure
	}
	return vm.syncDisks()
}

// syncDisks gives the files of the disks their size, and lists the VM on their datastores.
func (vm realVM) syncDisks() types.BaseMethodFault {
	for _, disk := range vm.disks() {
		ds := vm.s.objects.Get(*backing(disk).Datastore).(*simulator.Datastore)
		vm.s.objects.AddReference(vm.ctx, ds, &ds.Vm, vm.Self)
		if err := sizeDisk(vm.s.local(backing(disk).FileName), disk.CapacityInBytes); err != nil {
			return fileFault(err)
		}
	}
	return nil
}

func (vm realVM) unregister() types.BaseMethodFault {
	if vm.Runtime.PowerState == poweredOn {
		return &types.InvalidPowerState{ExistingState: poweredOn}
	}
	if cluster := vm.cluster(); cluster != nil {
		for _, rule := range rulesOf(cluster) {
			simulator.RemoveReference(&rule.Vm, vm.Self)
		}
	}
	vm.UnregisterVM(vm.ctx, &types.UnregisterVM{This: vm.Self})
	return nil
}

func (vm realVM) destroy() types.BaseMethodFault {
	if vm.Runtime.PowerState != poweredOn {
		if failure := vm.tell(Guests.Destroy); failure != nil {
			return failure
		}
	}
	return vm.erase()
}

// erase deletes the VM, its configuration and all attached disks with their parents. vCenter keeps those that
// other VMs use, unless they are a template's.
func (vm realVM) erase() types.BaseMethodFault {
	if failure := vm.unregister(); failure != nil {
		return failure
	}
	var names []string
	for _, pattern := range []string{"*.vmx", "*.nvram", "*.vms[nd]", "vmware.log"} {
		matches, _ := filepath.Glob(filepath.Join(vm.dir(), pattern))
		names = append(names, matches...)
	}
	for _, disk := range vm.disks() {
		for b := backing(disk); b != nil && (vm.s.options.ESXi || vm.Config.Template || !vm.s.isShared(b.FileName)); b = b.Parent {
			file := vm.s.local(b.FileName)
			names = append(names, file, extent(file))
			if b != backing(disk) && !vm.s.options.ESXi { // its VM is gone
				names = append(names, filepath.Dir(file))
			}
		}
	}
	for _, name := range append(names, vm.dir()) {
		_ = os.Remove(name) // a directory with other files stays
	}
	return nil
}

// vmMethods replaces methods of VirtualMachine.
type vmMethods struct{ override }

func (m *vmMethods) power(ctx *simulator.Context, ref reference, state types.VirtualMachinePowerState) reference {
	vm := m.vm(ctx, ref)
	return m.runOnVM(ctx, vm, true, func() (types.AnyType, types.BaseMethodFault) { return nil, vm.setPower(state) })
}

func (m *vmMethods) PowerOnVMTask(ctx *simulator.Context, req *types.PowerOnVM_Task) soap.HasFault {
	return &methods.PowerOnVM_TaskBody{Res: &types.PowerOnVM_TaskResponse{Returnval: m.power(ctx, req.This, poweredOn)}}
}

func (m *vmMethods) PowerOffVMTask(ctx *simulator.Context, req *types.PowerOffVM_Task) soap.HasFault {
	return &methods.PowerOffVM_TaskBody{Res: &types.PowerOffVM_TaskResponse{Returnval: m.power(ctx, req.This, poweredOff)}}
}

func (m *vmMethods) SuspendVMTask(ctx *simulator.Context, req *types.SuspendVM_Task) soap.HasFault {
	return &methods.SuspendVM_TaskBody{Res: &types.SuspendVM_TaskResponse{Returnval: m.power(ctx, req.This, suspended)}}
}

func (m *vmMethods) ShutdownGuest(ctx *simulator.Context, req *types.ShutdownGuest) soap.HasFault {
	m.power(ctx, req.This, poweredOff)
	return &methods.ShutdownGuestBody{Res: &types.ShutdownGuestResponse{}}
}

func (m *vmMethods) ReconfigVMTask(ctx *simulator.Context, req *types.ReconfigVM_Task) soap.HasFault {
	vm := m.vm(ctx, req.This)
	running := vm.Runtime.PowerState == poweredOn
	ref := m.runOnVM(ctx, vm, running, func() (types.AnyType, types.BaseMethodFault) {
		if failure := vm.reconfigure(req.Spec); failure != nil || !running {
			return nil, failure
		}
		return nil, vm.tell(Guests.ChangeDisks)
	})
	return &methods.ReconfigVM_TaskBody{Res: &types.ReconfigVM_TaskResponse{Returnval: ref}}
}

func (m *vmMethods) DestroyTask(ctx *simulator.Context, req *types.Destroy_Task) soap.HasFault {
	vm := m.vm(ctx, req.This)
	ref := m.runOnVM(ctx, vm, true, func() (types.AnyType, types.BaseMethodFault) { return nil, vm.destroy() })
	return &methods.Destroy_TaskBody{Res: &types.Destroy_TaskResponse{Returnval: ref}}
}

// UnregisterVM has no task, so other requests wait for the guests.
func (m *vmMethods) UnregisterVM(ctx *simulator.Context, req *types.UnregisterVM) soap.HasFault {
	vm := m.vm(ctx, req.This)
	described, failure := vm.describe()
	if failure = cmp.Or(failure, vm.unregister()); failure == nil && m.s.options.Guests != nil {
		failure = systemFault(m.s.options.Guests.Destroy(described))
	}
	if failure != nil {
		return &methods.UnregisterVMBody{Fault_: simulator.Fault("", failure)}
	}
	return &methods.UnregisterVMBody{Res: &types.UnregisterVMResponse{}}
}

func (m *vmMethods) AcquireTicket(ctx *simulator.Context, req *types.AcquireTicket) soap.HasFault {
	vm := m.vm(ctx, req.This)
	if vm.Runtime.PowerState != poweredOn {
		return &methods.AcquireTicketBody{Fault_: simulator.Fault("", &types.InvalidPowerState{ExistingState: vm.Runtime.PowerState})}
	}
	ticket := types.VirtualMachineTicket{Ticket: uuid.NewString(), Port: 443}
	if !m.s.options.ESXi {
		ticket.Host = vm.machine().Name
	}
	return &methods.AcquireTicketBody{Res: &types.AcquireTicketResponse{Returnval: ticket}}
}
