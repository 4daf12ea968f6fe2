package control

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
	"github.com/pleiad/pleiad/internal/store"
)

// CancelTask ends a running task with the error TaskCanceled, and returns the task that undoes its
// work. Both happen in one transaction, because the service that undoes the work gets a writer
// that cancels the task.
func (c *Controller) CancelTask(ctx context.Context, id string) (*model.Task, error) {
	t, err := store.Lookup(c.base.Store, store.Tasks, id, model.CodeTaskNotFound)
	if err != nil {
		return nil, err
	}
	if _, err := operation.CancelEffect(t); err != nil {
		return nil, err
	}
	switch t.Operation {
	case model.OpCreateBackup:
		s := *c.Backups
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.DiscardBackup(ctx, t.Entity.ID)
	case model.OpCreateVM:
		s := *c.VMs
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.DeleteVM(ctx, t.Entity.ID)
	case model.OpCreateDisk:
		s := *c.Disks
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.DeleteDisk(ctx, t.Entity.ID)
	case model.OpBackUpData:
		s := *c.DataBackups
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Delete(ctx, t.Entity.ID)
	case model.OpRestoreData:
		s := *c.DataRestores
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Stop(ctx, t)
	case model.OpEnterMaintenance:
		s := *c.Hosts
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.ResumeHost(ctx, t.Entity.ID)
	case model.OpTryHost:
		s := *c.Trials
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Stop(ctx, t)
	case model.OpUpdateCluster:
		return c.Clusters.Updater().Undo(ctx, c.base.Canceling(c.Clusters.Writer, id), t)
	case model.OpRunAction:
		s := *c.Actions
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Stop(ctx, t.Entity.ID)
	case model.OpRotateKeys:
		s := *c.Rotations
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Stop(ctx, t.Entity.ID)
	case model.OpTestRestore:
		s := *c.RestoreTests
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Stop(ctx, t)
	case model.OpRestartNode:
		s := *c.Servicing
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.StopWaiting(ctx, t.Entity.ID)
	case model.OpRollOutImage:
		s := *c.Upgrades
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.StopRollout(ctx, t)
	default:
		s := *c.Clusters
		s.Writer = c.base.Canceling(s.Writer, id)
		return s.Undo(ctx, t)
	}
}
