package vsphere

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// CopyVM implements hypervisor.Copier. It connects an export to an import, which needs neither
// a licence for vMotion nor a common vCenter.
func (*Connector) CopyVM(ctx context.Context, from, to hypervisor.Instance) error {
	source, target, err := driverkit.CopyEnds[*Driver](ctx, from, to)
	if err != nil {
		return err
	}
	return source.changeVM(ctx, "export", from.Spec.ID, copyTimeout, withConfig, func(ctx context.Context, v *instance) error {
		if err := checkCopyable(v); err != nil {
			return err
		}
		lease, err := v.api.Export(ctx)
		if err != nil {
			return err
		}
		return source.transfer(ctx, lease, func(_ reference, disks []endpoint) error {
			if len(disks) != len(disksOf(v.devices())) {
				return errDiskCount
			}

			write := func(i int, w io.Writer) error { return disks[i].download(ctx, w) }
			return target.LoadVM(ctx, to.Spec, hypervisor.SavedVM{Notes: notesOf(v, disksOf(v.devices())), Write: write})
		})
	})
}

// PurgeVM implements hypervisor.Copier.
func (*Connector) PurgeVM(ctx context.Context, vm hypervisor.Instance) error {
	return vm.Host.DeleteVM(ctx, vm.Spec.ID)
}

// checkCopyable refuses a VM whose copy might not boot. A template can give it such hardware.
func checkCopyable(v *instance) error {
	refusal := func(what string) error {
		return model.Errorf(model.CodeUnsupported, "cannot copy VM %s, because it has %s", v.mark.Name, what).
			WithAction("create a new VM, and attach the persistent disks to it")
	}
	if len(v.devices().SelectByType((*types.VirtualTPM)(nil))) > 0 {
		return refusal("a TPM")
	}
	for _, disk := range disksOf(v.devices()) {
		if _, ok := v.devices().FindByKey(disk.ControllerKey).(*types.ParaVirtualSCSIController); !ok {
			return refusal("a disk that is not on a paravirtual SCSI controller")
		}
	}
	return nil
}

// copying is the creation of a VM from the exported disks of another.
type copying struct {
	*creation
	saved hypervisor.SavedVM
}

func (c copying) run(ctx context.Context) error {
	if err := c.resolve(ctx); err != nil {
		return err
	}
	m := mark{ID: c.spec.ID, Host: c.key(), Name: c.spec.Name, Owner: c.spec.Owner}
	if c.vim.IsVC() {
		m.Folders = folderNames(c.spec)
	}
	config, err := c.likeOriginal(m)
	if err != nil {
		return err
	}
	machine, err := c.chooseMachine(c.resources, nil, c.needs()...)
	if err != nil {
		return err
	}
	var v *instance
	err = c.folders.use(ctx, c.folder, m.Folders, func(folder *object.Folder) (err error) {
		at := site{folder, object.NewResourcePool(c.vim, c.pool.ref), object.NewHostSystem(c.vim, machine), c.datastore}
		v, err = at.receive(ctx, c.host, m, config, func(disks []endpoint) error { return c.fill(ctx, disks) })
		return err
	})
	if err != nil {
		return err
	}
	c.folders.tags.attach(ctx, v.state.Self, m.Folders)
	return c.complete(ctx, v, &hardware{devices: v.devices(), profile: c.profile()})
}

// likeOriginal describes a VM that boots like the original, and has empty disks of the same sizes.
func (c copying) likeOriginal(m mark) (types.VirtualMachineConfigSpec, error) {
	var sizes []int64
	for text := range strings.FieldsSeq(c.saved.Notes[noteSizes]) {
		size, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return types.VirtualMachineConfigSpec{}, err
		}
		sizes = append(sizes, size)
	}

	config, err := c.emptyVM(m, c.datastore, sizes...)
	config.Firmware = c.saved.Notes[noteFirmware]
	return config, err
}

func (c copying) fill(ctx context.Context, disks []endpoint) error {
	if len(disks) != len(strings.Fields(c.saved.Notes[noteSizes])) {
		return errDiskCount
	}

	for i, disk := range disks {
		if err := c.saved.Read(i, func(r io.Reader) error { return disk.upload(ctx, http.MethodPost, streamVMDK, r, 0) }); err != nil {
			return err
		}
	}
	return nil
}
