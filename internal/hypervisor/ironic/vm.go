package ironic

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

const runCheck = "ask an operator to run 'pleiad host check HOST'"

func (d *Driver) errorf(format string, args ...any) *model.Error {
	return d.host.Errorf(model.CodeHypervisorError, format, args...)
}

// holderOf returns the machine that has a VM.
func holderOf(all []machine, id string) (machine, bool) {
	i := slices.IndexFunc(all, func(m machine) bool { return id != "" && m.vmID() == id })
	if i < 0 {
		return machine{}, false
	}
	return all[i], true
}

func (d *Driver) find(ctx context.Context, id string) (machine, error) {
	all, err := d.api.machines(ctx, d.class)
	m, found := holderOf(all, id)
	if err == nil && !found {
		err = hypervisor.ErrNotFound
	}
	return m, err
}

// VM implements hypervisor.Driver.
func (d *Driver) VM(ctx context.Context, id string) (vm hypervisor.VM, err error) {
	err = d.call(ctx, "look up VM "+id, queryTimeout, func(ctx context.Context) error {
		m, err := d.find(ctx, id)
		vm = m.view()
		return err
	})
	return vm, err
}

// VMs implements hypervisor.Driver.
func (d *Driver) VMs(ctx context.Context) (vms []hypervisor.VM, err error) {
	err = d.call(ctx, "list its machines", queryTimeout, func(ctx context.Context) error {
		all, err := d.api.machines(ctx, d.class)
		for _, m := range all {
			if m.vmID() != "" {
				vms = append(vms, m.view())
			}
		}
		return err
	})
	return vms, err
}

// drive calls step with the current state of a VM's machine, as cloudkit.Persist does, because Ironic locks a
// machine even to read its power state. It returns ErrNotFound as soon as no machine has the VM.
func (d *Driver) drive(ctx context.Context, action, id string, timeout time.Duration, step func(context.Context, machine) (bool, error)) error {
	return d.change(ctx, action, id, timeout, func(ctx context.Context) error {
		found, err := d.find(ctx, id)
		if err != nil {
			return err
		}
		return cloudkit.Persist(ctx, func() (bool, error) {
			m, err := d.api.reload(ctx, found)
			if cloudkit.Status(err) == http.StatusNotFound || err == nil && m.vmID() != id {
				return false, hypervisor.ErrNotFound
			} else if err != nil {
				return false, err
			}
			done, err := step(ctx, m)
			if cloudkit.Status(err) == http.StatusBadRequest && d.hasMovedOn(ctx, m) {
				return false, nil
			}
			return done, err
		})
	})
}

// hasMovedOn reports whether a request may have been refused only because the machine's state had changed.
func (d *Driver) hasMovedOn(ctx context.Context, was machine) bool {
	now, err := d.api.reload(ctx, was)
	return err == nil && now.ProvisionState != was.ProvisionState
}

// inMaintenance is the error for a machine that Pleiad leaves alone. Somebody may be writing its firmware.
func (d *Driver) inMaintenance(m machine) error {
	return d.errorf("has machine %s in maintenance: %s", m.title(), cloudkit.Brief(cmp.Or(m.MaintenanceReason, "no reason is given"))).
		WithAction("ask an operator to run 'baremetal node maintenance unset %s'", m.title())
}

// failure is the error for an operation that Ironic has accepted and then given up.
func (d *Driver) failure(action string, m machine) error {
	return d.errorf("could not %s machine %s: %s", action, m.title(), cloudkit.Brief(cmp.Or(m.LastError, "its state is "+m.ProvisionState))).
		WithAction("ask an operator to look at 'baremetal node show %s'", m.title())
}

func (m machine) isBusy() bool {
	return m.TargetPowerState != "" || m.is(nodes.Deploying, nodes.DeployWait, nodes.Deleting)
}

// StartVM implements hypervisor.Driver. The first call waits until Ironic has written the image.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	var deployed, powered bool
	return d.drive(ctx, "start VM", id, deployTimeout, func(ctx context.Context, m machine) (done bool, err error) {
		switch {
		case m.Maintenance:
			return false, d.inMaintenance(m)
		case m.isBusy():
			deployed = deployed || !m.is(nodes.Active)
		case m.is(nodes.Available, nodes.DeployFail) && !deployed:
			err = d.api.provision(ctx, m, nodes.TargetActive)
			deployed = err == nil
		case !m.is(nodes.Active):
			return false, d.failure("deploy", m)
		case m.PowerState == string(nodes.PowerOn):
			return true, nil
		case powered:
			return false, d.failure("power on", m)
		default:
			err = d.api.power(ctx, m, nodes.PowerOn, 0)
			powered = err == nil
		}
		return false, err
	})
}

// StopVM implements hypervisor.Driver. It asks even if Ironic believes that the machine is off, because
// the caller relies on that, and Ironic looks only once a minute.
func (d *Driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	var forced bool
	timeout := changeTimeout + time.Duration(graceSeconds)*time.Second
	return d.drive(ctx, "stop VM", id, timeout, func(ctx context.Context, m machine) (done bool, err error) {
		switch {
		case m.is(nodes.Available):
			return true, nil
		case m.Maintenance:
			return false, d.inMaintenance(m)
		case m.isBusy():
		case forced && m.PowerState == string(nodes.PowerOff) && (m.LastError == "" || !m.is(nodes.Active)):
			return true, nil
		case forced:
			return false, d.failure("power off", m)
		case graceSeconds > 0:
			if err = d.api.power(ctx, m, nodes.SoftPowerOff, graceSeconds); err == nil || cloudkit.Status(err) == http.StatusBadRequest {
				graceSeconds, err = 0, nil // not every management controller can ask a system to shut down
			}
		default:
			err = d.api.power(ctx, m, nodes.PowerOff, 0)
			forced = err == nil
		}
		return false, err
	})
}

// DeleteVM implements hypervisor.Driver. It returns when the machine's system has stopped. Cleaning can take hours more.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	var asked bool
	err := d.drive(ctx, "delete VM", id, changeTimeout, func(ctx context.Context, m machine) (done bool, err error) {
		switch {
		case m.is(nodes.Available, nodes.Manageable): // it was never deployed
			_, err = d.api.update(ctx, m, map[string]any{"/instance_uuid": nil, "/instance_info": map[string]any{}, "/extra/" + markKey: nil})
			return true, err
		case m.Maintenance:
			return false, d.inMaintenance(m)
		case m.Protected:
			return false, d.errorf("protects machine %s", m.title()).WithAction("ask an operator to run 'baremetal node unset %s --protected'", m.title())
		case m.is(nodes.Deploying, nodes.Deleting): // only a deployment that waits for the machine can be interrupted
		case asked:
			return false, d.failure("undeploy", m)
		default:
			err = d.api.provision(ctx, m, nodes.TargetDeleted)
			asked = err == nil
		}
		return false, err
	})
	if errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	return err
}
