package disks

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// keep takes the place of a disk's removal from its host. Its space stays reserved.
func keep(tx *store.Tx, d *model.Disk) error {
	_, err := store.Projects.Get(tx, d.ProjectID)
	if errors.Is(err, store.ErrNotFound) { // it was set aside, and did not keep its project from being deleted; a sweep removes it
		return ledger.ReturnDisk(tx, d, d.Place())
	}

	listed := model.Deleted{ProjectID: d.ProjectID, Claim: d.Claim, Owners: d.FormerOwners}
	kept := *d
	kept.Deleting, kept.Undo, kept.Conditions, kept.SetAsideUntil = false, model.Undo{}, nil, 0
	kept.HeldBy, kept.Scratch = "", model.Scratch{}
	kept.Left = nil // nothing refers to it any more, so a sweep removes it

	return undo.Keep(tx, &model.Remains{ID: d.ID, Name: d.Name, Undo: d.Undo, Disk: &kept}, listed)
}

// partOf prepares a disk to be kept with its deleted cluster, if the deletion keeps it.
func partOf(cl *model.Cluster, d *model.Disk) {
	u := cl.Undo
	isKept := u.Until > u.Since && (d.IsDataDisk() || !u.DataDisksOnly)
	if isKept && d.HasData() && d.State == model.DiskDetached {
		u.PartOf = cl.ID
		d.Undo, d.Former = u, formerOf(cl, d)
	}
}

// formerOf returns what a restore of a deleted cluster must know about a disk. It is zero for one without the cluster's present data.
func formerOf(cl *model.Cluster, d *model.Disk) model.FormerCluster {
	isCurrent := d.HasData() && d.Data.Generation == cl.DataGeneration
	if !cl.Undo.IsSet() || d.IsDataDisk() && !isCurrent {
		return model.FormerCluster{}
	}
	return model.FormerCluster{ID: cl.ID, DataDisk: d.IsDataDisk(), Group: d.Data.Group}
}

// Former returns the disks that a deleted cluster can get back: those that are kept with it, and those that its project has.
func Former(r store.Reader, clusterID string) ([]*model.Disk, error) {
	left, _, err := store.Disks.List(r, store.Query{Index: "former", Value: clusterID})
	if err != nil {
		return nil, err
	}
	all := slices.DeleteFunc(slices.Clone(left), func(d *model.Disk) bool { return d.Deleting })

	parts, err := ledger.Kept(r, store.Query{Index: "partOf", Value: clusterID})
	for _, part := range parts {
		if part.Disk.Former.ID == clusterID {
			all = append(all, part.Disk)
		}
	}
	return all, err
}

// Reclaim takes a disk for a project, from the remains or from the project that has it, and charges its quota. The caller stores it.
func Reclaim(tx *store.Tx, l *ledger.Ledger, id, projectID string) (*model.Disk, error) {
	d, err := store.Disks.Get(tx, id)
	if errors.Is(err, store.ErrNotFound) {
		return reclaimKept(tx, id, projectID)
	}
	if err != nil {
		return nil, err
	}

	if len(d.VMs) > 0 {
		return nil, StateError(d, opAssign, "it is in use").With("vm", d.VMs[0]).WithAction("detach it first")
	}
	if err := checkSteady(d, opAssign); err != nil {
		return nil, err
	}

	from, err := store.Projects.Get(tx, d.ProjectID)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(l.ReturnQuota(from, d.Cost), store.Projects.Put(tx, from)); err != nil {
		return nil, err
	}
	return d, chargeAgain(tx, d, projectID)
}

// reclaimKept changes nothing if the quota is short.
func reclaimKept(tx *store.Tx, id, projectID string) (*model.Disk, error) {
	r, err := store.Remains.Get(tx, id)
	if err != nil {
		return nil, undo.Gone(id)
	}

	d := *r.Disk
	if err := chargeAgain(tx, &d, projectID); err != nil {
		return nil, err
	}

	_, err = undo.Take(tx, id)
	return &d, err
}

// chargeAgain is like charge, but does not need the disk's flavor if it still knows its cost.
func chargeAgain(tx *store.Tx, d *model.Disk, projectID string) error {
	if d.ProjectID = projectID; len(d.Cost) == 0 {
		return charge(tx, d)
	}

	p, err := store.Lookup(tx, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	cost, err := quota.Parse("cost", d.Cost)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}

	return store.Projects.Put(tx, p)
}
