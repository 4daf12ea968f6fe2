package databackups

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// This file saves what the server reads from a host: VMs, and disks that are no volumes.

func (t *taking) saveVM(ctx context.Context) error {
	v, err := usableVM(t.Store, t.backup.SourceID)
	if err != nil {
		return err
	}

	t.vm = v
	if v.State == model.VMCreating || v.State == model.VMError || v.Relocation.Move != nil {
		return model.Errorf(model.CodeStateError, "VM %s is not complete on a host", v.Name).WithAction("see 'pleiad vm show %s'", v.Name)
	}

	boot := v.Boot()
	parts := []model.BackupPart{{Name: boot.Name, Role: model.PartRoot, DiskID: v.ID, Flavor: boot.Flavor, CapacityGB: boot.CapacityGB}}
	ids := []string{hypervisor.RootDisk}

	for _, d := range v.OwnDisks() {
		part := model.BackupPart{Name: d.Name, Role: model.PartEphemeral, DiskID: d.ID, Flavor: d.Flavor, CapacityGB: d.CapacityGB}
		parts, ids = append(parts, part), append(ids, d.ID)
	}
	for _, d := range vms.VolumesOf(t.Store, v) {
		if d.State == model.DiskAttached {
			parts, ids = append(parts, t.describe(d)), append(ids, d.Volume)
		}
	}

	t.details.VM = v
	return t.saveFromVM(ctx, v, parts, ids)
}

func (t *taking) describe(d *model.Disk) model.BackupPart {
	t.details.Disks[d.ID] = d
	return model.BackupPart{Name: d.Name, Role: model.PartPersistent, DiskID: d.ID, Flavor: d.Flavor, CapacityGB: d.CapacityGB}
}

// reach returns the session of a host, and starts the backup over with these parts.
func (t *taking) reach(ctx context.Context, hostID string, parts []model.BackupPart) (hypervisor.Driver, error) {
	h, err := store.Lookup(t.Store, store.Hosts, hostID, model.CodeHostNotFound)
	if err != nil {
		return nil, err
	}
	t.details.Platform = PlatformOf(h)

	err = t.change(ctx, func(_ *store.Tx, b *model.DataBackup) error {
		b.Parts = slices.Clone(parts)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return t.Sessions.Reach(ctx, h)
}

// ArchiverOf returns the part of a driver that saves and loads VMs.
func ArchiverOf(host hypervisor.Driver) (hypervisor.Archiver, error) {
	if archiver, ok := host.(hypervisor.Archiver); ok {
		return archiver, nil
	}
	return nil, model.Errorf(model.CodeUnsupported, "the host cannot back up the disks of a VM").WithAction("use the backups of the platform itself")
}

func (t *taking) saveFromVM(ctx context.Context, v *model.VM, parts []model.BackupPart, ids []string) error {
	host, err := t.reach(ctx, v.HostID, parts)
	if err != nil {
		return err
	}
	archiver, err := ArchiverOf(host)
	if err != nil {
		return err
	}

	if err := changeWork(ctx, t.w, t.backup.ID, func(w *work) { w.VMID = v.ID }); err != nil {
		return err
	}

	var ownErr error // drivers would present it as one of their host
	t.details.Notes, err = archiver.SaveDisks(ctx, v.Instance(), ids, func(d hypervisor.SavedDisk) error {
		seen, err := host.VM(ctx, v.Instance())
		if err != nil {
			return err
		}

		ownErr = t.saveImage(ctx, slices.Index(ids, d.ID), consistencyOf(v, seen, d), d.Write)
		return ownErr
	})
	if err != nil {
		return cmp.Or(ownErr, err)
	}
	return changeWork(ctx, t.w, t.backup.ID, func(w *work) { w.VMID = "" })
}

func consistencyOf(v *model.VM, seen hypervisor.VM, d hypervisor.SavedDisk) string {
	switch {
	case d.Gradual:
		return model.ConsistencyNone
	case seen.Power == hypervisor.Stopped && (v.State == model.VMStopped || v.TaskID != ""):
		return model.ConsistencyUnused
	}
	return model.ConsistencyCrash
}

func (t *taking) saveImage(ctx context.Context, index int, consistency string, write func(io.Writer) error) error {
	return t.savePart(ctx, index, consistency, func(s *restic.Session, l restic.Label, report *restic.Report) error {
		return s.BackUpStream(ctx, l, write, report)
	})
}

// saveDisk reads an attached disk through its VM. A detached one cannot be attached meanwhile.
func (t *taking) saveDisk(ctx context.Context) error {
	d, err := usableDisk(t.Store, t.backup.SourceID)
	if err != nil {
		return err
	}

	if d.State == model.DiskAttached {
		v, err := store.Lookup(t.Store, store.VMs, d.VMs[0], model.CodeVMNotFound)
		if err != nil {
			return err
		}

		t.vm = v
		return t.saveFromVM(ctx, v, []model.BackupPart{t.describe(d)}, []string{d.Volume})
	}

	err = t.w.Update(ctx, func(tx *store.Tx) (err error) {
		if d, err = disks.Hold(tx, t.backup.SourceID, t.backup.ID); err == nil && !disks.IsIdle(tx, d) {
			return model.Errorf(model.CodeConcurrentTask, "disk %s is being created or changed", d.Name).WithAction("try again when that has finished")
		}
		return err
	})
	if err != nil {
		return err
	}

	host, err := t.reach(ctx, d.HostID, []model.BackupPart{t.describe(d)})
	if err != nil {
		return err
	}
	return t.saveImage(ctx, 0, model.ConsistencyUnused, func(w io.Writer) error { return host.ExportDisk(ctx, d.Volume, w) })
}

// cleanHost removes the temporary copies of a VM's disks. Its deletion does that too.
func (r *Reconciler) cleanHost(ctx context.Context, vmID string) error {
	if vmID == "" {
		return nil
	}

	v, err := store.VMs.Get(r.Store, vmID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	err = r.Sessions.Do(ctx, v.HostID, func(host hypervisor.Driver) error {
		archiver, err := ArchiverOf(host)
		if err == nil {
			_, err = archiver.SaveDisks(ctx, v.Instance(), nil, nil)
		}
		return err
	})
	if errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	return err
}
