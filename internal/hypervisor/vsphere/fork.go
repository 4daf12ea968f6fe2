package vsphere

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// forkKey is the property of an OVA whose guest can freeze, and can make its clones unique.
	forkKey = "pleiad.fork"
	// forkVariable tells that guest what it is: isParent, or a clone with this random seed.
	forkVariable, isParent = "guestinfo.pleiad.fork", "parent"
)

// forks works with the parents and the instant clones of a host.
type forks struct{ *host }

// wanted reports whether the host is set to use Instant Clone, which only vCenter has.
func (f forks) wanted() bool { return f.settings[settingClone.Key] == "instant" && f.vim.IsVC() }

// shape names all that a VM would inherit from a parent. It is empty if the VM cannot be forked.
func (c *creation) shape() string {
	plain := len(c.spec.Disks) == 0 && len(c.spec.Devices) == 0
	if !(forks{c.host}).wanted() || !c.spec.Node || !c.image.mark.Forks || !c.canLink() || !plain {
		return ""
	}
	size := sized(c.spec.Resources)
	return derivedID(c.spec.ImageID, c.datastore.Self.Value, fmt.Sprint(size.NumCPUs, size.MemoryMB, len(c.networks)))
}

// tryFork returns a running VM. It returns nil if the machine's parent has not frozen yet or vSphere
// refuses, and the caller must then clone the image.
func (c *creation) tryFork(ctx context.Context, m mark, machine reference) (*instance, error) {
	parent, err := c.frozenParent(ctx, m, machine)
	if parent != nil {
		err = c.fork(ctx, m, parent)
	}
	switch {
	case isFault(err):
		c.forkFailure.Store(new("a node became a linked clone, because " + model.AsError(c.explain("fork one", err)).Message))
		return nil, nil
	case err != nil || parent == nil:
		return nil, err
	}
	c.forkFailure.Store(nil)
	return c.claimFork(ctx)
}

// fork creates an instant clone of the parent. If an earlier attempt has taken the name, it waits for that attempt.
func (c *creation) fork(ctx context.Context, m mark, parent *instance) error {
	m.Ready = true
	spec := types.VirtualMachineInstantCloneSpec{
		Name: uniqueName(m.Name, m.ID), BiosUuid: m.ID,
		Config:   slices.Concat(m.options(), c.options, []types.BaseOptionValue{option(forkVariable, rand.Text())}),
		Location: types.VirtualMachineRelocateSpec{Pool: &c.pool.ref, Datastore: &c.datastore.Self},
	}
	for i, device := range parent.devices().SelectByType((*types.VirtualEthernetCard)(nil)) {
		backing, err := c.backingOf(ctx, c.networks[i])
		if err != nil {
			return err
		}
		nic := device.(types.BaseVirtualEthernetCard).GetVirtualEthernetCard()
		connect(nic, backing, c.spec.Networks[i].MACAddress)
		nic.Connectable.MigrateConnect = string(types.VirtualDeviceConnectInfoMigrateConnectOpConnect)
		spec.Location.DeviceChange = append(spec.Location.DeviceChange, edit(device))
	}
	for _, port := range parent.devices().SelectByType((*types.VirtualSerialPort)(nil)) {
		port.GetVirtualDevice().Backing = consoleBacking(joinPath(c.datastore, spec.Name+"/"+consoleFile))
		spec.Location.DeviceChange = append(spec.Location.DeviceChange, edit(port))
	}
	err := c.folders.use(ctx, c.folder, m.Folders, func(folder *object.Folder) error {
		spec.Location.Folder = new(folder.Reference())
		return c.run(ctx, c.recorded(func(ctx context.Context) (*object.Task, error) { return parent.api.InstantClone(ctx, spec) }))
	})
	if isTaken(err) {
		return c.settleClones(ctx, parent.state.Self)
	}
	return err
}

// claimFork gives a fork its InstanceUuid, which Instant Clone cannot set. It returns nil if there is no fork.
func (c *creation) claimFork(ctx context.Context) (*instance, error) {
	v, err := forks{c.host}.unclaimed(ctx, c.spec.ID)
	if v == nil {
		return nil, err
	}
	if err := v.reconfigure(ctx, types.VirtualMachineConfigSpec{InstanceUuid: c.spec.ID, Annotation: annotation(c.spec)}); err != nil {
		return nil, err
	}
	return v, v.reload(ctx)
}

