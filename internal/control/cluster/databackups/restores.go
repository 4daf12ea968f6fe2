package databackups

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// The restore of a cluster begins that of its volumes, so this much of a restore is below both.

// NewRestore returns the record of a restore, and its task.
func (c *Core) NewRestore(backupID, ownerID, projectID string, of model.Entity) (*model.DataRestore, *model.Task) {
	task := c.NewTask(model.OpRestoreData, of, model.StepFetchData, model.StepReplaceData)
	return &model.DataRestore{ID: task.ID, BackupID: backupID, OwnerID: ownerID, ProjectID: projectID}, task
}

// BeginRestore stores a restore and its task, unless another one replaces the same disk.
func BeginRestore(tx *store.Tx, r *model.DataRestore, task *model.Task) error {
	others, _, err := store.DataRestores.List(tx, store.Query{Index: "projectId", Value: r.ProjectID})
	if err != nil {
		return err
	}

	for _, other := range others {
		if !other.Ended && overlap(r, other) {
			return model.Errorf(model.CodeConcurrentTask, "another restore has the same target").With("task", other.ID).
				WithAction("wait with 'pleiad task monitor %s'", other.ID)
		}
	}

	if err := tasks.SetProject(tx, task, r.ProjectID); err != nil {
		return err
	}
	if err := store.DataRestores.Put(tx, r); err != nil {
		return err
	}
	return store.Tasks.Put(tx, task)
}

func overlap(a, b *model.DataRestore) bool {
	if a.ClusterID != b.ClusterID {
		return false
	}

	for _, p := range a.Parts {
		same := func(o model.RestoredPart) bool {
			return o.Target == p.Target || p.Replaces != "" && o.Replaces == p.Replaces
		}
		if slices.ContainsFunc(b.Parts, same) {
			return true
		}
	}
	return a.NewNamespace != "" && a.NewNamespace == b.NewNamespace
}

// StopRestores ends those into a cluster, which leaves only their clean-up.
func StopRestores(tx *store.Tx, cl *model.Cluster, cause *model.Error) error {
	all, _, err := store.DataRestores.List(tx, store.Query{Index: "projectId", Value: cl.ProjectID})
	if err != nil {
		return err
	}

	for _, r := range all {
		if r.ClusterID != cl.ID || r.Ended {
			continue
		}

		r.Ended, r.Error = true, cause
		if err := store.DataRestores.Put(tx, r); err != nil {
			return err
		}
	}
	return nil
}

// CheckQuota returns an error unless a project has room for the parts that replace no disk, and for more.
func CheckQuota(r store.Reader, projectID string, parts []model.RestoredPart, more quota.Set) error {
	p, err := store.Lookup(r, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}

	for _, part := range parts {
		if part.Replaces != "" || part.Done {
			continue
		}

		cost, err := disks.Cost(r, &model.Disk{Flavor: part.Flavor, CapacityGB: part.CapacityGB})
		if err != nil {
			return err
		}
		if more, err = more.Add(cost); err != nil {
			return err
		}
	}
	return ledger.CheckQuota(p, more)
}
