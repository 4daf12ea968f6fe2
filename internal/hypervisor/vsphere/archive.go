package vsphere

import (
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
)

var _ hypervisor.Archiver = (*Driver)(nil)

// The keys of hypervisor.Notes.
const (
	noteFirmware = "firmware"
	noteSizes    = "sizes" // of the VM's own disks in bytes, separated by spaces
)

var errDiskCount = errors.New("the transfer does not have the same disks as the VM")

func notesOf(v *instance, own []*types.VirtualDisk) hypervisor.Notes {
	var sizes []string
	for _, disk := range own {
		sizes = append(sizes, strconv.FormatInt(disk.CapacityInKB<<10, 10))
	}
	return hypervisor.Notes{noteFirmware: v.state.Config.Firmware, noteSizes: strings.Join(sizes, " ")}
}

// SaveDisks implements hypervisor.Archiver. A snapshot would leave out the persistent disks, so the VM must be stopped.
func (d *Driver) SaveDisks(ctx context.Context, vmID string, diskIDs []string, save hypervisor.SaveFunc) (notes hypervisor.Notes, _ error) {
	seen, err := d.VM(ctx, vmID)
	if err != nil || len(diskIDs) == 0 {
		return nil, err
	}
	if seen.Power != hypervisor.Stopped {
		return nil, driverkit.OnlyStopped("vSphere")
	}

	err = d.changeVM(ctx, "export", vmID, copyTimeout, withConfig, func(ctx context.Context, v *instance) error {
		if err := checkCopyable(v); err != nil && slices.Contains(diskIDs, hypervisor.RootDisk) {
			return err
		}

		notes = notesOf(v, ownDisks(v))
		return exportDisks(ctx, v, diskIDs, save)
	})
	return notes, err
}

// ownDisks returns the root disk, and those that the VM was created with.
func ownDisks(v *instance) []*types.VirtualDisk {
	return slices.DeleteFunc(disksOf(v.devices()), func(disk *types.VirtualDisk) bool {
		return slices.ContainsFunc(v.mark.Disks, func(a attachment) bool { return a.matches(disk) })
	})
}

// exportDisks finds the VM's own disks by their order, because it does not know their IDs.
func exportDisks(ctx context.Context, v *instance, ids []string, save hypervisor.SaveFunc) error {
	lease, err := v.api.Export(ctx)
	if err != nil {
		return err
	}

	return v.host.transfer(ctx, lease, func(_ reference, exported []endpoint) error {
		all, own := disksOf(v.devices()), ownDisks(v)
		if len(exported) != len(all) {
			return errDiskCount
		}

		for _, id := range ids {
			index := -1
			if a, persistent := v.attachment(id); persistent {
				index = slices.IndexFunc(all, a.matches)
			} else if ids[0] == hypervisor.RootDisk && len(own) > 0 {
				index, own = slices.Index(all, own[0]), own[1:]
			}
			if index < 0 {
				return hypervisor.ErrNotFound
			}

			write := func(w io.Writer) error { return exported[index].download(ctx, w) }
			if err := save(hypervisor.SavedDisk{ID: id, Write: write}); err != nil {
				return err
			}
		}
		return nil
	})
}

// LoadVM implements hypervisor.Archiver.
func (d *Driver) LoadVM(ctx context.Context, spec hypervisor.VMSpec, saved hypervisor.SavedVM) error {
	c := copying{creation: &creation{host: d.host, spec: spec}, saved: saved}
	return d.change(ctx, "receive VM", spec.ID, copyTimeout, c.run)
}
