package ledger

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// sparesFor returns the spare nodes as a tenant's request sees them. Their order is random, so that
// concurrent requests rarely choose the same one.
func sparesFor(cache store.Reader, tenantID string) (all []placement.Spare, err error) {
	pools, _, err := store.WarmPools.List(cache, store.Query{})
	if err != nil {
		return nil, err
	}
	for _, pool := range pools {
		vms, _, err := store.VMs.List(cache, store.Query{Index: "projectId", Value: pool.ID})
		if err != nil {
			return nil, err
		}
		for _, v := range vms {
			if !canGiveWay(cache, v) {
				continue
			}
			s := placement.Spare{ID: v.ID, HostID: v.HostID, Datastore: v.Datastore, Resources: v.Reserved, Size: v.Size, Devices: v.Devices}
			if v.IsReadySpare() && cmp.Or(pool.TenantID, tenantID) == tenantID {
				s.Likeness = v.Likeness()
			}
			all = append(all, s)
		}
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, nil
}

func canGiveWay(r store.Reader, v *model.VM) bool {
	return v.Spare && !v.GaveWay && !IsFromBackup(r, v.CreatedTime)
}

// IsFromBackup reports whether a record with this creation time may come from a backup of the store.
// A tenant may have taken such a spare or warm cluster since, and it would then have that tenant's data.
func IsFromBackup(r store.Reader, created int64) bool {
	restores, _, err := store.Restores.List(r, store.Query{})
	return err != nil || slices.ContainsFunc(restores, func(restore *model.Restore) bool { return restore.MayContain(created) })
}

// giveWay deletes a spare on a host, and releases its capacity in the host's ledger u at once. New
// VMs there wait until it is gone. It returns errHostFull if the host has no spare that helps.
func giveWay(tx *store.Tx, cache store.Reader, u *model.HostUsage, helps func(*model.VM) bool) error {
	here, _, err := store.VMs.List(cache, store.Query{Index: "hostId", Value: u.HostID})
	if err != nil {
		return err
	}
	for _, known := range slices.Backward(here) { // the newest is the least likely to be ready
		if !canGiveWay(cache, known) || !helps(known) {
			continue
		}
		v, err := store.VMs.Get(tx, known.ID)
		if errors.Is(err, store.ErrNotFound) || err == nil && (!v.Spare || v.GaveWay) {
			continue
		} else if err != nil {
			return err
		}
		release(u, v)
		v.Deleting, v.GaveWay, v.Conditions = true, true, nil
		return store.VMs.Put(tx, v)
	}
	return errHostFull
}

// TakeSpares hands the spares that placement has chosen to a tenant, with their capacity and their
// addresses. It returns their records in the order of places, with nil for a node that takes none.
// The caller turns them into nodes and stores them.
func TakeSpares(tx *store.Tx, l *Ledger, places []placement.Placement, h Holder) ([]*model.VM, error) {
	var taken []*model.VM
	byPlace := make([]*model.VM, len(places))
	for i, p := range places {
		if p.SpareID == "" {
			continue
		}
		v, err := store.VMs.Get(tx, p.SpareID)
		if err != nil || !v.IsReadySpare() {
			return nil, cmp.Or(store.IgnoreNotFound(err), errHostFull)
		}
		if err := takeSpare(tx, l, v, h); err != nil {
			return nil, err
		}
		taken, byPlace[i] = append(taken, v), v
	}
	if len(taken) == 0 {
		return byPlace, nil
	}
	err := l.Transfer(tx, taken, places[0].TenantID)
	if errors.Is(err, ErrNotAdmitted) {
		err = errHostFull
	}
	return byPlace, err
}

func takeSpare(tx *store.Tx, l *Ledger, v *model.VM, h Holder) error {
	u, err := HostUsages.Get(tx, v.HostID)
	if err != nil || u.Closed {
		return cmp.Or(store.IgnoreNotFound(err), errHostFull)
	}
	var leases []model.Lease
	for _, n := range v.Networks {
		leases = append(leases, n.Lease(v.ID))
	}
	if err := TransferLeases(tx, l, leases, h); err != nil {
		return err
	}
	pool, err := store.WarmPools.Get(tx, v.ProjectID)
	if err != nil {
		return err
	}
	pool.Claimed, pool.Ready, pool.ClaimedTime = pool.Claimed+1, max(0, pool.Ready-1), l.Now()
	return store.WarmPools.Put(tx, pool)
}
