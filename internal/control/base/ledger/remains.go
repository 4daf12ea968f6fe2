package ledger

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// The remains of deleted VMs and disks keep their space and their addresses until a request would fail without them.

// KeepVM releases what a stopped VM has on its host, except its space. Its leases stay, because a host can refuse a second
// interface with the same address even while the first is down.
func KeepVM(tx *store.Tx, v *model.VM) error {
	for _, lease := range leasesOf(v) {
		lease.Kept = true
		if err := Leases.Put(tx, &lease); err != nil {
			return err
		}
	}

	return changeUsage(tx, v.HostID, func(u *model.HostUsage) {
		release(u, v)
		add(u, v.Datastore, model.Capacity{Disk: v.Reserved.Disk})
	})
}

// Readmit undoes KeepVM for a VM that may have a new id.
func (l *Ledger) Readmit(tx *store.Tx, v *model.VM, tenantID string) error {
	l.host(v.HostID)
	running := placement.Placement{HostID: v.HostID, TenantID: tenantID, Datastore: v.Datastore, Resources: v.Reserved}
	running.Resources.Disk = 0

	err := l.TakeCapacity(tx, []placement.Placement{running})
	if errors.Is(err, errHostFull) {
		return model.Errorf(model.CodeInsufficientCapacity, "host %s has the disks of VM %s, and cannot take the VM now", v.Host, v.Name).
			WithAction("delete another VM there, or ask an operator to make room on that host and to keep it in service")
	}
	if err != nil {
		return err
	}

	return TransferLeases(tx, l, leasesOf(v), Holder{TenantID: tenantID})
}

func leasesOf(v *model.VM) (leases []model.Lease) {
	for _, n := range v.Networks {
		if n.IPAddress != "" {
			leases = append(leases, n.Lease(v.ID))
		}
	}
	return leases
}

// Purge gives up remains, and releases what they hold at once. A reconciler then removes them from their host. Purge reports
// false if they are already purged or restored.
func Purge(tx *store.Tx, id, why string) (purged bool, _ error) {
	r, err := store.Remains.Get(tx, id)
	if err != nil || r.Purged != "" {
		return false, store.IgnoreNotFound(err)
	}

	if r.VM != nil {
		for _, lease := range leasesOf(r.VM) {
			if err := store.IgnoreNotFound(Leases.Delete(tx, lease.Key())); err != nil {
				return false, err
			}
		}
	}

	at := r.Place()
	if err := changeUsage(tx, at.HostID, func(u *model.HostUsage) { subtract(u, at.Datastore, r.Reserved()) }); err != nil {
		return false, err
	}

	r.Purged = why
	return true, errors.Join(store.Remains.Put(tx, r), store.IgnoreNotFound(store.Deleted.Delete(tx, id)))
}

