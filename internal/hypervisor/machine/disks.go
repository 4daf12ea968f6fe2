package machine

import (
	"context"
	"io"
	"slices"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// maxDisks limits the orphans that a machine can make a server record.
const maxDisks = 4 * model.MaxMachineItems

func onDisk(spec hypervisor.DiskSpec) link.Args {
	return link.Args{Disk: hypervisor.DiskAt{DiskSpec: spec}}
}

func (d *driver) CreateDisk(ctx context.Context, spec hypervisor.DiskSpec) error {
	return d.call(ctx, request{op: link.OpCreateDisk, action: "create a disk", timeout: copyTimeout, args: onDisk(spec)}, nil)
}

func (d *driver) GrowDisk(ctx context.Context, id string, size int64) error {
	return d.change(ctx, link.OpGrowDisk, "enlarge a disk", onDisk(hypervisor.DiskSpec{ID: id, Size: size}))
}

func (d *driver) Disks(ctx context.Context) (all []hypervisor.Disk, err error) {
	err = d.call(ctx, request{op: link.OpDisks, action: "list its disks", timeout: queryTimeout}, &all)
	if len(all) > maxDisks || slices.ContainsFunc(all, func(disk hypervisor.Disk) bool { return uuid.Validate(disk.ID) != nil || disk.Serial != "" }) {
		return nil, d.host.Errorf(model.CodeHypervisorError, "reports more than %d disks, or an invalid one", maxDisks)
	}
	return all, err
}

func (d *driver) AttachDisk(ctx context.Context, vmID string, at hypervisor.DiskAt) error {
	return d.change(ctx, link.OpAttachDisk, "attach a disk", link.Args{ID: vmID, Disk: at})
}

func (d *driver) DetachDisk(ctx context.Context, vmID, diskID string) error {
	args := onDisk(hypervisor.DiskSpec{ID: diskID})
	args.ID = vmID
	return d.change(ctx, link.OpDetachDisk, "detach a disk", args)
}

func (d *driver) ExportDisk(ctx context.Context, id string, w io.Writer) error {
	return d.call(ctx, request{op: link.OpExportDisk, action: "export a disk", timeout: copyTimeout, args: onDisk(hypervisor.DiskSpec{ID: id})}, w)
}

func (d *driver) ImportDisk(ctx context.Context, spec hypervisor.DiskSpec, r io.Reader) error {
	return d.upload(ctx, request{op: link.OpImportDisk, action: "import a disk", args: onDisk(spec)}, r)
}

func (d *driver) DeleteDisk(ctx context.Context, id string) error {
	return d.change(ctx, link.OpDeleteDisk, "delete a disk", onDisk(hypervisor.DiskSpec{ID: id}))
}
