package lxd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// CreateVM implements hypervisor.Driver. It replaces an incomplete instance, which
// remains if the host stopped while it created one.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	if err := checkID(spec.ID); err != nil {
		return hypervisor.VM{}, err
	}
	var vm hypervisor.VM
	err := d.call(ctx, "create VM "+spec.Name, createTimeout, func(ctx context.Context) error {
		unlock, err := d.creations.Lock(ctx, spec.ID)
		if err != nil {
			return err
		}
		defer unlock()
		const tries = 5
		for range tries {
			inst, err := ours(ctx, d.api, spec.ID)
			if errors.Is(err, hypervisor.ErrNotFound) {
				if inst, err = create(ctx, d.api, d.settings, spec); inst == nil && err == nil {
					continue // another request created it
				}
			}
			if err != nil {
				return err
			}
			if owner := inst.Config[keyOwner]; owner != spec.Owner {
				return model.Errorf(model.CodeHypervisorError, "VM %s already exists on host %s and belongs to installation %q", spec.ID, d.host.Name, owner)
			}
			if inst.Config[keyMade] != "" || inst.StatusCode != lxdapi.Stopped {
				vm = view(*inst)
				return nil
			}
			if busy, err := waitBusy(ctx, d.api, inst.Name); err != nil {
				return err
			} else if !busy {
				if err := remove(ctx, d.api, spec.ID); err != nil {
					return err
				}
			}
		}
		return errors.New("another client keeps creating and deleting it")
	})
	return vm, err
}

// create creates the instance and marks it as complete. It returns nil if another request
// created the instance first, such as an interrupted one that continued in the daemon.
func create(ctx context.Context, c *lxdapi.Client, s settings, spec hypervisor.VMSpec) (*lxdapi.Instance, error) {
	name := instanceName(spec.ID)
	// The name alone does not prove that an instance is ours.
	var existing lxdapi.Instance
	if err := c.Get(ctx, lxdapi.Path("instances", name), &existing); err == nil {
		if existing.Config[keyID] == spec.ID {
			return nil, nil
		}
		return nil, fmt.Errorf("instance %s exists and is not ours", name)
	} else if !lxdapi.HasStatus(err, http.StatusNotFound) {
		return nil, err
	}
	post, err := instanceOf(ctx, c, s, spec)
	if err != nil {
		return nil, err
	}
	if _, err = c.Do(ctx, http.MethodPost, lxdapi.Path("instances"), post); err != nil {
		busy, busyErr := waitBusy(ctx, c, name)
		if _, lookErr := ours(ctx, c, spec.ID); busyErr == nil && (busy || lookErr == nil) {
			return nil, nil
		}
		return nil, errors.Join(explainUserData(err), deleteDisks(ctx, c, post.Config[keyDisks]))
	}
	made := map[string]any{"config": map[string]string{keyMade: "true"}}
	if _, err := c.Do(ctx, http.MethodPatch, lxdapi.Path("instances", name), made); err != nil {
		return nil, err
	}
	return ours(ctx, c, spec.ID)
}

// explainUserData replaces the daemon's refusal of a cloud-config document. Its message names no
// setting and can quote a password.
func explainUserData(err error) error {
	if !isAnswer(err) || !strings.Contains(err.Error(), "yaml: ") {
		return err
	}
	return model.Errorf(model.CodeUnsupported, "the host refuses the user data, because it is not valid YAML").
		WithAction("correct the user data, delete the VM, and create it again")
}

