package vsphere

import (
	"cmp"
	"context"
	"errors"
	"path"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// CreateVM implements hypervisor.Driver.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (vm hypervisor.VM, err error) {
	err = d.change(ctx, "create VM", spec.ID, copyTimeout, func(ctx context.Context) error {
		if len(spec.Devices) > 0 { // each VM must see which devices the previous one has taken
			unlock, err := d.locks.Lock(ctx, "devices")
			if err != nil {
				return err
			}
			defer unlock()
		}
		c := &creation{host: d.host, spec: spec}
		v, err := c.ensure(ctx)
		for retries := 2; retries > 0 && is[*types.ConcurrentAccess](err); retries-- {
			v, err = c.ensure(ctx)
		}
		if err != nil {
			return err
		}
		vm = v.describe()
		d.folders.tags.attach(ctx, v.state.Self, v.mark.Folders)
		if spec.Apart == "" {
			return nil
		}
		return d.syncRules(ctx)
	})
	return vm, err
}

// creation is one call of CreateVM.
type creation struct {
	*host
	spec hypervisor.VMSpec

	resources *resources
	// candidates has only the machines with the VM's devices.
	candidates *resources
	image      *instance
	datastore  mo.Datastore
	networks   entities
	options    []types.BaseOptionValue
}

// ensure continues where an earlier attempt stopped.
func (c *creation) ensure(ctx context.Context) (*instance, error) {
	if c.spec.Task != "" {
		if err := c.settle(ctx, reference{Type: "Task", Value: c.spec.Task}); err != nil {
			return nil, err
		}
	}
	v, err := c.existing(ctx)
	if err != nil || v != nil && v.mark.Ready {
		return v, err
	}
	if err := c.prepare(ctx); err != nil {
		return nil, err
	}
	if v == nil {
		v, err = c.create(ctx)
	}
	if err == nil && !v.mark.Ready {
		err = c.configure(ctx, v)
	}
	if isFault(err) && !is[*types.ConcurrentAccess](err) {
		if v != nil {
			cleanUp(ctx, v.destroy)
		}
		cleanUp(ctx, func(ctx context.Context) error { return c.folders.prune(ctx, c.folder, folderNames(c.spec)) })
	}
	return v, err
}

// existing returns nil if the VM does not exist.
func (c *creation) existing(ctx context.Context) (*instance, error) {
	v, err := c.find(ctx, c.spec.ID, withConfig)
	if errors.Is(err, hypervisor.ErrNotFound) && (forks{c.host}).wanted() {
		return c.claimFork(ctx)
	}
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	if err := v.checkConnected(); err != nil {
		return nil, err
	}
	if v.mark.Owner != c.spec.Owner || v.mark.Host != c.key() {
		return nil, errors.New("a VM with that ID belongs to another installation or host")
	}
	return v, nil
}

// resolve resolves the names in the spec, and changes nothing.
func (c *creation) resolve(ctx context.Context) (err error) {
	if c.options, err = guestOptions(c.spec); err != nil {
		return err
	}
	if c.resources, err = c.recent(ctx); err != nil {
		return err
	}
	if c.datastore, err = c.resources.datastore(c.spec.Datastore); err != nil {
		return err
	}
	c.networks = nil
	for _, n := range c.spec.Networks {
		network, problem := c.resources.networks.one("network", n.Network)
		if problem != nil {
			return problem
		}
		c.networks = append(c.networks, network)
	}
	return nil
}

// prepare is like resolve, and also finds the image.
func (c *creation) prepare(ctx context.Context) (err error) {
	if err := c.resolve(ctx); err != nil {
		return err
	}
	if c.image, _, err = (images{c.host}).lookUp(ctx, c.spec.ImageID); err == nil && c.image == nil {
		return c.Errorf(model.CodeHypervisorError, "does not have image %s: its template was deleted, or is on a disconnected machine", c.spec.ImageID).
			WithAction("try again, which imports the image again")
	}
	return err
}

func (c *creation) imageDisk() *types.VirtualDisk { return disksOf(c.image.devices())[0] }

func (c *creation) grows() bool { return kibibytes(c.spec.Resources.Disk) > c.imageDisk().CapacityInKB }

// canLink reports whether the root disk can be a child of the image's disk.
func (c *creation) canLink() bool {
	if c.grows() || c.settings[settingClone.Key] == "full" {
		return false
	}
	parent, err := c.resources.datastore(splitPath(c.image.dir()).Datastore)
	if !c.vim.IsVC() || parent.Self == c.datastore.Self {
		return true
	}
	// vSAN and vVols keep a chain of disks within one datastore.
	return err == nil && hasPlainFiles(parent) && hasPlainFiles(c.datastore) &&
		len(having(c.resources.machines, parent.Self)) == len(c.resources.machines)
}

