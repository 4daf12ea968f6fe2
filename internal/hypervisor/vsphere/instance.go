package vsphere

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	markKey      = "pleiad.vm"
	markProperty = `config.extraConfig["` + markKey + `"]`
)

// mark is the driver's state in a VM's advanced settings. It changes atomically with the
// VM's devices.
type mark struct {
	// ID differs from the InstanceUuid in a copy that an administrator made, which is not ours.
	ID string `json:"id"`
	// Host is the key of the host. Images, parents and helpers have none, which hides them from lists.
	Host  string `json:"host,omitempty"`
	Name  string `json:"name,omitempty"`
	Owner string `json:"owner,omitempty"`
	// Ready is set by the last step of the creation.
	Ready bool `json:"ready,omitempty"`
	// LinkedTo is the image whose disk is the parent of the root disk.
	LinkedTo string       `json:"linkedTo,omitempty"`
	Apart    string       `json:"apart,omitempty"`
	Folders  []string     `json:"folders,omitempty"`
	Disks    []attachment `json:"disks,omitempty"`
	// Forks is set in an image whose VMs can be parents of instant clones.
	Forks bool `json:"forks,omitempty"`
	// ParentIn is the key of a parent's host. Shape is equal in a parent and the VMs that could be its forks.
	ParentIn string `json:"parentIn,omitempty"`
	Shape    string `json:"shape,omitempty"`
}

func (m mark) options() []types.BaseOptionValue {
	data, err := json.Marshal(m)
	if err != nil { // cannot happen for strings and booleans
		panic(err)
	}
	return []types.BaseOptionValue{option(markKey, string(data))}
}

func option(key, value string) types.BaseOptionValue {
	return &types.OptionValue{Key: key, Value: value}
}

// instance is a VM that the driver created, as it was last read.
type instance struct {
	host  *host
	api   *object.VirtualMachine
	state mo.VirtualMachine
	mark  mark
}

// Sets of properties. Devices and the whole extraConfig are too large to read every time.
var (
	basic      = []string{"name", "resourcePool", "summary.config.instanceUuid", "runtime.connectionState", "runtime.powerState", "runtime.host", markProperty}
	withGuest  = slices.Concat(basic, []string{"runtime.bootTime", "guest.net", "summary.config.numCpu", "summary.config.memorySizeMB"})
	withFiles  = slices.Concat(basic, []string{"config.files.vmPathName"})
	withConfig = slices.Concat(withFiles, []string{"config.hardware.device", "config.changeVersion", "config.firmware", "config.version", "config.template", "snapshot"})
)

// recognize returns nil for a VM that is not ours.
func (h *host) recognize(state mo.VirtualMachine) *instance {
	v := &instance{host: h, api: object.NewVirtualMachine(h.vim, state.Self), state: state}
	v.state.Config = cmp.Or(state.Config, &types.VirtualMachineConfigInfo{})
	id := state.Summary.Config.InstanceUuid
	text, _ := object.OptionValueList(v.state.Config.ExtraConfig).GetString(markKey)
	if json.Unmarshal([]byte(text), &v.mark) == nil && v.mark.ID == id {
		return v
	}
	// The configuration of a disconnected VM can be unavailable. It may still be running, so
	// it must not look deleted.
	if name, ok := strings.CutSuffix(state.Name, uniqueName("", id)); ok && !v.isConnected() {
		v.mark = mark{ID: id, Name: name}
		if state.ResourcePool != nil && *state.ResourcePool == h.pool.ref {
			v.mark.Host = h.key()
		}
		return v
	}
	return nil
}

// find returns our VM, image or helper with an InstanceUuid, or ErrNotFound.
func (h *host) find(ctx context.Context, id string, properties []string) (*instance, error) {
	found, err := object.NewSearchIndex(h.vim).FindByUuid(ctx, nil, id, true, new(true))
	if err != nil || found == nil {
		return nil, cmp.Or(err, hypervisor.ErrNotFound)
	}
	return h.load(ctx, found.Reference(), properties)
}

// findVM is like find, but only for the VMs of this host.
func (h *host) findVM(ctx context.Context, id string, properties []string) (*instance, error) {
	v, err := h.find(ctx, id, properties)
	if err == nil && v.mark.Host != h.key() {
		return nil, hypervisor.ErrNotFound
	}
	return v, err
}

func (h *host) load(ctx context.Context, ref reference, properties []string) (*instance, error) {
	var state mo.VirtualMachine
	if err := h.get(ctx, ref, &state, properties...); err != nil {
		return nil, cmp.Or(ignore[*types.ManagedObjectNotFound](err), hypervisor.ErrNotFound)
	}
	if v := h.recognize(state); v != nil {
		return v, nil
	}
	return nil, hypervisor.ErrNotFound
}

// build runs a task that creates a VM, and returns that VM.
func (h *host) build(ctx context.Context, m mark, start starter) (*instance, error) {
	result, err := h.result(ctx, start)
	if err != nil {
		return nil, err
	}
	ref, ok := result.(reference)
	if !ok {
		return nil, errors.New("the task returned no VM")
	}
	return h.claim(ctx, ref, m)
}

// claim returns a VM that we just created. If vSphere dropped its mark or its UUID, which it
// does not promise to keep in a clone or an import, claim sets them again.
func (h *host) claim(ctx context.Context, ref reference, m mark) (*instance, error) {
	v, err := h.load(ctx, ref, withConfig)
	if !errors.Is(err, hypervisor.ErrNotFound) {
		return v, err
	}
	v = &instance{host: h, api: object.NewVirtualMachine(h.vim, ref)}
	if err := v.reconfigure(ctx, types.VirtualMachineConfigSpec{InstanceUuid: m.ID, ExtraConfig: m.options()}); err != nil {
		return nil, err
	}
	return h.load(ctx, ref, withConfig)
}

