package changelogs

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Choose returns what restores a cluster, which may be deleted, to a time.
func (c *Core) Choose(clusterID, text string) (none model.RestorePoint, _ error) {
	target, err := model.ParseRestoreTarget(text, c.Clock())
	if err != nil {
		return none, err
	}
	all, err := c.complete(clusterID)
	if err != nil {
		return none, err
	}
	if len(all) == 0 {
		return none, model.Errorf(model.CodeBackupNotFound, "the cluster has no complete backup").WithAction("see 'pleiad cluster backup list'")
	}

	if target.Latest && all[0].SupersededBy.BackupID != "" {
		return c.restoredLast(all)
	}

	i := slices.IndexFunc(all, func(b *model.ClusterBackup) bool { return b.ReceivedTime <= target.Time })
	if i < 0 {
		return none, model.Errorf(model.CodeInvalidEntity, "time: cluster %s has no backup from before %s", all[0].ClusterName, target).
			WithAction("see 'pleiad cluster backup times %s'", all[0].ClusterName)
	}

	_, err = c.Target(all[i], target.String())
	return model.RestorePoint{Backup: *all[i], Time: target.String()}, err
}

// Last is like Choose with "latest", but also accepts a backup without a change log. The error is BackupNotFound if there is none.
func (c *Core) Last(clusterID string) (none model.RestorePoint, _ error) {
	all, err := c.complete(clusterID)
	if err != nil {
		return none, err
	}
	if len(all) == 0 {
		return none, model.ErrorOf(model.CodeBackupNotFound)
	}

	if all[0].SupersededBy.BackupID != "" {
		return c.restoredLast(all)
	}
	return c.ToEnd(all[0]), nil
}

// ToEnd returns a backup with all changes after it that were saved.
func (c *Core) ToEnd(b *model.ClusterBackup) model.RestorePoint {
	point, latest := model.RestorePoint{Backup: *b}, model.RestoreTarget{Latest: true}.String()
	if _, unsaved := c.Target(b, latest); unsaved == nil {
		point.Time = latest
	}
	return point
}

// restoredLast repeats the restore that has replaced the history of all these backups.
func (c *Core) restoredLast(all []*model.ClusterBackup) (none model.RestorePoint, _ error) {
	change, name := all[0].SupersededBy, all[0].ClusterName
	const cause = "cluster %s was restored at %s, and has saved nothing since"

	i := slices.IndexFunc(all, func(b *model.ClusterBackup) bool { return b.ID == change.BackupID })
	var err error
	if i >= 0 {
		_, err = c.Target(all[i], change.Target)
	}
	if _, isRefused := errors.AsType[*model.Error](err); i < 0 || isRefused {
		return none, model.Errorf(model.CodeStateError, cause+"; its backups have only data that it has discarded", name, timeText(change.Time)).
			WithAction("name one from 'pleiad cluster backup list', or a time from 'pleiad cluster backup times %s'", name)
	}

	warning := model.Errorf(model.CodeHistoryReplaced, cause+"; you get the data that this restore has loaded", name, timeText(change.Time)).
		WithAction("if the cluster still works, run 'pleiad cluster backup create %s' first", name)
	return model.RestorePoint{Backup: *all[i], Time: change.Target, Warnings: []model.Error{*warning}}, err
}

// Warnings says so if the end of a backup's log is not the data that its cluster had last.
func Warnings(b *model.ClusterBackup, target model.RestoreTarget) []model.Error {
	change := b.SupersededBy
	repeatsRestore := change.BackupID == b.ID && change.Target == target.String()
	if !target.Latest || change.Time == 0 || repeatsRestore {
		return nil
	}

	event := "restore"
	if change.BackupID == "" {
		event = "recovery"
	}
	const format = "the changes after backup %s end before the %s of cluster %s at %s, so they can include data that it has discarded"
	return []model.Error{*model.Errorf(model.CodeHistoryReplaced, format, b.Name, event, b.ClusterName, timeText(change.Time)).
		WithAction("for its present data, choose a later backup")}
}

// complete returns the backups of a cluster that can be restored, newest first.
func (c *Core) complete(clusterID string) ([]*model.ClusterBackup, error) {
	all, _, err := store.ClusterBackups.List(c.Store, store.Query{Index: "clusterId", Value: clusterID})
	all = slices.DeleteFunc(slices.Clone(all), func(b *model.ClusterBackup) bool { return b.State != model.StateReady })
	slices.SortFunc(all, func(a, b *model.ClusterBackup) int { return cmp.Compare(b.ID, a.ID) })
	return all, err
}