// recorded stores the reference of a long task, so that a restarted server waits for it.
func (c *creation) recorded(start starter) starter {
	return func(ctx context.Context) (*object.Task, error) {
		started, err := start(ctx)
		if err == nil && c.spec.RecordTask != nil {
			// Without the record, the VM's unique name still prevents a second one.
			_ = c.spec.RecordTask(ctx, started.Reference().Value)
		}
		return started, err
	}
}

func (c *creation) create(ctx context.Context) (*instance, error) {
	m := mark{ID: c.spec.ID, Host: c.key(), Name: c.spec.Name, Owner: c.spec.Owner}
	if c.canLink() {
		m.LinkedTo = c.spec.ImageID
	}
	var err error
	if c.candidates, err = c.equipped(ctx); err != nil {
		return nil, err
	}
	create := c.createEmpty
	if c.vim.IsVC() {
		create, m.Apart, m.Folders, m.Shape = c.clone, c.spec.Apart, folderNames(c.spec), c.shape()
	}
	v, failed := create(ctx, m)
	if !isTaken(failed) {
		return v, failed
	}
	if err := c.settleClones(ctx, c.image.state.Self); err != nil {
		return nil, err
	}
	if v, err := c.existing(ctx); v != nil || err != nil {
		return v, err
	}
	return nil, failed
}

// settleClones waits for the tasks of a template. A clone's name may be taken by an earlier
// attempt that still runs.
func (h *host) settleClones(ctx context.Context, template reference) error {
	var source mo.VirtualMachine
	if err := h.get(ctx, template, &source, "recentTask"); err != nil {
		return err
	}
	return h.settle(ctx, source.RecentTask...)
}

func (c *creation) clone(ctx context.Context, m mark) (v *instance, err error) {
	var peers map[reference]int
	if m.Apart != "" && (m.Shape != "" || !c.resources.placesVMs()) { // a fork starts on its parent's machine
		// Each VM of the group must see where the previous one is.
		unlock, err := c.locks.Lock(ctx, "apart "+m.Apart)
		if err != nil {
			return nil, err
		}
		defer unlock()
		if peers, err = c.countPeers(ctx); err != nil {
			return nil, err
		}
	}
	machine, err := c.chooseMachine(c.candidates, peers, c.needs()...)
	if err != nil {
		return nil, err
	}
	if m.Shape != "" {
		if v, err := c.tryFork(ctx, m, machine); v != nil || err != nil {
			return v, err
		}
	}
	return c.cloneTo(ctx, m, machine)
}

// needs returns what the VM's machine must have.
func (c *creation) needs() []reference {
	needs := []reference{c.datastore.Self}
	for _, n := range c.networks {
		needs = append(needs, n.ref)
	}
	return needs
}

func (c *creation) cloneTo(ctx context.Context, m mark, machine reference) (v *instance, err error) {
	spec := c.fullClone(m, c.image.devices(), machine, c.datastore)
	if m.LinkedTo != "" {
		spec.Snapshot, spec.Location.Disk = c.image.state.Snapshot.CurrentSnapshot, nil
		spec.Location.DiskMoveType = string(types.VirtualMachineRelocateDiskMoveOptionsCreateNewChildDiskBacking)
	}
	err = c.folders.use(ctx, c.folder, m.Folders, func(folder *object.Folder) error {
		v, err = c.build(ctx, m, c.recorded(func(ctx context.Context) (*object.Task, error) {
			return c.image.api.Clone(ctx, folder, uniqueName(m.Name, m.ID), spec)
		}))
		return err
	})
	return v, err
}

// fullClone describes a clone that shares no disk with its source.
func (h *host) fullClone(m mark, source object.VirtualDeviceList, machine reference, ds mo.Datastore) types.VirtualMachineCloneSpec {
	location := types.VirtualMachineRelocateSpec{
		Pool: &h.pool.ref, Host: &machine, Datastore: &ds.Self, Profile: h.profile(),
		DiskMoveType: string(types.VirtualMachineRelocateDiskMoveOptionsMoveAllDiskBackingsAndDisallowSharing),
	}
	for _, disk := range disksOf(source) {
		location.Disk = append(location.Disk, types.VirtualMachineRelocateSpecDiskLocator{
			DiskId: disk.Key, Datastore: ds.Self, DiskMoveType: location.DiskMoveType, Profile: location.Profile,
		})
	}
	return types.VirtualMachineCloneSpec{Location: location, Config: &types.VirtualMachineConfigSpec{InstanceUuid: m.ID, ExtraConfig: m.options()}}
}

