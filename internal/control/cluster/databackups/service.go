package databackups

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// maxManual is how many data backups a project can have in addition to the scheduled ones.
const maxManual = 500

// Service carries out operations on data backups.
type Service struct {
	*Core
	tasks.Writer
}

// BackUpVM starts a backup of a standalone VM with all its disks, which stays until it is deleted.
func (s *Service) BackUpVM(ctx context.Context, id string, spec model.DataBackupCreateSpec) (*model.Task, error) {
	v, err := usableVM(s.Store, id)
	if err != nil {
		return nil, err
	}
	return s.create(ctx, s.New(v.ProjectID, v.Meta, v.Name), spec)
}

// BackUpDisk is like BackUpVM, for a persistent disk or a cluster's volume.
func (s *Service) BackUpDisk(ctx context.Context, id string, spec model.DataBackupCreateSpec) (*model.Task, error) {
	d, err := usableDisk(s.Store, id)
	if err != nil {
		return nil, err
	}
	return s.create(ctx, s.NewOfDisk(d), spec)
}

func usableVM(r store.Reader, id string) (*model.VM, error) {
	v, err := store.Lookup(r, store.VMs, id, model.CodeVMNotFound)
	switch {
	case err != nil:
		return nil, err
	case v.IsNode():
		return nil, model.Errorf(model.CodeInvalidOperation, "VM %s is a node, which keeps nothing that lasts on its own disk", v.Name).
			WithAction("back up its cluster with 'pleiad cluster backup create CLUSTER', or its disks with 'pleiad disk backup create DISK'")
	case v.Deleting:
		return nil, model.Errorf(model.CodeStateError, "VM %s is being deleted", v.Name)
	}
	return v, checkHost(r, v.HostID, model.CapabilityVMMoves, "VM "+v.Name)
}

func usableDisk(r store.Reader, id string) (*model.Disk, error) {
	d, err := store.Lookup(r, store.Disks, id, model.CodeDiskNotFound)
	switch {
	case err != nil:
		return nil, err
	case d.IsDataDisk():
		return nil, model.Errorf(model.CodeInvalidOperation, "disk %s is a data disk of cluster %s, whose backups have its data", d.Name, d.ClusterName).
			WithAction("run 'pleiad cluster backup create %s'", d.ClusterName)
	case d.Deleting || d.IsScratch() || d.IsSetAside():
		return nil, model.Errorf(model.CodeStateError, "disk %s is about to be deleted", d.Name)
	case d.IsVolume():
		return d, nil
	}
	return d, checkHost(r, d.HostID, model.CapabilityDiskMoves, "disk "+d.Name)
}

func checkHost(r store.Reader, hostID string, needs model.Capability, what string) error {
	h, err := store.Lookup(r, store.Hosts, hostID, model.CodeHostNotFound)
	if err != nil || h.Facts.Supports(needs) {
		return err
	}
	return model.Errorf(model.CodeUnsupported, "the host of %s does not let Pleiad read its disks", what).
		WithAction("use the backups of the platform itself, or keep the data in a cluster's volume")
}

func (s *Service) create(ctx context.Context, b *model.DataBackup, spec model.DataBackupCreateSpec) (*model.Task, error) {
	if spec.Name != "" {
		if err := model.ValidateName("name", spec.Name); err != nil {
			return nil, err
		}
	}
	if err := s.Repositories.CheckUsable(ctx); err != nil {
		return nil, err
	}

	task := s.NewTask(model.OpBackUpData, model.Entity{ID: b.ID, Kind: b.Kind}, model.OpBackUpData)
	b.Name, b.DeletionProtection, b.TaskID = cmp.Or(spec.Name, b.Name), spec.DeletionProtection, task.ID

	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := checkRoom(tx, b, spec.Name != ""); err != nil {
			return err
		}
		if err := Begin(tx, b); err != nil {
			return err
		}

		task.ProjectID, task.TenantID = b.ProjectID, b.TenantID
		return store.Tasks.Put(tx, task)
	})
}

