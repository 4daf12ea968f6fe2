package backups

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/projectrules"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// SetBackupSchedule replaces a cluster's schedule.
func (s *Service) SetBackupSchedule(ctx context.Context, clusterID string, schedule model.BackupSchedule) (*model.Task, error) {
	if err := schedule.Validate(); err != nil {
		return nil, err
	}

	task := s.CompletedTask("SET_BACKUP_SCHEDULE", model.Entity{ID: clusterID, Kind: "cluster"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, clusterID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		k, image, err := s.restorer(cl)
		if err != nil {
			return err
		}

		described, err := s.Clusters.Types().Describe(cl)
		if err != nil {
			return err
		}
		asksForTests := schedule.TestIntervalMinutes != 0 && schedule.TestIntervalMinutes != cl.BackupSchedule.TestIntervalMinutes
		if asksForTests && !described.Has(model.FeatureRestoreTests) {
			return model.NoRestoreTests(cl)
		}

		before, wasTested := cl.Clone(), cl.RestoreTestInterval() > 0
		switch hasLog := k.BackupMethod(image).Log; {
		case hasLog:
			cl.Reschedule(schedule)
		case schedule.RetentionMinutes == 0 || schedule.RetentionMinutes == cl.BackupSchedule.RetentionMinutes:
			cl.BackupSchedule = schedule
		default:
			return model.Errorf(model.CodeUnsupported, "retentionMinutes: cluster %s has no change log", cl.Name).
				WithAction("leave out the retention, and choose the number of backups to keep")
		}

		own, _ := k.(kind.Kind) // it is the cluster's kind
		if err := projectrules.CheckChange(tx, own, before, cl); err != nil {
			return err
		}

		if wasTested && cl.RestoreTestInterval() == 0 { // nothing would update it
			cl.Conditions = slices.DeleteFunc(cl.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionRestoreTested })
		}

		if err := tasks.SetProject(tx, task, cl.ProjectID); err != nil {
			return err
		}
		if err := store.Clusters.Put(tx, cl); err != nil {
			return err
		}
		return history.PutTask(tx, task)
	})
}
