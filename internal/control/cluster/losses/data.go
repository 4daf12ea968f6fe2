package losses

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// savedIn returns the complete backups that have a disk, or a VM's root disk, newest first.
func savedIn(a *assessment, projectID, id string) []*model.DataBackup {
	all := find(a, store.DataBackups, "projectId", projectID, func(b *model.DataBackup) bool {
		return !databackups.IsRunning(b) && slices.ContainsFunc(b.Saved(), func(p model.BackupPart) bool { return p.DiskID == id })
	})
	slices.SortFunc(all, func(x, y *model.DataBackup) int { return strings.Compare(y.ID, x.ID) })
	return all
}

// noteSaved says how old the newest backup of a VM or a disk is. It reports whether there is one.
func noteSaved(a *assessment, projectID, id string) bool {
	all := savedIn(a, projectID, id)
	if len(all) > 0 {
		a.lastBackupTime = all[0].CreatedTime
		a.note("Its newest backup, %s, is %s old, and stays.", all[0].Name, a.age(all[0].CreatedTime))
	}
	return len(all) > 0
}

// noteUnsaved names the volumes whose contents no backup has.
func noteUnsaved(a *assessment, volumes []*model.Disk) {
	unsaved := slices.DeleteFunc(slices.Clone(volumes), func(d *model.Disk) bool { return len(savedIn(a, d.ProjectID, d.ID)) > 0 })
	if len(unsaved) > 0 {
		a.note("No backup has the contents of these volumes yet: %s.", ofDisks(unsaved))
	}
}

func dataBackup(a *assessment, was, now *model.DataBackup) {
	if now != nil || databackups.IsRunning(was) {
		return
	}

	a.in(was.ProjectID)
	if was.WithCluster {
		a.loseData(one(was.Meta), "the contents of its %s", model.Count(len(was.Saved()), volume))
		return
	}

	a.loseData(one(was.Meta), "backup %s of %s, which is %s old", was.Name, was.SourceName, a.age(was.CreatedTime))
	if len(savedIn(a, was.ProjectID, was.Parts[0].DiskID)) == 1 {
		a.note("It is the only backup with that data.")
	}
}

func dataSchedule(a *assessment, id string, was, now model.DataSchedule) {
	if was == now {
		return
	}

	all, err := databackups.Of(a.Store, id)
	a.check(err)
	before := databackups.Surplus(all, was)

	surplus := slices.DeleteFunc(databackups.Surplus(all, now), func(b *model.DataBackup) bool { return slices.Contains(before, b) })
	if named := thingsOf(surplus, func(b *model.DataBackup) model.Meta { return b.Meta }); len(surplus) > 0 {
		a.loseData(named, "%s: %s", model.Count(len(surplus), "scheduled backup"), named)
	}
}

func dataRestore(a *assessment, r *model.DataRestore) {
	before := len(a.losses)

	if v, err := store.VMs.Get(a.Store, r.VMID); err == nil {
		a.loseData(one(v.Meta), "all changes to VM %s since the backup", v.Name)
		if v.State == model.VMStarted {
			a.note("The VM is stopped meanwhile.")
		}
	}

	replaced := find(a, store.Disks, "projectId", r.ProjectID, func(d *model.Disk) bool {
		return slices.ContainsFunc(r.Parts, func(p model.RestoredPart) bool { return p.Replaces == d.ID })
	})
	if len(replaced) > 0 {
		a.loseData(ofDisks(replaced), "all changes to %s since the backup: %s", amount(replaced, nounOf(replaced[0])), ofDisks(replaced))
	}
	if len(replaced) > 0 && r.ClusterID != "" {
		a.note("The pods that use them are started again.")
	}

	if r.Namespace != "" && !r.Copy {
		a.lose(things{}, "the changes to those objects of namespace %s that the backup has too", r.Namespace)
	}

	if len(a.losses) > before {
		a.in(r.ProjectID)
	}
	if t, err := store.Tasks.Get(a.tx, r.ID); err == nil && tasks.HasOpenStep(t, model.StepLastBackup) {
		a.note("Pleiad backs up the present contents first, unless their host is down. If that fails, nothing changes.")
	}
}
