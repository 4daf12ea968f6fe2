package ledger

import (
	"errors"
	"net/netip"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// ForgetOrphan deletes the record of an orphan that is gone from its host, and releases its
// resources.
func ForgetOrphan(tx *store.Tx, id string) error {
	o, err := store.Orphans.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if o.VM != nil {
		if err := ReleaseVM(tx, o.VM); err != nil {
			return err
		}
	}
	if o.Disk != nil {
		if err := ReturnDisk(tx, o.Disk, o.Disk.Place()); err != nil {
			return err
		}
	}
	if err := store.Orphans.Delete(tx, id); err != nil || o.VM == nil {
		return err
	}
	return ReturnFloating(tx, o.VM.ClusterID, o.Leases)
}

// AbandonOtherCopy ends the move of a VM, if it has one. What may be on its second host becomes an orphan.
// The caller stores the VM.
func AbandonOtherCopy(tx *store.Tx, v *model.VM, now int64, held bool) error {
	if v.Relocation.Move == nil {
		return nil
	}
	other := v.OtherCopy()
	v.Relocation.Move = nil
	if other.InstanceID == "" {
		return ReleaseVM(tx, other)
	}
	return store.Orphans.Put(tx, &model.Orphan{
		Meta:   model.Meta{ID: other.InstanceID, Kind: "orphan", Name: v.Name, CreatedTime: now},
		HostID: other.HostID, Host: other.Host, Cause: model.OrphanNotDeleted, Since: now, RemoveAfter: now, Held: held, VM: other,
	})
}

// ReturnFloating releases the floating addresses of a deleted cluster. If a node that could hold them
// was orphaned, it may still use the addresses, so it keeps them until it is removed.
func ReturnFloating(tx *store.Tx, clusterID string, floating []model.Lease) error {
	if len(floating) == 0 {
		return nil
	}
	orphans, _, err := store.Orphans.List(tx, store.Query{Index: "clusterId", Value: clusterID})
	if err != nil {
		return err
	}
	for _, o := range orphans {
		if o.VM.Pool == "" || len(o.VM.Networks[0].Floating) > 0 {
			o.Leases = floating
			return store.Orphans.Put(tx, o)
		}
	}
	for _, l := range floating {
		if err := store.IgnoreNotFound(Leases.Delete(tx, l.Key())); err != nil {
			return err
		}
	}
	return nil
}

// HoldVM reserves a slot on the host for a VM that is missing from the store, and leases the
// VM's addresses if they are free and in our ranges. Its memory and disk usage are unknown.
// Pass the result to ReleaseVM to undo the reservation.
func (l *Ledger) HoldVM(tx *store.Tx, h *model.Host, id, name string, addresses []string) (*model.VM, error) {
	v := &model.VM{Meta: model.Meta{ID: id, Kind: "vm", Name: name}, HostID: h.ID, Host: h.Title()}
	u, err := HostUsages.Get(tx, h.ID)
	if err != nil {
		return nil, err
	}
	u.Nodes++
	u.Occupant = "" // it may belong to any tenant
	if err := HostUsages.Put(tx, u); err != nil {
		return nil, err
	}
	subnets, _, err := store.Subnets.List(l.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	for _, s := range subnets {
		for _, a := range addresses {
			if !InRange(s, a) {
				continue
			}
			lease := &model.Lease{SubnetID: s.ID, Address: a, OwnerID: id}
			taken, err := Leases.Get(tx, lease.Key())
			switch {
			case err == nil:
				l.Log.Warn("a held VM has the same address as another", "vm", id, "address", a, "other", taken.OwnerID)
				continue
			case !errors.Is(err, store.ErrNotFound):
				return nil, err
			}
			if err := Leases.Put(tx, lease); err != nil {
				return nil, err
			}
			v.Networks = append(v.Networks, model.VMNetwork{SubnetID: s.ID, IPAddress: a})
		}
	}
	return v, nil
}

// InRange reports whether an address is in a subnet's static range.
func InRange(s *model.Subnet, address string) bool {
	a, err := netip.ParseAddr(address)
	start, err1 := netip.ParseAddr(s.RangeStart)
	end, err2 := netip.ParseAddr(s.RangeEnd)
	return err == nil && err1 == nil && err2 == nil && !a.Less(start) && !end.Less(a)
}
