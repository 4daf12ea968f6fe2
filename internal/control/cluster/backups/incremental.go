package backups

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// An incremental backup always builds on a full one. So a restore reads at most two files, and any
// incremental backup can be deleted.

// maxBaseAge is the age at which a full backup gets no further increments.
const maxBaseAge = 7 * 24 * time.Hour

// chooseBase returns the full backup that a new one should build on, or nil. all are the cluster's
// backups, newest first. Scheduled and manual backups never build on each other, so that each kind
// can be deleted by its own rules.
func chooseBase(cl *model.Cluster, b *model.ClusterBackup, all []*model.ClusterBackup) *model.ClusterBackup {
	all = slices.DeleteFunc(slices.Clone(all), func(o *model.ClusterBackup) bool { return o.State != model.StateReady || o.Scheduled != b.Scheduled })
	increments := slices.IndexFunc(all, func(o *model.ClusterBackup) bool { return o.BaseID == "" })
	if increments < 0 {
		return nil
	}
	base := all[increments]
	lastFailed := model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Status != "True" && !showsOverdue(cl)
	tested := model.ConditionOf(cl.Conditions, model.ConditionRestoreTested)
	switch {
	case lastFailed: // its base may have been the cause
	case tested.Status == "False" && base.CreatedTime <= tested.Time:
	case b.LogID == "" || base.LogID != b.LogID: // the cluster may have other data now
	case b.CreatedTime-base.CreatedTime >= maxBaseAge.Milliseconds():
	case b.Scheduled && increments+1 >= cl.BackupSchedule.Kept():
	case b.Scheduled && increments > 0 && all[0].Size > base.Size/2:
	default:
		return base
	}
	return nil
}

// baseID returns the id of a draft's base, or "". Only the node that took a backup can build on it.
func (c *Core) baseID(tx *store.Tx, cl *model.Cluster, d draft) (string, error) {
	all, err := newestFirst(c.Store, cl.ID)
	base := chooseBase(cl, d.backup, all)
	if err != nil || base == nil {
		return "", err
	}
	hidden, err := Secrets.Get(tx, base.ID)
	if err != nil || hidden.NodeID != d.hidden.NodeID {
		return "", store.IgnoreNotFound(err)
	}
	return base.ID, nil
}

// checkNoIncrements returns StateError if other backups build on one.
func checkNoIncrements(tx *store.Tx, b *model.ClusterBackup) error {
	if b.LogID == "" || b.BaseID != "" {
		return nil
	}
	all, err := newestFirst(tx, b.ClusterID)
	all = slices.DeleteFunc(all, func(o *model.ClusterBackup) bool { return o.BaseID != b.ID })
	if err != nil || len(all) == 0 {
		return err
	}
	return model.Errorf(model.CodeStateError, "backup %s is the base of %s", b.Name, model.Count(len(all), "incremental backup")).
		WithAction("delete each of them first, as with 'pleiad cluster backup delete %s'", all[0].Name)
}

func newestFirst(r store.Reader, clusterID string) ([]*model.ClusterBackup, error) {
	all, _, err := store.ClusterBackups.List(r, store.Query{Index: "clusterId", Value: clusterID})
	return slices.SortedFunc(slices.Values(all), func(a, b *model.ClusterBackup) int { return cmp.Compare(b.ID, a.ID) }), err
}