// list returns the VMs of this host, also those that were moved to another pool of its cluster.
func (h *host) list(ctx context.Context, properties []string) ([]*instance, error) {
	all, err := listAll(ctx, h, properties)
	return slices.DeleteFunc(all, func(v *instance) bool { return v.mark.Host != h.key() }), err
}

// listAll is like list, with parents and the VMs of other hosts in the same cluster.
func listAll(ctx context.Context, h *host, properties []string) ([]*instance, error) {
	var states []mo.VirtualMachine
	err := h.collect(ctx, []reference{h.rootPool.ref}, follow("ResourcePool.resourcePool", "ResourcePool.vm"), "VirtualMachine", &states, properties...)
	var all []*instance
	for _, state := range states {
		if v := h.recognize(state); v != nil {
			all = append(all, v)
		}
	}
	return all, err
}

// discard destroys an image or a helper, if it exists.
func (h *host) discard(ctx context.Context, id string) error {
	v, err := h.find(ctx, id, withConfig)
	if err != nil {
		return ignoreNotFound(err)
	}
	return v.destroy(ctx)
}

func ignoreNotFound(err error) error {
	if errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	return err
}

func (v *instance) reload(ctx context.Context) error {
	fresh, err := v.host.load(ctx, v.state.Self, withConfig)
	if err == nil {
		*v = *fresh
	}
	return err
}

func (v *instance) isConnected() bool {
	return v.state.Runtime.ConnectionState == types.VirtualMachineConnectionStateConnected
}

func (v *instance) checkConnected() error {
	if v.isConnected() {
		return nil
	}
	return v.host.Errorf(model.CodeHypervisorError, "cannot reach VM %s, which vSphere reports as %s", v.state.Name, v.state.Runtime.ConnectionState).
		WithAction(actionReconnect)
}

var powerStates = map[types.VirtualMachinePowerState]hypervisor.PowerState{
	types.VirtualMachinePowerStatePoweredOn:  hypervisor.Running,
	types.VirtualMachinePowerStatePoweredOff: hypervisor.Stopped,
	types.VirtualMachinePowerStateSuspended:  hypervisor.Suspended,
}

func (v *instance) power() hypervisor.PowerState { return powerStates[v.state.Runtime.PowerState] }

func (v *instance) describe() hypervisor.VM {
	vm := hypervisor.VM{ID: v.mark.ID, Name: v.mark.Name, Owner: v.mark.Owner, Power: v.power()}
	vm.CPUs, vm.Memory = int64(v.state.Summary.Config.NumCpu), int64(v.state.Summary.Config.MemorySizeMB)<<20
	if !v.isConnected() || !v.mark.Ready {
		vm.Power = hypervisor.Other
	}
	if booted := v.state.Runtime.BootTime; booted != nil {
		vm.Booted = *booted
	}
	if vm.Power != hypervisor.Running || v.state.Guest == nil {
		return vm
	}
	for _, nic := range v.state.Guest.Net {
		for _, text := range nic.IpAddress {
			// Interfaces without a device are the guest's own bridges and tunnels.
			if a, err := netip.ParseAddr(text); err == nil && a.IsGlobalUnicast() && nic.DeviceConfigId >= 0 {
				vm.Addresses = append(vm.Addresses, text)
			}
		}
	}
	return vm
}

func (v *instance) devices() object.VirtualDeviceList { return v.state.Config.Hardware.Device }

// dir returns the datastore path of the VM's directory.
func (v *instance) dir() string { return path.Dir(v.state.Config.Files.VmPathName) }

func (v *instance) file(name string) string { return v.dir() + "/" + name }

func (v *instance) reconfigure(ctx context.Context, spec types.VirtualMachineConfigSpec) error {
	return v.host.run(ctx, func(ctx context.Context) (*object.Task, error) { return v.api.Reconfigure(ctx, spec) })
}

// setPower runs a power operation, unless the VM is in that state or gets there in another way.
func (v *instance) setPower(ctx context.Context, want hypervisor.PowerState, operation starter) error {
	if v.power() == want {
		return nil
	}
	err := v.host.run(ctx, operation)
	if isFault(err) && v.reload(ctx) == nil && v.power() == want {
		return nil
	}
	return err
}

// destroy deletes the VM with its own disks.
func (v *instance) destroy(ctx context.Context) error {
	if v.state.Runtime.ConnectionState == types.VirtualMachineConnectionStateOrphaned {
		return v.api.Unregister(ctx) // it was deleted on its machine, and only vCenter's record remains
	}
	if err := v.checkConnected(); err != nil {
		return err
	}
	if err := v.setPower(ctx, hypervisor.Stopped, v.api.PowerOff); err != nil {
		return err
	}
	if err := v.releaseDisks(ctx); err != nil {
		return err
	}
	files := files{v.host}
	if v.mark.Host != "" && !v.host.vim.IsVC() {
		// ESXi does not track shared disks, so Destroy could delete the parent of the root disk.
		if err := v.api.Unregister(ctx); err != nil {
			return err
		}
		return files.remove(ctx, v.dir())
	}
	// Destroy would leave these files and therefore the directory.
	if v.mark.Ready {
		if err := files.removeExisting(ctx, v.dir(), consoleFile, discFile); err != nil {
			return err
		}
	}
	return ignore[*types.ManagedObjectNotFound](v.host.run(ctx, v.api.Destroy))
}
