// Package deleted restores and purges what deletions have kept. A restore is a creation: it takes quota, and the object gets a new id,
// so that the old one stays unknown to the programs that have deleted it. Each restore is one transaction.
package deleted

import (
	"cmp"
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	noun      = "deleted"
	opRestore = "RESTORE_DELETED"
	opPurge   = "PURGE_DELETED"
)

// Service carries out operations on what was recently deleted.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger   *ledger.Ledger
	Clusters *clusters.Service
	Backups  *backups.Core
}

// request is a restore with its defaults.
type request struct {
	*Service
	kept    *model.Remains
	name    string
	project *model.Project
}

// Restore undoes a deletion. The task is about the new object.
func (s *Service) Restore(ctx context.Context, id string, spec model.DeletedRestoreSpec) (*model.Task, error) {
	listed, err1 := store.Deleted.Get(s.Store, id)
	kept, err2 := store.Remains.Get(s.Store, id)
	if err1 != nil || err2 != nil {
		return nil, undo.Gone(id)
	}

	r := request{Service: s, kept: kept, name: cmp.Or(spec.Name, listed.Name)}
	if err := model.ValidateName("name", r.name); err != nil {
		return nil, err
	}
	if err := r.chooseProject(listed, spec.ProjectID); err != nil {
		return nil, err
	}

	task, err := r.restore(ctx)
	if errors.Is(err, model.ErrorOf(model.CodeNameTaken)) {
		return nil, model.Errorf(model.CodeNameTaken, "project %s has another %s named %s", r.project.Name, listed.Object, r.name).
			WithAction("restore it under another name with --name")
	}
	return task, err
}

func (r request) restore(ctx context.Context) (*model.Task, error) {
	switch {
	case r.kept.Cluster != nil:
		return r.restoreCluster(ctx)
	case r.kept.VM != nil:
		return r.atOnce(ctx, r.restoreVM)
	}
	return r.atOnce(ctx, r.restoreDisk)
}

// chooseProject keeps the data in its tenant. Once that is deleted, only administrators have the right to restore it, in any project.
func (r *request) chooseProject(listed *model.Deleted, id string) (err error) {
	r.project, err = store.Lookup(r.Store, store.Projects, cmp.Or(id, listed.ProjectID), model.CodeProjectNotFound)
	if err != nil && id == "" {
		return model.Errorf(model.CodeProjectNotFound, "project %s, which had %s, was deleted too", listed.Project, listed.Name).
			WithAction("create a project, and name it with --project")
	}
	if err != nil {
		return err
	}

	_, err = store.Tenants.Get(r.Store, listed.TenantID)
	if r.project.WarmFor != "" || err == nil && r.project.TenantID != listed.TenantID {
		return model.Errorf(model.CodeInvalidEntity, "projectId: project %s is not in the tenant of %s, which had %s", r.project.Name, listed.Project, listed.Name).
			WithAction("choose a project of that tenant")
	}
	return store.IgnoreNotFound(err)
}

// roles returns the role bindings that a restored object keeps.
func (r request) roles(had []model.RoleBinding) []model.RoleBinding {
	if r.project.TenantID != r.kept.TenantID {
		return nil
	}
	return had
}

// atOnce runs a restore that changes only records.
func (r request) atOnce(ctx context.Context, restore func(*store.Tx) (model.Meta, error)) (task *model.Task, _ error) {
	err := r.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if !undo.HasBasis(r.Store, r.kept) {
			return undo.Gone(r.kept.ID)
		}
		restored, err := restore(tx)
		if err != nil {
			return err
		}

		task = r.CompletedTask(opRestore, model.Entity{ID: restored.ID, Kind: restored.Kind})
		task.ProjectID, task.TenantID = r.project.ID, r.project.TenantID
		return store.Tasks.Put(tx, task)
	})
	return task, err
}

func (r request) restoreVM(tx *store.Tx) (model.Meta, error) {
	kept, err := undo.Take(tx, r.kept.ID)
	if err != nil {
		return model.Meta{}, err
	}

	v, was := kept.VM, kept.VM.Meta
	v.InstanceID, v.GuestID = v.Instance(), cmp.Or(v.GuestID, v.ID)
	v.Meta, v.ProjectID = r.NewMeta(was.Kind, r.name), r.project.ID
	v.Tags, v.RoleBindings, v.DeletionProtection = was.Tags, r.roles(v.RoleBindings), r.project.DefaultDeletionProtection

	for _, n := range v.Networks {
		if _, err := subnets.Lookup(tx, r.project, n.SubnetID); err != nil {
			return v.Meta, model.Errorf(model.CodeNetworkNotFound, "VM %s is in a subnet that project %s cannot use", was.Name, r.project.Name).
				WithAction("restore it into the project that had it")
		}
	}
	if err := charge(tx, r.project.ID, v.Cost); err != nil {
		return v.Meta, err
	}
	if err := r.Ledger.Readmit(tx, v, r.project.TenantID); err != nil {
		return v.Meta, err
	}

	return v.Meta, store.VMs.Put(tx, v)
}

func charge(tx *store.Tx, projectID string, lines []model.QuotaLineItem) error {
	p, err := store.Lookup(tx, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	cost, err := quota.Parse("cost", lines)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}

	return store.Projects.Put(tx, p)
}

func (r request) restoreDisk(tx *store.Tx) (model.Meta, error) {
	if _, err := store.Deleted.Get(tx, r.kept.ID); err != nil {
		return model.Meta{}, undo.Gone(r.kept.ID)
	}
	d, err := disks.Reclaim(tx, r.Ledger, r.kept.ID, r.project.ID)
	if err != nil {
		return model.Meta{}, err
	}
	d.Name, d.DeletionProtection = r.name, r.project.DefaultDeletionProtection

	if d.ClusterID != "" {
		d.SetCluster(nil)
		d.Protected = true
	}
	if d.Claim != "" { // clusters and their backups know a volume by its id
		return d.Meta, store.Disks.Put(tx, d)
	}

	holders, err := ledger.Holders(tx, d.ID)
	if len(holders) > 0 {
		return d.Meta, model.Errorf(model.CodeStateError, "the deleted VM %s may still write to disk %s", holders[0].Name, r.kept.Name).
			WithAction("ask an operator to bring host %s back", holders[0].Host)
	}

	d.RestoredFrom, d.ID, d.CreatedTime = d.ID, tasks.NewID(), r.Now()
	return d.Meta, errors.Join(err, store.Disks.Put(tx, d))
}

// Purge deletes for good what a deletion has kept. The task ends once the hosts have removed it.
func (s *Service) Purge(ctx context.Context, id string) (*model.Task, error) {
	task := s.NewTask(opPurge, model.Entity{ID: id, Kind: noun}, opPurge)
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		tx.Frees()
		listed, err := store.Deleted.Get(tx, id)
		if err != nil {
			return undo.Gone(id)
		}
		if _, err := ledger.Purge(tx, id, model.PurgedOnRequest); err != nil {
			return err
		}

		task.EntityName, task.ProjectID, task.TenantID = listed.Name, listed.ProjectID, listed.TenantID
		return store.Tasks.Put(tx, task)
	})
}
