package losses

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// noteUndo says whether a deletion can be undone.
func noteUndo(a *assessment, u model.Undo) {
	switch {
	case !u.IsSet():
		a.note("This cannot be undone.")
	case u.Until == u.Since:
		a.note("'pleiad deleted restore NAME' undoes this for as long as the project has the data disks.")
	case u.DataDisksOnly:
		a.note("You do not own the cluster, so 'pleiad deleted restore NAME' brings it back with its data disks until %s.", timeText(u.Until))
	default:
		a.note("'pleiad deleted restore NAME' undoes this until %s, unless Pleiad needs the space sooner.", timeText(u.Until))
	}
}

// remains leaves out those that give way to another request. A deletion says that they can.
func (a *assessment) remains(was, now *model.Remains) {
	if now == nil || was.Purged != "" || now.Purged != model.PurgedOnRequest {
		return
	}

	if listed, err := store.Deleted.Get(a.Store, was.ID); err == nil {
		a.in(listed.ProjectID)
	}
	if was.Cluster == nil {
		a.loseData(ofRemains([]*model.Remains{was}), "the deleted %s (%d GB)", was.Name, was.Reserved().Disk>>30)
		return
	}

	a.loseData(ofRemains([]*model.Remains{was}), "the credentials and the history of the deleted cluster %s", was.Name)
	parts, err := ledger.Kept(a.Store, store.Query{Index: "partOf", Value: was.ID})
	if a.check(err) && len(parts) > 0 {
		a.loseData(ofRemains(parts), "its %s: %s", model.Count(len(parts), disk), ofRemains(parts))
	}
	a.note("Its backups stay, and so do the disks that its project has kept.")
}

func ofRemains(all []*model.Remains) things {
	return thingsOf(all, func(r *model.Remains) model.Meta {
		m := model.Meta{ID: r.ID, Kind: r.Entity().Kind, Name: r.Name}
		if r.Disk != nil && r.Disk.Claim != "" {
			m.Name = r.Disk.Claim
		}
		return m
	})
}

// loseKept finds the deleted VMs and disks that go with a host, a subnet or an image. They may be any tenant's, so it only counts them.
func loseKept(a *assessment, basis model.Meta, needs func(*model.Remains) bool) {
	kept := find(a, store.Remains, "", "", func(r *model.Remains) bool { return r.Purged == "" && needs(r) })
	if len(kept) > 0 {
		a.loseData(one(basis), "%d of the recently deleted VMs and disks, which cannot be restored without %s", len(kept), basis.Name)
	}
}

func (a *assessment) subnet(was, now *model.Subnet) {
	inSubnet := func(n model.VMNetwork) bool { return n.SubnetID == was.ID }
	if now == nil {
		loseKept(a, was.Meta, func(r *model.Remains) bool { return r.VM != nil && slices.ContainsFunc(r.VM.Networks, inSubnet) })
	}
}
