package vspheretest

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

// create adds the checks that the simulator omits to its CreateVM.
func (o *override) create(ctx *simulator.Context, req *types.CreateVM_Task) (realVM, types.BaseMethodFault) {
	folder, ok := ctx.Map.Get(req.This).(*simulator.Folder)
	if !ok {
		return realVM{}, &types.ManagedObjectNotFound{Obj: req.This}
	}
	if other := ctx.Map.FindByName(req.Config.Name, folder.ChildEntity); other != nil {
		return realVM{}, &types.DuplicateName{Name: req.Config.Name, Object: other.Reference()}
	}
	if req.Host != nil && ctx.Map.Get(*req.Host).(*simulator.HostSystem).Runtime.ConnectionState != types.HostSystemConnectionStateConnected {
		return realVM{}, &types.HostNotConnected{}
	}
	if failure := o.checkSpace(req.Config.Files.VmPathName); failure != nil {
		return realVM{}, failure
	}
	result, failure := await(o.s, folder.CreateVMTask(ctx, req))
	if failure != nil {
		return realVM{}, failure
	}
	vm := o.vm(ctx, result.(reference))
	return vm, vm.syncDisks()
}

// CloneVMTask reserves the clone's name while it runs.
func (m *vmMethods) CloneVMTask(ctx *simulator.Context, req *types.CloneVM_Task) soap.HasFault {
	source, name := m.vm(ctx, req.This), req.Folder.Value+"/"+req.Name
	taken := m.s.cloning[name]
	if m.s.current.Hold != nil {
		m.s.cloning[name] = true
	}
	ref := m.runOnVM(ctx, source, false, func() (types.AnyType, types.BaseMethodFault) {
		if taken {
			return nil, &types.DuplicateName{Name: req.Name, Object: req.Folder}
		}
		delete(m.s.cloning, name)
		return m.clone(source, req)
	})
	return &methods.CloneVM_TaskBody{Res: &types.CloneVM_TaskResponse{Returnval: ref}}
}

// clone supports linked clones and keeps the advanced settings, unlike the simulator's.
func (m *vmMethods) clone(source realVM, req *types.CloneVM_Task) (types.AnyType, types.BaseMethodFault) {
	at, changes := req.Spec.Location, cmp.Or(req.Spec.Config, &types.VirtualMachineConfigSpec{})
	linked := at.DiskMoveType == string(types.VirtualMachineRelocateDiskMoveOptionsCreateNewChildDiskBacking)
	if at.Pool == nil || at.Datastore == nil || linked && req.Spec.Snapshot == nil {
		return nil, &types.InvalidArgument{InvalidProperty: "spec"}
	}
	c := source.Config
	config := types.VirtualMachineConfigSpec{
		Name: req.Name, InstanceUuid: changes.InstanceUuid, Version: c.Version, GuestId: c.GuestId, Firmware: c.Firmware,
		NumCPUs: c.Hardware.NumCPU, MemoryMB: int64(c.Hardware.MemoryMB), ExtraConfig: slices.Concat(c.ExtraConfig, changes.ExtraConfig),
		Files: &types.VirtualMachineFileInfo{VmPathName: "[" + m.s.objects.Get(*at.Datastore).(*simulator.Datastore).Name + "]"},
	}
	for _, device := range c.Hardware.Device {
		add := &types.VirtualDeviceConfigSpec{Operation: types.VirtualDeviceConfigSpecOperationAdd}
		switch device := device.(type) {
		case *types.VirtualDisk:
			disk := *device
			if disk.Backing = (&types.VirtualDiskFlatVer2BackingInfo{DiskMode: backing(device).DiskMode}); linked {
				backing(&disk).Parent = backing(device)
			}
			add.Device, add.FileOperation = &disk, types.VirtualDeviceConfigSpecFileOperationCreate
		case types.BaseVirtualSCSIController, types.BaseVirtualEthernetCard, *types.VirtualCdrom, *types.VirtualSerialPort:
			copied := reflect.New(reflect.TypeOf(device).Elem())
			copied.Elem().Set(reflect.ValueOf(device).Elem())
			add.Device = copied.Interface().(types.BaseVirtualDevice)
		default:
			continue // every VM has it
		}
		config.DeviceChange = append(config.DeviceChange, add)
	}
	vm, failure := m.create(source.ctx, &types.CreateVM_Task{This: req.Folder, Config: config, Pool: *at.Pool, Host: at.Host})
	if failure != nil {
		return nil, failure
	}
	for _, profile := range at.Profile {
		m.s.policies[vm.Self] = profile.(*types.VirtualMachineDefinedProfileSpec).ProfileId
	}
	if len(changes.DeviceChange) > 0 {
		failure = vm.reconfigure(types.VirtualMachineConfigSpec{DeviceChange: changes.DeviceChange})
	}
	return vm.Self, failure
}

// folderMethods replaces methods of Folder.
type folderMethods struct{ override }

func (m *folderMethods) CreateVMTask(ctx *simulator.Context, req *types.CreateVM_Task) soap.HasFault {
	ref := m.run(ctx, req.This, func() (types.AnyType, types.BaseMethodFault) {
		vm, failure := m.create(ctx, req)
		if failure != nil {
			return nil, failure
		}
		return vm.Self, nil
	})
	return &methods.CreateVM_TaskBody{Res: &types.CreateVM_TaskResponse{Returnval: ref}}
}

// UnregisterAndDestroyTask is stricter than vSphere, which would unregister the folder's VMs.
func (m *folderMethods) UnregisterAndDestroyTask(ctx *simulator.Context, req *types.UnregisterAndDestroy_Task) soap.HasFault {
	ref := m.run(ctx, req.This, func() (types.AnyType, types.BaseMethodFault) {
		folder := ctx.Map.Get(req.This).(*simulator.Folder)
		if len(folder.ChildEntity) > 0 {
			return nil, &types.ResourceInUse{Name: folder.Name}
		}
		return await(m.s, folder.DestroyTask(ctx, &types.Destroy_Task{This: req.This}))
	})
	return &methods.UnregisterAndDestroy_TaskBody{Res: &types.UnregisterAndDestroy_TaskResponse{Returnval: ref}}
}
