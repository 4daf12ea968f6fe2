package vsphere

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// VM implements hypervisor.Driver.
func (d *Driver) VM(ctx context.Context, id string) (vm hypervisor.VM, err error) {
	err = d.call(ctx, "look up VM "+id, queryTimeout, func(ctx context.Context) error {
		v, err := d.findVM(ctx, id, withGuest)
		if err == nil {
			vm = v.describe()
		}
		return err
	})
	return vm, err
}

// VMs implements hypervisor.Driver.
func (d *Driver) VMs(ctx context.Context) (vms []hypervisor.VM, err error) {
	err = d.call(ctx, "list its VMs", queryTimeout, func(ctx context.Context) error {
		all, err := d.list(ctx, withGuest)
		for _, v := range all {
			vms = append(vms, v.describe())
		}
		return err
	})
	return vms, err
}

// changeVM is like change, and passes the VM to f if vSphere can reach it.
func (d *Driver) changeVM(ctx context.Context, action, id string, timeout time.Duration, properties []string, f func(context.Context, *instance) error) error {
	return d.change(ctx, action+" VM", id, timeout, func(ctx context.Context) error {
		v, err := d.findVM(ctx, id, properties)
		if err != nil {
			return err
		}
		if err := v.checkConnected(); err != nil {
			return err
		}
		return f(ctx, v)
	})
}

// StartVM implements hypervisor.Driver.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	return d.changeVM(ctx, "start", id, changeTimeout, basic, func(ctx context.Context, v *instance) error {
		if !v.mark.Ready {
			return errors.New("its creation is not complete")
		}
		return v.setPower(ctx, hypervisor.Running, v.api.PowerOn)
	})
}

// SuspendVM implements hypervisor.Driver.
func (d *Driver) SuspendVM(ctx context.Context, id string) error {
	return d.changeVM(ctx, "suspend", id, changeTimeout, basic, func(ctx context.Context, v *instance) error {
		if v.power() == hypervisor.Stopped {
			return nil
		}
		return v.setPower(ctx, hypervisor.Suspended, v.api.Suspend)
	})
}

// StopVM implements hypervisor.Driver. A guest without VMware Tools cannot be asked to shut
// down, and is powered off at once.
func (d *Driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	grace := time.Duration(graceSeconds) * time.Second
	return d.changeVM(ctx, "stop", id, changeTimeout+grace, basic, func(ctx context.Context, v *instance) error {
		if grace > 0 && v.power() == hypervisor.Running {
			deadline := time.Now().Add(grace)
			err := v.api.ShutdownGuest(ctx)
			if err == nil {
				err = poll(ctx, func() (bool, error) {
					err := v.reload(ctx)
					return v.power() == hypervisor.Stopped || time.Now().After(deadline), err
				})
			}
			if err != nil && !isFault(err) {
				return err
			}
		}
		return v.setPower(ctx, hypervisor.Stopped, v.api.PowerOff)
	})
}

// ResizeVM implements hypervisor.Driver.
func (d *Driver) ResizeVM(ctx context.Context, id string, size model.Capacity) error {
	return d.changeVM(ctx, "resize", id, changeTimeout, basic, func(ctx context.Context, v *instance) error {
		return v.reconfigure(ctx, sized(size))
	})
}

// DeleteVM implements hypervisor.Driver.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	// It may have to move a persistent disk back to its datastore.
	return d.change(ctx, "delete VM", id, copyTimeout, func(ctx context.Context) error {
		v, err := d.findVM(ctx, id, withConfig)
		if errors.Is(err, hypervisor.ErrNotFound) {
			return d.sweep(ctx, id)
		}
		if err != nil {
			return err
		}
		if err := v.destroy(ctx); err != nil {
			return err
		}
		if v.mark.Apart != "" {
			err = d.syncRules(ctx)
		}
		if v.mark.Shape != "" {
			err = cmp.Or(err, (forks{d.host}).pruneParents(ctx))
		}
		return cmp.Or(err, d.folders.prune(ctx, d.folder, v.mark.Folders))
	})
}

// sweep removes what remains of a VM that an administrator or an interrupted call deleted.
func (d *Driver) sweep(ctx context.Context, id string) error {
	if err := (files{d.host}).removeRemains(ctx, id); err != nil || !d.vim.IsVC() {
		return err
	}
	return cmp.Or(forks{d.host}.sweep(ctx, id), d.syncRules(ctx), d.folders.sweep(ctx, d.folder))
}

// ExportVM implements hypervisor.Driver. It writes a VMDK, or an OVA for a VM that needs UEFI,
// which a VMDK cannot express.
func (d *Driver) ExportVM(ctx context.Context, id string, w io.Writer) error {
	return d.changeVM(ctx, "export", id, copyTimeout, withConfig, func(ctx context.Context, v *instance) error {
		if v.state.Config.Firmware != firmwareEFI {
			return v.export(ctx, w)
		}
		return writeEFIAppliance(w, func(w io.Writer) error { return v.export(ctx, w) })
	})
}
