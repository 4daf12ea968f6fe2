// Package contents ties the contents of a cluster's volumes to the cluster's own backups and restores.
//
// The contents are a data backup with the same id. It begins when the cluster's own state is stored, which is READY from
// then on. So large volumes delay no restore and no later backup, and their failure loses nothing else.
package contents

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Core works in the transactions of package backups.
type Core struct {
	*databackups.Core
	// ConcludeLast lets the deletion or the restore continue that has waited for a backup.
	ConcludeLast func(tx *store.Tx, cl *model.Cluster, b *model.ClusterBackup, cause *model.Error) error
}

// Begin has the volumes saved for a backup whose file is stored, if it includes any. It reports whether the cluster
// must keep waiting for them.
func (c *Core) Begin(tx *store.Tx, b *model.ClusterBackup) (waits bool, _ error) {
	cl, err := store.Clusters.Get(tx, b.ClusterID)
	if err != nil {
		return false, err
	}

	present, err1 := databackups.Volumes(c.Store, cl.ID)
	earlier, err2 := databackups.Of(c.Store, cl.ID)
	if err := errors.Join(err1, err2); err != nil {
		return false, err
	}

	running := cl.Backup
	switch isRoutine := b.Scheduled && !running.Last; {
	case len(present) == 0, isRoutine && running.SkipsVolumes:
		return false, withdrawCondition(tx, cl)
	case running.SkipsVolumes, c.Repositories.IsOff(), isRoutine && slices.ContainsFunc(earlier, databackups.IsRunning):
		return false, nil
	}

	if err := databackups.Begin(tx, c.newFor(cl, b)); err != nil {
		return false, err
	}
	if err := c.ChangeOpen(tx, b.ID, model.OpCreateBackup, c.addStep); err != nil || !running.Last {
		return false, err
	}

	running.SavesVolumes = true
	return true, store.Clusters.Put(tx, cl)
}

func (c *Core) newFor(cl *model.Cluster, b *model.ClusterBackup) *model.DataBackup {
	data := c.New(cl.ProjectID, cl.Meta, cl.Name)
	data.ID, data.Name, data.Scheduled = b.ID, b.Name, b.Scheduled
	data.ClusterID, data.WithCluster, data.TaskID = cl.ID, true, cl.Backup.TaskID

	if cl.Backup.Last && data.TaskID == "" {
		data.TaskID, data.Precedes = cl.TaskID, b.Precedes
	}
	return data
}

func withdrawCondition(tx *store.Tx, cl *model.Cluster) error {
	i := slices.IndexFunc(cl.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionVolumesBackedUp })
	if i < 0 {
		return nil
	}

	cl.Conditions = slices.Delete(cl.Conditions, i, i+1)
	return store.Clusters.Put(tx, cl)
}

func (c *Core) addStep(t *model.Task) {
	tasks.SetStep(t, model.OpCreateBackup, model.TaskCompleted, "", nil, c.Now())
	step := model.Step{Sequence: len(t.Steps), Operation: model.OpBackUpData, State: model.TaskQueued, QueuedTime: c.Now()}
	t.Steps = append(t.Steps, step)
}

// End implements databackups.Core.Ended. A failure is only a warning, because the cluster's own state is saved.
func (c *Core) End(tx *store.Tx, data *model.DataBackup, cause *model.Error) error {
	warnings, summary := data.Warnings, databackups.Summary(data)
	if cause != nil {
		warning := model.Errorf(cause.Code, "the backup does not have the contents of the volumes: %s", cause.Message)
		warnings, summary = []model.Error{*warning.WithAction("%s", cause.Action)}, "skipped"
	}

	err := c.ChangeOpen(tx, data.ID, model.OpCreateBackup, func(t *model.Task) {
		t.Steps[len(t.Steps)-1].Warnings = warnings
		tasks.SetStep(t, model.OpBackUpData, model.TaskCompleted, summary, nil, c.Now())
		tasks.Finish(t, c.Now())
	})
	if err != nil {
		return err
	}

	cl, err := store.Clusters.Get(tx, data.ClusterID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	switch {
	case cl.Backup != nil && cl.Backup.BackupID == data.ID:
		err = c.endLast(tx, cl, data, warnings)
	case cause == nil || cause.Code != model.CodeTaskCanceled:
		cl.Conditions = model.SetCondition(cl.Conditions, c.condition(data, warnings))
	}
	if err != nil {
		return err
	}
	return store.Clusters.Put(tx, cl)
}

func (c *Core) endLast(tx *store.Tx, cl *model.Cluster, data *model.DataBackup, warnings []model.Error) error {
	err := databackups.ChangeTask(tx, cl.TaskID, func(t *model.Task) { t.Steps[0].Warnings = append(t.Steps[0].Warnings, warnings...) })
	if err != nil {
		return err
	}

	err = c.ConcludeLast(tx, cl, &model.ClusterBackup{Meta: data.Meta}, nil)
	cl.Backup = nil
	return err
}

func (c *Core) condition(data *model.DataBackup, warnings []model.Error) model.Condition {
	condition := model.Condition{Type: model.ConditionVolumesBackedUp, Time: c.Now()}
	if len(warnings) == 0 {
		condition.Status, condition.Reason, condition.Message = "True", "Completed", "backup "+data.Name+" has their contents"
		return condition
	}

	first := warnings[0]
	condition.Status, condition.Reason, condition.Message, condition.Action = "False", string(first.Code), first.Message, first.Action
	return condition
}

// Abort ends a backup of volumes that is still running.
func (c *Core) Abort(tx *store.Tx, id string, cause *model.Error) error {
	data, err := store.DataBackups.Get(tx, id)
	if err != nil || !databackups.IsRunning(data) {
		return store.IgnoreNotFound(err)
	}
	return c.Remove(tx, id, cause)
}

// Delete deletes the contents in a backup. why is nil unless a user has asked. The error is then StateError while they are being saved.
func (c *Core) Delete(tx *store.Tx, id string, why *model.Error) error {
	if data, err := store.DataBackups.Get(tx, id); err == nil && databackups.IsRunning(data) && why == nil {
		return model.Errorf(model.CodeStateError, "backup %s is still saving volumes", data.Name)
	}
	return c.Remove(tx, id, why)
}

// Needed returns the ids of the backups with the newest contents of a volume that still exists. They outlast the
// schedule, or a failure that nobody notices would soon leave no contents at all.
func Needed(r store.Reader, clusterID string) (ids []string, _ error) {
	all, err := databackups.Of(r, clusterID)
	seen := map[string]bool{}

	for _, data := range all {
		if !data.WithCluster || databackups.IsRunning(data) {
			continue
		}

		for _, p := range data.Saved() {
			if _, err := store.Disks.Get(r, p.DiskID); err == nil && !seen[p.DiskID] {
				ids = append(ids, data.ID)
			}
			seen[p.DiskID] = true
		}
	}
	return slices.Compact(ids), err
}
