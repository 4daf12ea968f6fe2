package drift

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// inspectionTimeout is for all hosts together, because a user waits.
	inspectionTimeout = 15 * time.Second
	hostsAtOnce       = 16
)

// Inspector asks hosts about their VMs.
type Inspector struct {
	tasks.Base
	Sessions *hosts.Sessions
}

// Inspect returns how VMs differ on their hosts, and the names of the hosts that have not answered. It skips the VMs
// that Pleiad is changing.
func (in Inspector) Inspect(ctx context.Context, all []*model.VM) (found []model.HostDifference, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	byHost := map[string][]*model.VM{}
	for _, vm := range all {
		if isSettled(vm) {
			byHost[vm.HostID] = append(byHost[vm.HostID], vm)
		}
	}
	ids := slices.Sorted(maps.Keys(byHost))
	results, errs := make([][]model.HostDifference, len(ids)), make([]error, len(ids))
	var group errgroup.Group
	group.SetLimit(hostsAtOnce)
	for i, id := range ids {
		group.Go(func() error {
			results[i], errs[i] = in.inspectHost(ctx, id, byHost[id])
			return nil
		})
	}
	_ = group.Wait() // each host has its own error
	for i, err := range errs {
		if err != nil {
			in.Log.Info("cannot compare the VMs of a host", "host", ids[i], "error", err)
			silent = append(silent, byHost[ids[i]][0].Host)
		}
	}
	return slices.Concat(results...), silent
}

var powerStates = map[hypervisor.PowerState]model.VMState{
	hypervisor.Running: model.VMStarted, hypervisor.Stopped: model.VMStopped, hypervisor.Suspended: model.VMSuspended,
}

func isSettled(vm *model.VM) bool {
	exists := vm.State == model.VMStarted || vm.State == model.VMStopped || vm.State == model.VMSuspended
	return exists && vm.TaskID == "" && !vm.Deleting && !vm.PowerOff && model.ConditionOf(vm.Conditions, vms.ConditionResized).Status != "False"
}

// inventory is what a host has, by id.
type inventory struct {
	vms   map[string]hypervisor.VM
	disks map[string]hypervisor.Disk
}

func (in Inspector) inspectHost(ctx context.Context, id string, all []*model.VM) (found []model.HostDifference, _ error) {
	host := inventory{map[string]hypervisor.VM{}, map[string]hypervisor.Disk{}}
	withDisks := slices.ContainsFunc(all, func(vm *model.VM) bool { return len(in.disksOf(vm)) > 0 })
	err := in.Sessions.Do(ctx, id, func(d hypervisor.Driver) error { return host.read(ctx, d, withDisks) })
	if err != nil {
		return nil, err
	}
	for _, vm := range all {
		// The cache replaces an object that changes, so the same pointer means that the record held all the time.
		if now, err := store.VMs.Get(in.Store, vm.ID); err == nil && now == vm {
			found = append(found, host.compare(vm, in.disksOf(vm))...)
		}
	}
	return found, nil
}

// disksOf returns the persistent disks that a VM should have.
func (in Inspector) disksOf(vm *model.VM) (disks []*model.Disk) {
	for _, attached := range vm.AttachedDisks {
		if attached.State != model.DiskAttached {
			continue
		}
		if disk, err := store.Disks.Get(in.Store, attached.ID); err == nil {
			disks = append(disks, disk)
		}
	}
	return disks
}

func (h inventory) read(ctx context.Context, d hypervisor.Driver, withDisks bool) error {
	listed, err := d.VMs(ctx)
	for _, vm := range listed {
		h.vms[vm.ID] = vm
	}
	if err != nil || !withDisks {
		return err
	}
	disks, err := d.Disks(ctx)
	for _, disk := range disks {
		h.disks[disk.ID] = disk
	}
	return err
}

func (h inventory) compare(vm *model.VM, disks []*model.Disk) (found []model.HostDifference) {
	add := func(property, recorded, actual string) {
		found = append(found, model.HostDifference{VM: vm.Name, VMID: vm.ID, Host: vm.Host, Property: property, Recorded: recorded, Found: actual})
	}
	actual, exists := h.vms[vm.Instance()]
	if !exists {
		add("state", string(vm.State), "missing")
		return found
	}
	if state := powerStates[actual.Power]; state != vm.State {
		add("state", string(vm.State), cmp.Or(string(state), "paused or inaccessible"))
	}
	if actual.Power == hypervisor.Other { // the host may not know the rest
		return found
	}
	if !actual.HasCPUs(vm.Reserved) {
		add("CPU count", amount(vm.Reserved.MilliCPU, 1000, ""), amount(actual.CPUs, 1, ""))
	}
	if !actual.HasMemory(vm.Reserved) {
		add("memory", amount(vm.Reserved.Memory, 1<<20, " MB"), amount(actual.Memory, 1<<20, " MB"))
	}
	for _, disk := range disks {
		if !slices.Contains(h.disks[disk.Volume].VMs, vm.Instance()) {
			add("disk "+disk.Name, "attached", "detached")
		}
	}
	return found
}

func amount(n int64, per float64, unit string) string {
	if n == 0 {
		return "no fixed amount"
	}
	return fmt.Sprintf("%.8g%s", float64(n)/per, unit)
}
