package losses

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The sorts of disks, as users call them.
const (
	dataDisk = "data disk"
	volume   = "volume"
	snapshot = "snapshot"
	disk     = "disk"
)

func nounOf(d *model.Disk) string {
	switch {
	case d.Snapshot:
		return snapshot
	case d.IsDataDisk():
		return dataDisk
	case d.ClusterID != "":
		return volume
	}
	return disk
}

// ofDisks names disks by their claims, if they have any.
func ofDisks(all []*model.Disk) things {
	return thingsOf(all, func(d *model.Disk) model.Meta {
		return model.Meta{ID: d.ID, Kind: d.Kind, Name: cmp.Or(d.Claim, d.Name)}
	})
}

// amount returns a text such as "2 volumes (30 GB)".
func amount(all []*model.Disk, noun string) string {
	size := 0
	for _, d := range all {
		size += d.CapacityGB
	}
	return fmt.Sprintf("%s (%d GB)", model.Count(len(all), noun), size)
}

func (a *assessment) disk(was, now *model.Disk) {
	if now != nil {
		dataSchedule(a, was.ID, was.BackupSchedule, now.BackupSchedule)
	}
	if was.Deleting || was.Blank || now != nil && !now.Deleting {
		return
	}

	a.in(was.ProjectID)
	defer noteUndo(a, cmp.Or(now, was).Undo)
	if was.Claim != "" {
		a.loseData(one(was.Meta), "%s %s (%d GB), which has the data of %s", nounOf(was), was.Name, was.CapacityGB, was.Claim)
		if isVolume := strings.Count(was.Claim, "/") == 2; !noteSaved(a, was.ProjectID, was.ID) && isVolume {
			a.note("No backup has its contents, so a restored cluster would miss this volume.")
		}
		return
	}

	a.loseData(one(was.Meta), "%s %s (%d GB)", nounOf(was), was.Name, was.CapacityGB)
	copies := find(a, store.Disks, "sourceId", was.ID, func(d *model.Disk) bool { return !d.Deleting })
	if isSaved := noteSaved(a, was.ProjectID, was.ID); len(copies) > 0 {
		a.note("Its snapshots and clones stay: %s.", ofDisks(copies))
	} else if !isSaved {
		a.note("It has no backup and no copy.")
	}
}

// vm leaves nodes to their clusters.
func (a *assessment) vm(was, now *model.VM) {
	if now != nil {
		dataSchedule(a, was.ID, was.BackupSchedule, now.BackupSchedule)
	}
	if was.ClusterID != "" || was.Spare || was.Deleting || now != nil && !now.Deleting {
		return
	}

	var own things
	for _, d := range was.AttachedDisks {
		if d.Kind != model.FlavorPersistentDisk {
			own.names = append(own.names, fmt.Sprintf("%s (%d GB)", d.Name, cmp.Or(d.CapacityGB, model.RootDiskGB)))
		}
	}

	a.in(was.ProjectID)
	a.loseData(one(was.Meta), "VM %s with %s: %s", was.Name, model.Count(len(own.names), disk), own)
	if !noteSaved(a, was.ProjectID, was.ID) {
		a.note("It has no backup.")
	}
	noteUndo(a, cmp.Or(now, was).Undo)
}

func (a *assessment) orphan(was, now *model.Orphan) {
	if isReleased := now != nil && (was.Held && !now.Held || now.RemoveAfter < was.RemoveAfter); isReleased {
		a.loseData(one(was.Meta), "the disks of orphan %s on host %s", was.Name, was.Host)
	}
}

func (a *assessment) host(was, now *model.Host) {
	if now != nil {
		return
	}

	titled := model.Meta{ID: was.ID, Kind: was.Kind, Name: was.Title()}
	loseKept(a, titled, func(r *model.Remains) bool { return r.Place().HostID == was.ID })
	if disks := find(a, store.Disks, "hostId", was.ID, (*model.Disk).IsSetAside); len(disks) > 0 {
		a.loseData(ofDisks(disks), "%s that clusters have set aside: %s", amount(disks, dataDisk), ofDisks(disks))
	}
}
