package ledger

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// DisksInUse lists disks without those that are set aside, which block neither a deletion nor maintenance.
func DisksInUse(r store.Reader, q store.Query) ([]*model.Disk, error) {
	all, _, err := store.Disks.List(r, q)
	return slices.DeleteFunc(slices.Clone(all), (*model.Disk).IsSetAside), err
}