// countPeers counts the VMs of the same group, by machine.
func (c *creation) countPeers(ctx context.Context) (map[reference]int, error) {
	all, err := c.list(ctx, basic)
	peers := map[reference]int{}
	for _, v := range all {
		if v.mark.Apart == c.spec.Apart && v.state.Runtime.Host != nil {
			peers[*v.state.Runtime.Host]++
		}
	}
	return peers, err
}

// createEmpty creates a VM on ESXi. Its directory follows from its ID, so that it cannot be
// created twice.
func (c *creation) createEmpty(ctx context.Context, m mark) (*instance, error) {
	config, err := c.emptyVM(m, c.datastore, 0)
	if err != nil {
		return nil, err
	}
	config.Firmware = c.image.state.Config.Firmware
	config.Files.VmPathName = files{c.host}.ownDir(c.datastore, m.ID) + "/vm.vmx"
	return c.build(ctx, m, c.recorded(func(ctx context.Context) (*object.Task, error) {
		return object.NewFolder(c.vim, c.folder.ref).CreateVM(ctx, config, object.NewResourcePool(c.vim, c.pool.ref), nil)
	}))
}

// configure gives a new VM its size, devices and user data, all in one change.
func (c *creation) configure(ctx context.Context, v *instance) error {
	if err := c.allowDevices(ctx, v); err != nil {
		return err
	}
	hw := &hardware{devices: v.devices(), profile: c.profile()}
	if disks := disksOf(hw.devices); len(disks) == 0 {
		if err := c.addRootDisk(ctx, v, hw); err != nil {
			return err
		}
	} else if c.grows() {
		hw.changes = append(hw.changes, growth(disks[0], c.spec.Resources.Disk))
	}
	for _, disk := range c.spec.Disks {
		if err := hw.addDisk(thinDisk(v.file(safeName(disk.ID)+".vmdk")), max(disk.Size, 1)); err != nil {
			return err
		}
	}
	return c.complete(ctx, v, hw)
}

// complete adds everything but disks to the changes in hw, and applies them.
func (c *creation) complete(ctx context.Context, v *instance, hw *hardware) error {
	for i, n := range c.networks {
		switch backing, err := c.backingOf(ctx, n); {
		case err != nil:
			return err
		case v.mark.ParentIn != "":
			hw.addUnpluggedNIC(backing)
		default:
			hw.addNIC(backing, c.spec.Networks[i].MACAddress)
		}
	}
	hw.addConsole(v.file(consoleFile))
	if err := hw.addDrive(); err != nil {
		return err
	}
	v.mark.Ready = true
	config := sized(c.spec.Resources)
	config.Annotation, config.ExtraConfig = annotation(c.spec), append(v.mark.options(), c.options...)
	c.passThrough(v, hw, &config)
	config.DeviceChange = hw.changes
	// An earlier attempt may still be adding the same devices.
	config.ChangeVersion = v.state.Config.ChangeVersion
	return v.reconfigure(ctx, config)
}

func (c *creation) backingOf(ctx context.Context, network entity) (types.BaseVirtualDeviceBackingInfo, error) {
	return object.NewReference(c.vim, network.ref).(object.NetworkReference).EthernetCardBackingInfo(ctx)
}

// addRootDisk gives a VM on ESXi a child or a copy of the image's disk.
func (c *creation) addRootDisk(ctx context.Context, v *instance, hw *hardware) error {
	root, files := thinDisk(v.file("root.vmdk")), files{c.host}
	if v.mark.LinkedTo != "" {
		parent, err := c.ensureParent(ctx)
		if err != nil {
			return err
		}
		root.Parent = thinDisk(parent)
		return hw.addDisk(root, c.imageDisk().CapacityInKB<<10)
	}
	err := files.copyDisk(ctx, fileOf(c.imageDisk()), root.FileName)
	if err == nil && c.grows() {
		err = files.extendDisk(ctx, root.FileName, c.spec.Resources.Disk)
	}
	return cmp.Or(err, hw.addDisk(root, 0))
}

// ensureParent copies the image's disk to the VM's datastore once. The copy belongs to no VM,
// so starting or deleting the image's VM cannot harm its children.
func (c *creation) ensureParent(ctx context.Context) (string, error) {
	files := files{c.host}
	dir := files.ownDir(c.datastore, c.spec.ImageID)
	parent, partial := dir+"/parent.vmdk", dir+"/partial.vmdk"
	return parent, c.locked(ctx, dir, func() error {
		if found, err := files.search(ctx, dir, path.Base(parent)); err != nil || len(found) > 0 {
			return err
		}
		if err := files.makeDir(ctx, dir); err != nil {
			return err
		}
		if err := files.copyDisk(ctx, fileOf(c.imageDisk()), partial); err != nil {
			return err
		}
		return ignore[*types.FileAlreadyExists](files.moveDisk(ctx, partial, parent))
	})
}