// Kept returns the remains that are not purged, in the order in which they give way: the oldest first, and the newest data of
// a cluster after its other disks.
func Kept(r store.Reader, q store.Query) ([]*model.Remains, error) {
	all, _, err := store.Remains.List(r, q)
	kept := slices.DeleteFunc(slices.Clone(all), func(r *model.Remains) bool { return r.Purged != "" })

	slices.SortStableFunc(kept, func(a, b *model.Remains) int {
		return cmp.Or(cmp.Compare(a.Undo.Since, b.Undo.Since), falseFirst(a.IsNewest(), b.IsNewest()))
	})
	return kept, err
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// purgeFor purges the first remains that help a tenant's request. Those of other tenants come last.
func purgeFor(tx *store.Tx, cache store.Reader, tenantID, why string, helps func(*model.Remains) bool) (purged *model.Remains, _ error) {
	kept, err := Kept(cache, store.Query{})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(kept, func(a, b *model.Remains) int { return falseFirst(a.TenantID != tenantID, b.TenantID != tenantID) })

	for _, r := range kept {
		if !helps(r) {
			continue
		}
		if done, err := Purge(tx, r.ID, why); done || err != nil {
			return r, err
		}
	}
	return nil, nil
}

// purgeOn frees some space on a host's datastore, and reports whether it could.
func purgeOn(tx *store.Tx, cache store.Reader, tenantID string, at model.Mount) (bool, error) {
	mounts := []model.Mount{at}
	if shared := SharedDatastore(cache, at.HostID, at.Name); shared != nil {
		mounts = shared.Mounts
	}

	purged, err := purgeFor(tx, cache, tenantID, model.PurgedForSpace, func(r *model.Remains) bool {
		return slices.Contains(mounts, model.Mount{HostID: r.Place().HostID, Name: r.Place().Datastore})
	})
	return purged != nil, err
}

// RoomInterval is how often a new VM or disk looks whether what has given way to it is gone.
const RoomInterval = 200 * time.Millisecond

// AwaitsPurge reports whether a host, or a datastore of it, still has remains whose space or address has been given away.
func AwaitsPurge(r store.Reader, hostID, datastore string) bool {
	leaving, _, _ := store.Remains.List(r, store.Query{Index: "gaveWay", Value: "true"}) // fails only for an unknown index
	return slices.ContainsFunc(leaving, func(kept *model.Remains) bool {
		at, shared := kept.Place(), SharedDatastore(r, hostID, datastore)
		return at.HostID == hostID || shared != nil && slices.Contains(shared.Mounts, model.Mount{HostID: at.HostID, Name: at.Datastore})
	})
}

// freeSpace returns the unreserved bytes of a datastore. u is the host's ledger, and need not be stored yet.
func freeSpace(r store.Reader, h placement.Host, u *model.HostUsage, datastore string) int64 {
	i := slices.IndexFunc(h.Datastores, func(d placement.Datastore) bool { return d.Name == datastore })
	if i < 0 {
		return 0
	}

	free := h.Datastores[i].Capacity - u.Datastores[datastore]
	if id := h.Datastores[i].SharedID; id != "" {
		if stored, err := HostUsages.Get(r, h.ID); err == nil {
			free -= sharedUsage(r, id) - stored.Datastores[datastore]
		}
	}
	return free
}

// makeSpace purges remains until a datastore has room for more bytes, and reports whether it has. The caller must abort the
// transaction otherwise.
func makeSpace(l *Ledger, tx *store.Tx, tenantID string, at model.Mount, more int64) (bool, error) {
	h, _ := l.host(at.HostID)
	for {
		u, err := HostUsages.Get(tx, at.HostID)
		if err != nil {
			return false, err
		}
		if freeSpace(tx, h, u, at.Name) >= more {
			return true, nil
		}

		if purged, err := purgeOn(tx, l.Store, tenantID, at); !purged || err != nil {
			return false, err
		}
	}
}

// overRemains runs a placement that has failed again, with the space of all remains.
func overRemains(l *Ledger, r placement.Request, place func(placement.Request) ([]placement.Placement, error)) []placement.Placement {
	kept, _ := Kept(l.Store, store.Query{}) // fails only for an unknown index
	if len(kept) == 0 || r.Yields || r.InAdvance {
		return nil
	}

	r.Spares = slices.Clone(r.Spares)
	for _, k := range kept {
		at := k.Place()
		r.Spares = append(r.Spares, placement.Spare{ID: k.ID, HostID: at.HostID, Datastore: at.Datastore, Resources: k.Reserved()})
	}

	places, _ := place(r) // the first error is the one to report
	for i := range places {
		places[i].Purges = true
	}
	return places
}

// reclaim purges a deleted VM, and returns its addresses in a subnet. It returns none if no such VM is left.
func reclaim(tx *store.Tx, cache store.Reader, subnetID, tenantID string) ([]model.Lease, error) {
	elsewhere := func(l model.Lease) bool { return l.SubnetID != subnetID || l.HostAssigned }
	inSubnet := func(r *model.Remains) []model.Lease {
		if r == nil || r.VM == nil {
			return nil
		}
		return slices.DeleteFunc(leasesOf(r.VM), elsewhere)
	}

	purged, err := purgeFor(tx, cache, tenantID, model.PurgedForAddress, func(r *model.Remains) bool { return len(inSubnet(r)) > 0 })
	return inSubnet(purged), err
}