// checkRoom refuses only a name that the user has chosen.
func checkRoom(tx *store.Tx, b *model.DataBackup, named bool) error {
	manual, _, err := store.DataBackups.List(tx, store.Query{Index: "manual", Value: b.ProjectID})
	switch i := slices.IndexFunc(manual, func(o *model.DataBackup) bool { return strings.EqualFold(o.Name, b.Name) }); {
	case err != nil:
		return err
	case len(manual) >= maxManual:
		return model.Errorf(model.CodeQuotaError, "the project has reached the limit of %d manual backups of VMs and disks", maxManual).
			WithAction("delete some with 'pleiad vm backup delete BACKUP' or 'pleiad disk backup delete BACKUP'")
	case named && i >= 0:
		return model.Errorf(model.CodeNameTaken, "the project already has a backup named %s", manual[i].Name).
			WithAction("choose another name, or leave it out")
	}
	return nil
}

// Delete deletes a backup, or cancels it if it is still running.
func (s *Service) Delete(ctx context.Context, id string) (*model.Task, error) {
	return s.change(ctx, id, "DELETE_DATA_BACKUP", func(tx *store.Tx, b *model.DataBackup) error {
		tx.Frees()
		return s.Remove(tx, id, model.Errorf(model.CodeTaskCanceled, "backup %s was deleted before it was complete", b.Name))
	})
}

// Protect sets or clears the deletion protection of a backup.
func (s *Service) Protect(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return s.change(ctx, id, "SET_DELETION_PROTECTION", func(tx *store.Tx, b *model.DataBackup) error {
		b.DeletionProtection = spec.DeletionProtection
		return store.DataBackups.Put(tx, b)
	})
}

func (s *Service) change(ctx context.Context, id, operation string, change func(*store.Tx, *model.DataBackup) error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: model.KindDataBackup})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		b, err := store.Lookup(tx, store.DataBackups, id, model.CodeBackupNotFound)
		if err != nil {
			return err
		}
		if b.WithCluster {
			return model.Errorf(model.CodeInvalidOperation, "backup %s is a part of a backup of cluster %s", b.Name, b.SourceName).
				WithAction("use 'pleiad cluster backup delete %s' or 'pleiad cluster backup protect %[1]s'", b.Name)
		}

		if err := change(tx, b); err != nil {
			return err
		}
		if err := tasks.SetFormerProject(tx, task, b.ProjectID); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}

// ScheduleVM replaces the schedule of a VM.
func (s *Service) ScheduleVM(ctx context.Context, id string, schedule model.DataSchedule) (*model.Task, error) {
	v, err := usableVM(s.Store, id)
	if v == nil || err != nil && schedule.IsOn() {
		return nil, err
	}
	return s.reschedule(ctx, v.Meta, v.ProjectID, schedule)
}

// ScheduleDisk replaces the schedule of a persistent disk.
func (s *Service) ScheduleDisk(ctx context.Context, id string, schedule model.DataSchedule) (*model.Task, error) {
	d, err := usableDisk(s.Store, id)
	if d == nil || err != nil && schedule.IsOn() {
		return nil, err
	}
	if d.IsVolume() && schedule.IsOn() {
		return nil, model.Errorf(model.CodeInvalidOperation, "disk %s is a volume of cluster %s, whose backups include it", d.Name, d.ClusterName).
			WithAction("use 'pleiad cluster backup schedule %s'", d.ClusterName)
	}
	return s.reschedule(ctx, d.Meta, d.ProjectID, schedule)
}

func (s *Service) reschedule(ctx context.Context, source model.Meta, projectID string, schedule model.DataSchedule) (*model.Task, error) {
	if err := schedule.Validate(); err != nil {
		return nil, err
	}
	if schedule.IsOn() {
		if err := s.Repositories.CheckUsable(ctx); err != nil {
			return nil, err
		}
	}

	task := s.CompletedTask("SET_BACKUP_SCHEDULE", model.Entity{ID: source.ID, Kind: source.Kind})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		set := func(now *model.DataSchedule, _ *model.BackupOutcome) { *now = schedule }
		if err := changeSource(tx, source.Kind, source.ID, set); err != nil {
			return err
		}
		if err := tasks.SetProject(tx, task, projectID); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}
