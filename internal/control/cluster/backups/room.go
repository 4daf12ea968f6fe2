package backups

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// makeRoom returns the scheduled backups that must go so that a new one fits among the others of its
// project. The cluster whose scheduled backups take the most space gives up its oldest first. Every
// cluster keeps its newest one, unless the new backup takes its place.
//
// Manual backups get only half of the limit, because contributors, who cannot delete them, could
// otherwise leave no room for scheduled ones.
func makeRoom(b *model.ClusterBackup, others []*model.ClusterBackup, limit int64) ([]*model.ClusterBackup, *model.Error) {
	var used, manual int64
	shares := map[string]int64{b.ClusterID: min(b.Size, limit)}
	for _, o := range others {
		if used += o.Size; o.Scheduled {
			shares[o.ClusterID] += o.Size
		} else {
			manual += o.Size
		}
	}

	var dropped []*model.ClusterBackup
	older, newest := splitScheduled(others)
	for b.Size > limit-used && len(older) > 0 {
		next := slices.MaxFunc(older, func(x, y *model.ClusterBackup) int { return cmp.Compare(shares[x.ClusterID], shares[y.ClusterID]) })
		older = slices.DeleteFunc(older, func(o *model.ClusterBackup) bool { return o == next })
		dropped, used = append(dropped, next), used-next.Size
		shares[next.ClusterID] -= next.Size
	}
	if last := newest[b.ClusterID]; b.Size > limit-used && b.Scheduled && last != nil {
		dropped, used = append(dropped, last), used-last.Size
	}

	switch needed := (b.Size-1)>>20 + 1; {
	case b.Size > limit-used:
		return nil, model.Errorf(model.CodeQuotaError, "the backup needs %d MiB, the project's limit is %d MiB, and %d MiB are in use by backups that must stay",
			needed, limit>>20, used>>20).WithAction("delete backups, or ask an operator to raise --backup-limit")
	case !b.Scheduled && b.Size > limit/2-manual:
		return nil, model.Errorf(model.CodeQuotaError, "the backup needs %d MiB, the project's limit for manual backups is %d MiB, and they use %d MiB",
			needed, limit/2>>20, manual>>20).WithAction("delete manual backups, or ask an operator to raise --backup-limit")
	}
	return dropped, nil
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
