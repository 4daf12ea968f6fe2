// Package protection turns deletion protection on and off. The transaction that would delete an object enforces it, so it
// holds for every caller. That of a cluster is one of its options.
package protection

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const opSet = "SET_DELETION_PROTECTION"

// Service changes the protection of VMs, disks and backups, and the default of projects.
type Service struct {
	tasks.Base
	tasks.Writer
	// Upgraded reports whether all servers have this release.
	Upgraded func(context.Context) (bool, error)
}

// CheckEnforced refuses protection while a server of an earlier release could ignore it.
func (s *Service) CheckEnforced(ctx context.Context) error {
	if upgraded, err := s.Upgraded(ctx); err != nil || upgraded {
		return err
	}
	return model.Errorf(model.CodeStateError, "a server of an earlier release is still running, and would ignore deletion protection").
		WithAction("ask an operator to upgrade all servers; 'pleiad replica list' shows their versions")
}

// ForNew reports whether a new cluster, VM or disk is protected, because its request or its project says so.
func (s *Service) ForNew(ctx context.Context, projectID string, requested bool) (bool, error) {
	p, err := store.Lookup(s.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return false, err
	}
	if !requested {
		return p.DefaultDeletionProtection, nil
	}
	return true, s.CheckEnforced(ctx)
}

// SetProjectDefault decides whether a project's new clusters, VMs and disks are protected. Existing ones do not change.
func (s *Service) SetProjectDefault(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return s.set(ctx, model.Entity{ID: id, Kind: "project"}, spec, func(tx *store.Tx) (string, error) {
		p, err := store.Lookup(tx, store.Projects, id, model.CodeProjectNotFound)
		if err != nil {
			return "", err
		}

		p.DefaultDeletionProtection = spec.DeletionProtection
		return id, store.Projects.Put(tx, p)
	})
}

// ProtectVM changes the protection of a VM that belongs to no cluster.
func (s *Service) ProtectVM(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return s.set(ctx, model.Entity{ID: id, Kind: "vm"}, spec, func(tx *store.Tx) (string, error) {
		v, err := store.Lookup(tx, store.VMs, id, model.CodeVMNotFound)
		switch {
		case err != nil:
			return "", err
		case v.ClusterID != "" || v.Spare:
			return "", managed("VM "+v.Name+" is a node", id)
		case v.Deleting:
			return "", tooLate("VM "+v.Name, id)
		}

		v.DeletionProtection = spec.DeletionProtection
		return v.ProjectID, store.VMs.Put(tx, v)
	})
}

// ProtectDisk changes the protection of a disk or a volume. A disk that was set aside takes quota again.
func (s *Service) ProtectDisk(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return s.set(ctx, model.Entity{ID: id, Kind: disks.Kind}, spec, func(tx *store.Tx) (string, error) {
		d, err := store.Lookup(tx, store.Disks, id, model.CodeDiskNotFound)
		switch {
		case err != nil:
			return "", err
		case d.IsDataDisk():
			return "", managed("disk "+d.Name+" is the data disk of a node", id)
		case d.Deleting:
			return "", tooLate("disk "+d.Name, id)
		}

		if d.DeletionProtection = spec.DeletionProtection; d.DeletionProtection {
			if err := disks.TakeBack(tx, d); err != nil {
				return "", err
			}
		}
		return d.ProjectID, store.Disks.Put(tx, d)
	})
}

// ProtectBackup changes the protection of a backup. A scheduled one becomes a manual one, so that it no longer expires.
func (s *Service) ProtectBackup(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
	return s.set(ctx, model.Entity{ID: id, Kind: "backup"}, spec, func(tx *store.Tx) (string, error) {
		b, err := store.Lookup(tx, store.ClusterBackups, id, model.CodeBackupNotFound)
		if err != nil {
			return "", err
		}
		if b.State != model.StateReady {
			return "", model.Errorf(model.CodeStateError, "backup %s is still running", b.Name).WithAction("wait until it is READY")
		}

		b.DeletionProtection = spec.DeletionProtection
		b.Scheduled = b.Scheduled && !b.DeletionProtection
		return b.ProjectID, store.ClusterBackups.Put(tx, b)
	})
}

// set records a change with its task. change returns the id of the object's project, which a backup can outlive.
func (s *Service) set(
	ctx context.Context, object model.Entity, spec model.ProtectionSpec, change func(*store.Tx) (string, error),
) (*model.Task, error) {
	if spec.DeletionProtection {
		if err := s.CheckEnforced(ctx); err != nil {
			return nil, err
		}
	}

	task := s.CompletedTask(opSet, object)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		projectID, err := change(tx)
		if err != nil {
			return err
		}
		if err := tasks.SetFormerProject(tx, task, projectID); err != nil {
			return err
		}

		return store.Tasks.Put(tx, task)
	})
}

func managed(what, id string) error {
	return model.Errorf(model.CodeInvalidOperation, "%s, which Pleiad must be able to replace", what).With("id", id).
		WithAction("protect its cluster with 'pleiad cluster protect CLUSTER'")
}

func tooLate(what, id string) error {
	return model.Errorf(model.CodeStateError, "%s is already being deleted", what).With("id", id)
}
