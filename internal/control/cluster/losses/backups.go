package losses

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// complete returns the complete backups that match, oldest first.
func (a *assessment) complete(index, value string, match func(*model.ClusterBackup) bool) []*model.ClusterBackup {
	all := find(a, store.ClusterBackups, index, value, func(b *model.ClusterBackup) bool { return b.State == model.StateReady && match(b) })
	slices.SortFunc(all, func(x, y *model.ClusterBackup) int { return strings.Compare(x.ID, y.ID) })
	return all
}

func anyBackup(*model.ClusterBackup) bool { return true }

func ofBackups(all []*model.ClusterBackup) things {
	return thingsOf(all, func(b *model.ClusterBackup) model.Meta { return b.Meta })
}

func (a *assessment) noteLastBackup(cl *model.Cluster) {
	all := a.complete("clusterId", cl.ID, anyBackup)
	if len(all) == 0 {
		a.note("Cluster %s has no backup.", cl.Name)
	} else {
		newest := all[len(all)-1]
		a.lastBackupTime = newest.CreatedTime
		a.note("The newest backup of cluster %s is %s old.", cl.Name, a.age(newest.CreatedTime))
	}

	if cl.AwaitsLastBackup() {
		a.note("Pleiad takes a last backup first. If that fails, it warns and continues.")
	}
	if cl.State == model.ClusterPendingDelete && (len(all) > 0 || cl.AwaitsLastBackup()) {
		a.note("Its backups stay in the project: manual ones until you delete them, scheduled ones for 30 days.")
	}
}

func (a *assessment) backup(was, now *model.ClusterBackup) {
	if now != nil || was.State != model.StateReady {
		return
	}
	a.in(was.ProjectID)
	a.loseData(one(was.Meta), "backup %s of cluster %s, which is %s old", was.Name, was.ClusterName, a.age(was.CreatedTime))

	others := a.complete("clusterId", was.ClusterID, func(b *model.ClusterBackup) bool { return b.ID != was.ID })
	startsLog := !slices.ContainsFunc(others, func(b *model.ClusterBackup) bool { return b.LogID == was.LogID && b.ID < was.ID })
	if was.RecoverableUntil != 0 && startsLog {
		a.loseData(things{}, "the changes from %s to %s", timeText(was.ReceivedTime), timeText(was.RecoverableUntil))
	}

	if len(others) == 0 {
		a.note("It is the only backup of that cluster.")
		return
	}
	a.lastBackupTime = others[len(others)-1].CreatedTime
	a.note("The newest of the cluster's other backups is %s old.", a.age(a.lastBackupTime))
}

func (a *assessment) schedule(was, now *model.Cluster) {
	if was.BackupSchedule == now.BackupSchedule {
		return
	}
	before, err := a.Surplus(was)
	a.check(err)
	surplus, err := a.Surplus(now)
	a.check(err)

	surplus = slices.DeleteFunc(surplus, func(b *model.ClusterBackup) bool { return slices.Contains(before, b) })
	if len(surplus) > 0 {
		a.loseData(ofBackups(surplus), "%s: %s", model.Count(len(surplus), "scheduled backup"), ofBackups(surplus))
	}

	horizon := a.Now() - now.LogRetention().Milliseconds()
	beyond := a.complete("clusterId", now.ID, func(b *model.ClusterBackup) bool { return b.RecoverableUntil != 0 && b.ReceivedTime < horizon })
	if now.LogRetention() < was.LogRetention() && len(beyond) > 0 {
		a.loseData(one(now.Meta), "the changes to cluster %s before %s, because it shortens the change log", now.Name, timeText(horizon))
	}
}

func (a *assessment) backupLimit() {
	id, limit, err := buckets.LoweredLimit(a.tx)
	if !a.check(err) || id == "" {
		return
	}

	used := map[string]int64{}
	for _, b := range a.complete("", "", func(b *model.ClusterBackup) bool { return b.BucketID == id }) {
		used[b.ProjectID] += b.Size
	}

	over := find(a, store.Projects, "", "", func(p *model.Project) bool { return used[p.ID] > limit })
	if projects := thingsOf(over, func(p *model.Project) model.Meta { return p.Meta }); len(over) > 0 {
		a.loseData(projects, "the older scheduled backups of %s above the new limit: %s", model.Count(len(over), "project"), projects)
	}
}

func (a *assessment) image(was, now *model.Image) {
	if was.State != model.StateReady || now != nil && now.State != model.StatePendingDelete {
		return
	}

	loseKept(a, was.Meta, func(r *model.Remains) bool { return r.VM != nil && r.VM.SourceImageID == was.ID })
	if was.ProjectID != "" {
		a.in(was.ProjectID)
		a.loseData(one(was.Meta), "image %s, which may be the only copy of a VM", was.Name)
	}
	if was.Node == nil {
		return
	}

	twins := find(a, store.Images, "", "", func(o *model.Image) bool {
		isOther := o.ID != was.ID && o.State == model.StateReady && o.Node != nil
		return isOther && o.Node.ClusterType == was.Node.ClusterType && o.Node.Version == was.Node.Version
	})
	needing := a.complete("", "", func(b *model.ClusterBackup) bool {
		return string(b.Type) == was.Node.ClusterType && b.Version == was.Node.Version
	})
	if len(twins) == 0 && len(needing) > 0 {
		a.loseData(one(was.Meta), "the last image of version %s, which is that of %s: %s",
			was.Node.Version, model.Count(len(needing), "backup"), ofBackups(needing))
		a.note("A backup can be restored only with an image of its version, or of one to which it can be upgraded. Keep the image's file.")
	}
}

func (a *assessment) flavor(was, now *model.Flavor) {
	if now == nil {
		neededByPools(a, "flavor", was.Name, func(p model.Pool) bool {
			return was.Kind == model.FlavorVM && p.Flavor == was.Name || was.Kind == model.FlavorEphemeralDisk && p.DiskFlavor == was.Name
		})
	}
}

func (a *assessment) zone(was, now *model.Zone) {
	if now == nil {
		neededByPools(a, "availability zone", was.Name, func(p model.Pool) bool { return p.ZoneID == was.ID })
	}
}

func neededByPools(a *assessment, noun, name string, needs func(model.Pool) bool) {
	needing := a.complete("", "", func(b *model.ClusterBackup) bool { return slices.ContainsFunc(b.Pools, needs) })
	if len(needing) > 0 {
		a.lose(ofBackups(needing), "the %s %s, which the pools in %s have: %s", noun, name, model.Count(len(needing), "backup"), ofBackups(needing))
		a.note("A new cluster from such a backup must set its number of workers.")
	}
}

func (a *assessment) project(was, now *model.Project) {
	if now != nil {
		return
	}
	if left := a.complete("projectId", was.ID, anyBackup); len(left) > 0 {
		a.note("The tenant keeps %s of deleted clusters, each for 30 days after that deletion.", model.Count(len(left), "backup"))
	}
}

func (a *assessment) tenant(was, now *model.Tenant) {
	if now != nil {
		return
	}
	if left := a.complete("", "", func(b *model.ClusterBackup) bool { return b.TenantID == was.ID }); len(left) > 0 {
		a.note("Only administrators can then restore the tenant's %s of deleted clusters.", model.Count(len(left), "backup"))
	}
}
