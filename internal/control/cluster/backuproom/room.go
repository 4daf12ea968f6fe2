// Package backuproom decides which backups of a project make way for a new one.
package backuproom

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
)

// Make returns the scheduled backups that must go so that a new one fits among the others of its
// project. The cluster whose scheduled backups take the most space gives up its oldest first. Every
// cluster keeps its newest one, unless the new backup takes its place.
//
// Manual backups get only half of the limit, because contributors, who cannot delete them, could
// otherwise leave no room for scheduled ones. If the project has change logs, older backups leave
// them a quarter.
func Make(b *model.ClusterBackup, others []*model.ClusterBackup, limit int64) ([]*model.ClusterBackup, *model.Error) {
	u := usage{shares: map[string]int64{b.ClusterID: min(b.Size, limit)}, increments: map[string]int{b.BaseID: 1}}
	for _, o := range others {
		u.add(o, 1)
	}
	aim := limit
	if hasLog := func(o *model.ClusterBackup) bool { return o.LogID != "" }; hasLog(b) || slices.ContainsFunc(others, hasLog) {
		aim -= limit / 4
	}
	older, newest := splitScheduled(others)
	u.dropDownTo(aim-b.Size, older)
	if last := newest[b.ClusterID]; b.Scheduled && last != nil {
		u.dropDownTo(limit-b.Size, append(older, last))
	}

	switch needed := (b.Size-1)>>20 + 1; {
	case b.Size > limit-u.total:
		return nil, model.Errorf(model.CodeQuotaError, "the backup needs at least %d MiB, the project's limit is %d MiB, and %d MiB are in use by backups that must stay",
			needed, limit>>20, u.total>>20).WithAction("delete backups, or ask an operator to %s", buckets.LimitAdvice(b.BucketID))
	case !b.Scheduled && b.Size > limit/2-u.manual:
		return nil, model.Errorf(model.CodeQuotaError, "the backup needs at least %d MiB, the project's limit for manual backups is %d MiB, and they use %d MiB",
			needed, limit/2>>20, u.manual>>20).WithAction("delete manual backups, or ask an operator to %s", buckets.LimitAdvice(b.BucketID))
	}
	return u.dropped, nil
}

// usage adds up a project's backups.
type usage struct {
	total, manual int64
	shares        map[string]int64 // of scheduled backups, by cluster
	increments    map[string]int   // by the id of their base
	dropped       []*model.ClusterBackup
}

// add counts a backup with the sign 1, and takes it out with -1.
func (u *usage) add(b *model.ClusterBackup, sign int) {
	size := b.Size * int64(sign)
	u.total += size
	u.increments[b.BaseID] += sign
	if b.Scheduled {
		u.shares[b.ClusterID] += size
	} else {
		u.manual += size
	}
}

// dropDownTo drops candidates until the total is small enough. A full backup goes only after its increments.
func (u *usage) dropDownTo(total int64, candidates []*model.ClusterBackup) {
	stays := func(b *model.ClusterBackup) bool { return u.increments[b.ID] > 0 || slices.Contains(u.dropped, b) }
	for u.total > total {
		free := slices.DeleteFunc(slices.Clone(candidates), stays)
		if len(free) == 0 {
			return
		}
		next := slices.MaxFunc(free, func(x, y *model.ClusterBackup) int { return cmp.Compare(u.shares[x.ClusterID], u.shares[y.ClusterID]) })
		u.add(next, -1)
		u.dropped = append(u.dropped, next)
	}
}

// splitScheduled returns the newest complete scheduled backup of each cluster, and the older ones with
// the oldest of each cluster first.
func splitScheduled(all []*model.ClusterBackup) (older []*model.ClusterBackup, newest map[string]*model.ClusterBackup) {
	newest = map[string]*model.ClusterBackup{}
	for _, b := range slices.SortedFunc(slices.Values(all), func(x, y *model.ClusterBackup) int { return cmp.Compare(x.ID, y.ID) }) {
		if !b.Scheduled || b.State != model.StateReady {
			continue
		}
		if previous := newest[b.ClusterID]; previous != nil {
			older = append(older, previous)
		}
		newest[b.ClusterID] = b
	}
	return older, newest
}