// ours returns our instance with an ID, or ErrNotFound.
func ours(ctx context.Context, c *lxdapi.Client, id string) (*lxdapi.Instance, error) {
	if err := checkID(id); err != nil {
		return nil, hypervisor.ErrNotFound
	}
	var inst lxdapi.Instance
	err := c.Get(ctx, lxdapi.Path("instances", instanceName(id)), &inst)
	if lxdapi.HasStatus(err, http.StatusNotFound) {
		return nil, hypervisor.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	if inst.Config[keyID] != id {
		return nil, hypervisor.ErrNotFound
	}
	return &inst, nil
}

// VM implements hypervisor.Driver. It returns the addresses that the VM has now.
func (d *Driver) VM(ctx context.Context, id string) (hypervisor.VM, error) {
	var vm hypervisor.VM
	err := d.call(ctx, "look up VM "+id, queryTimeout, func(ctx context.Context) error {
		inst, err := ours(ctx, d.api, id)
		if err != nil {
			return err
		}
		vm = view(*inst)
		// Without its agent, LXD can only guess a virtual machine's addresses from leases and ARP.
		if inst.StatusCode == lxdapi.Stopped || inst.Type == typeMachine && len(vm.Addresses) > 0 {
			return nil
		}
		var state lxdapi.InstanceState
		err = d.api.Get(ctx, lxdapi.Path("instances", inst.Name, "state"), &state)
		if err == nil {
			vm.Addresses = addresses(*inst, state)
		}
		return err
	})
	return vm, err
}

// VMs implements hypervisor.Driver. It returns the addresses that VMs were created with,
// because the host has to start a process to find out the current ones of a VM.
func (d *Driver) VMs(ctx context.Context) ([]hypervisor.VM, error) {
	var list []hypervisor.VM
	err := d.call(ctx, "list its VMs", queryTimeout, func(ctx context.Context) error {
		instances, err := lxdapi.List[lxdapi.Instance](ctx, d.api, lxdapi.Path("instances"))
		for _, inst := range instances {
			if id := inst.Config[keyID]; id != "" && inst.Name == instanceName(id) {
				list = append(list, view(inst))
			}
		}
		return err
	})
	return list, err
}

func view(inst lxdapi.Instance) hypervisor.VM {
	vm := hypervisor.VM{
		ID: inst.Config[keyID], Name: inst.Config[keyName], Owner: inst.Config[keyOwner],
		Power: hypervisor.Other, Addresses: strings.Fields(inst.Config[keyAddress]),
	}
	vm.CPUs, vm.Memory = limitsOf(inst.Config)
	switch inst.StatusCode {
	case lxdapi.Running:
		vm.Power = hypervisor.Running
	case lxdapi.Frozen:
		vm.Power = hypervisor.Suspended
	case lxdapi.Stopped:
		vm.Power = hypervisor.Stopped
	}
	return vm
}

// addresses skips interfaces that the VM created itself, such as its containers' bridges.
func addresses(inst lxdapi.Instance, state lxdapi.InstanceState) []string {
	var list []string
	for name, network := range state.Network {
		if inst.ExpandedDevices[name]["type"] != "nic" {
			continue
		}
		for _, a := range network.Addresses {
			if ip, err := netip.ParseAddr(a.Address); err == nil && ip.IsGlobalUnicast() {
				list = append(list, a.Address)
			}
		}
	}
	slices.Sort(list)
	return list
}

// ResizeVM implements hypervisor.Driver.
func (d *Driver) ResizeVM(ctx context.Context, id string, resources model.Capacity) error {
	return d.call(ctx, "resize VM "+id, changeTimeout, func(ctx context.Context) error {
		inst, err := ours(ctx, d.api, id)
		if err != nil {
			return err
		}
		return updateInstance(ctx, d.api, id, func(put *lxdapi.InstancePut) bool {
			before := maps.Clone(put.Config)
			for _, limit := range []string{limitCPU, limitAllowance, limitMemory} {
				delete(put.Config, limit)
			}
			setLimits(put.Config, inst.Type, resources)
			return !maps.Equal(before, put.Config)
		})
	})
}

// SuspendVM implements hypervisor.Driver. It freezes the VM's processes.
func (d *Driver) SuspendVM(ctx context.Context, id string) error {
	return d.call(ctx, "suspend VM "+id, changeTimeout, func(ctx context.Context) error {
		return change(ctx, d.api, id, once, func(inst *lxdapi.Instance) error {
			if inst.StatusCode == lxdapi.Frozen || inst.StatusCode == lxdapi.Stopped {
				return nil
			}
			return setState(ctx, d.api, inst, "freeze", false, -1)
		})
	})
}

// StopVM implements hypervisor.Driver.
func (d *Driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	timeout := changeTimeout + time.Duration(max(graceSeconds, 0))*time.Second
	return d.call(ctx, "stop VM "+id, timeout, func(ctx context.Context) error {
		if graceSeconds > 0 {
			inst, err := ours(ctx, d.api, id)
			if err != nil {
				return err
			}
			if inst.StatusCode == lxdapi.Running {
				if err := setState(ctx, d.api, inst, "stop", false, graceSeconds); err == nil || ctx.Err() != nil {
					return err
				}
			}
		}
		return change(ctx, d.api, id, persistently, func(inst *lxdapi.Instance) error {
			if inst.StatusCode == lxdapi.Stopped {
				return nil
			}
			return setState(ctx, d.api, inst, "stop", true, -1)
		})
	})
}

// DeleteVM implements hypervisor.Driver.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	err := d.call(ctx, "delete VM "+id, changeTimeout, func(ctx context.Context) error { return remove(ctx, d.api, id) })
	if err == nil {
		d.consoles.forget(id)
	}
	return err
}

