package ledger

import (
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// ResizeDisk sets the capacity of a disk, and takes or returns the difference in quota and
// space. The caller stores the disk.
func (l *Ledger) ResizeDisk(tx *store.Tx, d *model.Disk, capacityGB int) error {
	p, err := store.Lookup(tx, store.Projects, d.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	moreGB := capacityGB - d.CapacityGB
	more := model.Capacity{Disk: int64(moreGB) << 30}
	difference, err := quota.Parse("capacityGb", []model.QuotaLineItem{
		{Key: model.FlavorPersistentDisk + ".capacity", Value: float64(max(moreGB, -moreGB)), Unit: model.UnitGB},
	})
	if err != nil {
		return err
	}
	if moreGB <= 0 {
		err = l.ReturnQuota(p, difference.Lines())
	} else if err = ReserveQuota(p, difference); err == nil {
		err = l.checkSpace(tx, d, p.TenantID, more.Disk)
	}
	if err != nil {
		return err
	}
	d.CapacityGB = capacityGB
	for _, at := range []*model.DiskPlace{new(d.Place()), d.Left} { // ReturnDisk releases the same amount at each
		if at != nil {
			err = errors.Join(err, changeUsage(tx, at.HostID, func(u *model.HostUsage) { add(u, at.Datastore, more) }))
		}
	}
	return errors.Join(err, store.Projects.Put(tx, p))
}

// checkSpace checks that the datastore of a disk has room for more bytes.
func (l *Ledger) checkSpace(tx *store.Tx, d *model.Disk, tenantID string, more int64) error {
	if fits, err := makeSpace(l, tx, tenantID, model.Mount{HostID: d.HostID, Name: d.Datastore}, more); fits || err != nil {
		return err
	}
	return model.Errorf(model.CodeNotEnoughDatastore, "the datastore of disk %s has no room for %d GB more", d.Name, more>>30).
		With("id", d.ID).WithAction("choose a smaller capacity, or ask an operator for more space")
}