// unclaimed finds a fork by its BIOS UUID, or returns nil. An administrator's copy has another one.
func (f forks) unclaimed(ctx context.Context, id string) (*instance, error) {
	found, err := object.NewSearchIndex(f.vim).FindByUuid(ctx, nil, id, true, new(false))
	if err != nil || found == nil {
		return nil, err
	}
	v := &instance{host: f.host, api: object.NewVirtualMachine(f.vim, found.Reference())}
	if err := f.get(ctx, found.Reference(), &v.state, withConfig...); err != nil || v.state.Config == nil {
		return nil, ignore[*types.ManagedObjectNotFound](err)
	}
	text, _ := object.OptionValueList(v.state.Config.ExtraConfig).GetString(markKey)
	if ours := json.Unmarshal([]byte(text), &v.mark) == nil && v.mark.ID == id && v.mark.Host == f.key(); !ours {
		return nil, nil
	}
	return v, nil
}

// frozenParent returns the parent for a VM on a machine, or starts it and returns nil.
func (c *creation) frozenParent(ctx context.Context, child mark, machine reference) (frozen *instance, _ error) {
	m := mark{ID: derivedID(c.firstIdentity, child.Shape, machine.Value), Name: isParent, ParentIn: c.key(), Shape: child.Shape}
	err := c.locked(ctx, m.ID, func() error {
		v, err := c.find(ctx, m.ID, append(slices.Clone(withConfig), "runtime.instantCloneFrozen"))
		switch {
		case ignoreNotFound(err) != nil:
			return err
		case v == nil:
		case !v.isConnected():
			return nil
		case v.power() != hypervisor.Running || !reflect.DeepEqual(v.state.Runtime.Host, &machine):
			// Each start from the same disk would lengthen the chain of disks for later forks.
			if err := v.destroy(ctx); err != nil {
				return err
			}
		case isTrue(v.state.Runtime.InstantCloneFrozen):
			frozen = v
			return nil
		default:
			return nil
		}
		return c.startParent(ctx, m, machine)
	})
	return frozen, err
}

// startParent boots a VM with the creation's hardware, but without its identity and its networks.
func (c *creation) startParent(ctx context.Context, m mark, machine reference) error {
	parent := *c
	parent.spec = hypervisor.VMSpec{ID: m.ID, Resources: c.spec.Resources}
	parent.options = append(commonOptions(), option(forkVariable, isParent))
	m.LinkedTo = c.spec.ImageID
	v, err := parent.cloneTo(ctx, m, machine)
	if err != nil {
		return err
	}
	if err := parent.configure(ctx, v); err != nil {
		return err
	}
	return c.run(ctx, func(ctx context.Context) (*object.Task, error) { // DRS must not choose another machine
		res, err := methods.PowerOnVM_Task(ctx, c.vim, &types.PowerOnVM_Task{This: v.state.Self, Host: &machine})
		if err != nil {
			return nil, err
		}
		return object.NewTask(c.vim, res.Returnval), nil
	})
}

// pruneParents destroys the parents whose shape no VM of the host has.
func (f forks) pruneParents(ctx context.Context) error {
	all, err := listAll(ctx, f.host, basic)
	for _, parent := range all {
		isUsed := func(v *instance) bool { return v.mark.Host == f.key() && v.mark.Shape == parent.mark.Shape }
		if parent.mark.ParentIn == f.key() && parent.isConnected() && !slices.ContainsFunc(all, isUsed) {
			err = cmp.Or(err, f.locked(ctx, parent.mark.ID, func() error { return f.discard(ctx, parent.mark.ID) }))
		}
	}
	return err
}

// sweep removes a fork whose creation was interrupted, and parents that were started for it.
func (f forks) sweep(ctx context.Context, id string) error {
	v, err := f.unclaimed(ctx, id)
	if v != nil {
		err = v.destroy(ctx)
	}
	return cmp.Or(err, f.pruneParents(ctx))
}