// remove stops an instance by force and deletes it with its own disks.
func remove(ctx context.Context, c *lxdapi.Client, id string) error {
	err := change(ctx, c, id, persistently, func(inst *lxdapi.Instance) error {
		if inst.StatusCode != lxdapi.Stopped {
			if err := setState(ctx, c, inst, "stop", true, -1); err != nil {
				return err
			}
		}
		if err := removeOwnDisks(ctx, c, inst); err != nil {
			return err
		}
		if _, err := c.Do(ctx, http.MethodDelete, lxdapi.Path("instances", inst.Name), nil); err != nil {
			return err
		}
		return removeACLs(ctx, c, inst)
	})
	if errors.Is(err, hypervisor.ErrNotFound) || lxdapi.HasStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}

func setState(ctx context.Context, c *lxdapi.Client, inst *lxdapi.Instance, action string, force bool, timeout int) error {
	_, err := c.Do(ctx, http.MethodPut, lxdapi.Path("instances", inst.Name, "state"),
		lxdapi.StateChange{Action: action, Force: force, Timeout: timeout})
	return err
}

// How many times change retries after an unexplained failure. After a failed start, LXD stays
// busy with the instance for a while but lists no operation for it.
const (
	once         = 0
	persistently = 6 // the pauses double each time, 12 s in all
)

// updateInstance changes the settings of an instance. edit returns false if nothing has to change.
func updateInstance(ctx context.Context, c *lxdapi.Client, id string, edit func(*lxdapi.InstancePut) bool) error {
	return change(ctx, c, id, persistently, func(inst *lxdapi.Instance) error {
		return lxdapi.Update(ctx, c, lxdapi.Path("instances", inst.Name), edit)
	})
}

// change runs step on our instance. LXD refuses to change an instance that another
// operation is working on, such as one of an interrupted call. change then waits for
// that operation and runs step again with the new state of the instance.
func change(ctx context.Context, c *lxdapi.Client, id string, retries int, step func(*lxdapi.Instance) error) error {
	const maxConflicts = 5
	pause := 200 * time.Millisecond
	for conflicts := 1; ; {
		inst, err := ours(ctx, c, id)
		if err != nil {
			return err
		}
		if err = step(inst); err == nil || !isAnswer(err) {
			return err
		}
		busy, busyErr := waitBusy(ctx, c, inst.Name)
		switch {
		case busyErr != nil:
			return err
		case (busy || !unchanged(ctx, c, inst)) && conflicts < maxConflicts:
			conflicts++
		case retries > 0:
			select {
			case <-ctx.Done():
				return err
			case <-time.After(pause):
			}
			retries--
			pause *= 2
		default:
			return err
		}
	}
}

// unchanged reports whether an instance still has the state it had before. If not, the
// step that failed may succeed now, or may no longer be necessary.
func unchanged(ctx context.Context, c *lxdapi.Client, before *lxdapi.Instance) bool {
	var now lxdapi.Instance
	err := c.Get(ctx, lxdapi.Path("instances", before.Name), &now)
	return err == nil && now.StatusCode == before.StatusCode
}

// waitBusy waits for the running operations on an instance, and reports whether there were any.
func waitBusy(ctx context.Context, c *lxdapi.Client, name string) (bool, error) {
	var byStatus map[string][]lxdapi.Operation
	if err := c.Get(ctx, lxdapi.Path("operations")+"?recursion=1", &byStatus); err != nil {
		return false, err
	}
	busy := false
	for _, operations := range byStatus {
		for _, op := range operations {
			// Interactive sessions (exec, console) are operations as well, but block nothing.
			if op.Class != "task" || op.StatusCode.Ended() || !op.Concerns(lxdapi.Path("instances", name)) {
				continue
			}
			busy = true
			// The caller looks at the instance again, so the operation's own result does not
			// matter. If LXD no longer knows the operation, it has ended.
			if _, err := c.Wait(ctx, op.ID); err != nil && !isAnswer(err) {
				return true, err
			}
		}
	}
	return busy, nil
}
