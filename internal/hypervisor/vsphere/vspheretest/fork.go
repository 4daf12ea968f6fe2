package vspheretest

import (
	"cmp"
	"path"
	"slices"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

// FreezeParents does what the guests of running parents do at the end of their boot. It returns their number.
func (s *Server) FreezeParents() (count int) {
	s.Edit(func(objects *simulator.Registry) {
		for _, vm := range All[*simulator.VirtualMachine](objects) {
			role, _ := object.OptionValueList(vm.Config.ExtraConfig).GetString("guestinfo.pleiad.fork")
			if role == "parent" && vm.Runtime.PowerState == poweredOn {
				vm.Runtime.InstantCloneFrozen = new(true)
				count++
			}
		}
	})
	return count
}

// InstantCloneTask follows the API reference. The simulator has no such method. Guests see a power-on.
func (m *vmMethods) InstantCloneTask(ctx *simulator.Context, req *types.InstantClone_Task) soap.HasFault {
	source := m.vm(ctx, req.This)
	ref := m.runOnVM(ctx, source, true, func() (types.AnyType, types.BaseMethodFault) {
		if failure := source.checkFork(req.Spec.Location); failure != nil {
			return nil, failure
		}
		return m.fork(source, req.Spec)
	})
	return &methods.InstantClone_TaskBody{Res: &types.InstantClone_TaskResponse{Returnval: ref}}
}

func (vm realVM) checkFork(at types.VirtualMachineRelocateSpec) types.BaseMethodFault {
	switch {
	case slices.Contains(vm.s.revoked, "VirtualMachine.Provisioning.Clone"):
		return &types.NoPermission{Object: &vm.Self, PrivilegeId: "VirtualMachine.Provisioning.Clone"}
	case vm.Runtime.PowerState != poweredOn:
		return &types.InvalidPowerState{ExistingState: vm.Runtime.PowerState}
	case at.Host != nil || at.DiskMoveType != "" || len(at.Disk)+len(at.Profile) > 0:
		return &types.InvalidArgument{InvalidProperty: "spec.location"}
	}
	ports := len(object.VirtualDeviceList(vm.Config.Hardware.Device).SelectByType((*types.VirtualSerialPort)(nil)))
	for _, c := range at.DeviceChange {
		change := c.GetVirtualDeviceConfigSpec()
		_, isCard := change.Device.(types.BaseVirtualEthernetCard)
		file, isPort := change.Device.GetVirtualDevice().Backing.(*types.VirtualSerialPortFileBackingInfo)
		if change.Operation != types.VirtualDeviceConfigSpecOperationEdit || !isCard && !isPort {
			return &types.InvalidArgument{InvalidProperty: "spec.location.deviceChange"}
		}
		if isPort && path.Dir(file.FileName) != path.Dir(vm.Config.Files.VmPathName) {
			ports--
		}
	}
	if ports > 0 { // two VMs cannot write to one file
		return &types.DisallowedMigrationDeviceAttached{}
	}
	return nil
}

// fork starts a linked copy on the source's machine. It has an InstanceUuid of vCenter's choice.
func (m *vmMethods) fork(source realVM, spec types.VirtualMachineInstantCloneSpec) (types.AnyType, types.BaseMethodFault) {
	at := spec.Location
	result, failure := m.clone(source, &types.CloneVM_Task{Folder: *cmp.Or(at.Folder, source.Parent), Name: spec.Name, Spec: types.VirtualMachineCloneSpec{
		Location: types.VirtualMachineRelocateSpec{
			Pool: cmp.Or(at.Pool, source.ResourcePool), Datastore: cmp.Or(at.Datastore, &source.Datastore[0]), Host: source.Runtime.Host,
			DiskMoveType: string(types.VirtualMachineRelocateDiskMoveOptionsCreateNewChildDiskBacking),
		},
		Snapshot: &reference{},
		Config:   &types.VirtualMachineConfigSpec{DeviceChange: at.DeviceChange},
	}})
	if failure != nil {
		return nil, failure
	}
	vm := m.vm(source.ctx, result.(reference))
	if failure := vm.reconfigure(types.VirtualMachineConfigSpec{Uuid: spec.BiosUuid, ExtraConfig: spec.Config}); failure != nil {
		return nil, failure
	}
	return vm.Self, vm.setPower(poweredOn)
}

// isShared reports whether a disk is the parent of another VM's disk, which vCenter then keeps.
func (s *Server) isShared(file string) bool {
	for _, vm := range All[*simulator.VirtualMachine](s.objects) {
		for _, disk := range (realVM{VirtualMachine: vm}).disks() {
			for b := backing(disk); b != nil; b = b.Parent {
				if b.FileName == file {
					return true
				}
			}
		}
	}
	return false
}
