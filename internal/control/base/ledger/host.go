package ledger

import (
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// TakeCapacity reserves the resources of each placement on its host.
func (l *Ledger) TakeCapacity(tx *store.Tx, places []placement.Placement) error {
	shared := map[string]int64{} // capacity of the shared datastores that are used
	for _, p := range places {
		h, ok := l.fleet.Host(p.HostID)
		if !ok {
			return errHostFull
		}
		u, err := HostUsages.Get(tx, p.HostID)
		if errors.Is(err, store.ErrNotFound) {
			return errHostFull // the host was deleted
		} else if err != nil {
			return err
		}
		tenant, err := tenantOf(tx, p.TenantID)
		if err != nil {
			return err
		}
		h.DedicatedTo, h.Occupant, h.VMs = u.DedicatedTo, u.Occupant, u.Nodes // the fleet may be stale
		if u.Closed || !h.Admits(tenant, p.IsVM()) {
			return errHostFull
		}
		add(u, p.Datastore, p.Resources)
		if p.IsVM() {
			u.Occupant = h.OccupantWith(p.TenantID)
			u.Nodes++
		}
		if !l.fits(h, u, p.Resources.MilliCPU > 0) {
			return errHostFull
		}
		if err := HostUsages.Put(tx, u); err != nil {
			return err
		}
		for _, d := range h.Datastores {
			if d.Name == p.Datastore && d.SharedID != "" {
				shared[d.SharedID] = max(shared[d.SharedID], d.Capacity)
			}
		}
	}
	for id, capacity := range shared {
		if sharedUsage(tx, id) > capacity {
			return errHostFull
		}
	}
	return nil
}

// fits reports whether a usage is within a host's capacity. CPU counts only if it grows, because
// an operator can lower the overcommitment below what is in use.
func (l *Ledger) fits(h placement.Host, u *model.HostUsage, moreCPU bool) bool {
	h.CPUOvercommit = l.overcommit(h.ID) // the fleet may be stale
	if moreCPU && u.Used.MilliCPU > h.VirtualMilliCPU() {
		return false
	}
	if u.Used.Memory > h.Capacity.Memory || (h.MaxVMs > 0 && u.Nodes > h.MaxVMs) {
		return false
	}
	for _, d := range h.Datastores {
		if u.Datastores[d.Name] > d.Capacity {
			return false
		}
	}
	return true
}

// Resize changes what a VM reserves on its host, if the host has room.
func (l *Ledger) Resize(tx *store.Tx, v *model.VM, to model.Capacity) error {
	full := model.Errorf(model.CodeInsufficientCapacity, "host %s has no room for a larger VM %s", v.Host, v.Name).
		With("id", v.ID).WithAction("choose a smaller flavor, or create another VM and attach the disks to it")
	h, known := l.host(v.HostID)
	u, err := HostUsages.Get(tx, v.HostID)
	if errors.Is(err, store.ErrNotFound) || err == nil && !known {
		return full
	} else if err != nil {
		return err
	}
	u.Used = u.Used.Sub(v.Reserved).Add(to)
	if !l.fits(h, u, to.MilliCPU > v.Reserved.MilliCPU) || h.Cap(to) != to {
		return full
	}
	return HostUsages.Put(tx, u)
}

// host returns a host of the fleet.
func (l *Ledger) host(id string) (placement.Host, bool) {
	if _, known := l.fleet.Host(id); !known { // the server has just started
		l.readHost(id)
	}
	return l.fleet.Host(id)
}

// OpenHost creates the ledger of a new host.
func OpenHost(tx *store.Tx, h *model.Host) error {
	return HostUsages.Put(tx, &model.HostUsage{HostID: h.ID, DedicatedTo: h.TenantID})
}

// CloseHost forbids or allows placing VMs on a host. It writes the host's ledger, so it is
// serialized with concurrent placements.
func CloseHost(tx *store.Tx, hostID string, closed bool) error {
	u, err := HostUsages.Get(tx, hostID)
	if err != nil {
		return err
	}
	u.Closed = closed
	return HostUsages.Put(tx, u)
}

// changeUsage changes a host's ledger. A host that is gone has none.
func changeUsage(tx *store.Tx, hostID string, change func(*model.HostUsage)) error {
	u, err := HostUsages.Get(tx, hostID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	change(u)
	return HostUsages.Put(tx, u)
}

// ReturnDisk releases the space that a persistent disk reserves at a location.
func ReturnDisk(tx *store.Tx, d *model.Disk, at model.DiskPlace) error {
	return changeUsage(tx, at.HostID, func(u *model.HostUsage) { subtract(u, at.Datastore, d.Reserved()) })
}

// ReleaseVM releases a VM's addresses and host capacity.
func ReleaseVM(tx *store.Tx, v *model.VM) error {
	for _, n := range v.Networks {
		l := model.Lease{SubnetID: n.SubnetID, Address: n.IPAddress}
		if err := store.IgnoreNotFound(Leases.Delete(tx, l.Key())); err != nil {
			return err
		}
	}
	return changeUsage(tx, v.HostID, func(u *model.HostUsage) {
		if u.Nodes--; u.Nodes == 0 {
			u.Occupant = ""
		}
		subtract(u, v.Datastore, v.Reserved)
	})
}

func add(u *model.HostUsage, datastore string, c model.Capacity) {
	u.Used = u.Used.Add(c)
	if datastore == "" {
		return
	}
	if u.Datastores == nil {
		u.Datastores = map[string]int64{}
	}
	u.Datastores[datastore] += c.Disk
}

func subtract(u *model.HostUsage, datastore string, c model.Capacity) {
	u.Used = u.Used.Sub(c)
	if datastore == "" || u.Datastores == nil {
		return
	}
	u.Datastores[datastore] -= c.Disk
	if u.Datastores[datastore] == 0 {
		delete(u.Datastores, datastore)
	}
}
