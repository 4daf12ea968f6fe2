package ledger

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// TakeCapacity reserves the resources of each placement on its host. Spare nodes give way if necessary.
func (l *Ledger) TakeCapacity(tx *store.Tx, places []placement.Placement) error {
	for _, p := range places {
		if p.SpareID != "" { // see TakeSpares
			continue
		}
		if p.Purges { // if that is not enough, spares give way too
			if _, err := makeSpace(l, tx, p.TenantID, model.Mount{HostID: p.HostID, Name: p.Datastore}, p.Resources.Disk); err != nil {
				return cmp.Or(store.IgnoreNotFound(err), errHostFull)
			}
		}

		h, known := l.fleet.Host(p.HostID)
		u, err := HostUsages.Get(tx, p.HostID)
		if !known || err != nil || u.Closed && !p.Follows { // the host may have been deleted
			return cmp.Or(store.IgnoreNotFound(err), errHostFull)
		}
		tenant, err := tenantOf(tx, p.TenantID)
		if err != nil {
			return err
		}
		if h.UsedBy, err = usedBy(tx, h); err != nil {
			return err
		}
		for !take(tx, l, h, u, tenant, p) {
			if p.Yields {
				return errHostFull
			}
			if err := giveWay(tx, l.Store, u, makesRoom(h, u, p)); err != nil {
				return err
			}
		}
		if err := HostUsages.Put(tx, u); err != nil {
			return err
		}
		if p.Trial {
			continue
		}
		if err := keepFor(tx, h, tenant.ID); err != nil {
			return err
		}
	}
	return nil
}

// take adds a placement to a host's ledger, and reports whether it fits. Otherwise u is unchanged.
func take(r store.Reader, l *Ledger, h placement.Host, u *model.HostUsage, tenant placement.Tenant, p placement.Placement) bool {
	h.DedicatedTo, h.Occupant, h.VMs = u.DedicatedTo, u.Occupant, u.Nodes // the fleet may be stale
	after := *u
	after.Datastores = maps.Clone(u.Datastores)
	add(&after, p.Datastore, p.Resources)
	if p.IsVM() {
		after.Occupant = h.OccupantWith(p.TenantID)
		after.Nodes++
		after.Sizes, after.Devices = placement.CountSize(u.Sizes, p.Size.Name, 1), u.Devices.Add(p.Devices)
	}
	hasHardware := scarceSize(h, u, p) == "" && len(scarceDevices(h, u, p)) == 0
	if !hasHardware || !h.Admits(tenant, p.IsVM()) || !l.fits(h, &after, p.Resources.MilliCPU > 0) || !fitsShared(r, h, &after, p.Datastore) {
		return false
	}
	*u = after
	return true
}

// scarceSize returns the name of a placement's size if the host has no free machine of it, or else "".
func scarceSize(h placement.Host, u *model.HostUsage, p placement.Placement) string {
	isFree := func(s model.MachineSize) bool {
		return s.Name == p.Size.Name && (s.Count == 0 || u.Sizes[s.Name] < s.Count)
	}
	if !p.IsVM() || slices.ContainsFunc(h.Sizes, isFree) {
		return ""
	}
	return p.Size.Name
}

// scarceDevices returns the IDs of a placement's devices of which the host has too few free.
func scarceDevices(h placement.Host, u *model.HostUsage, p placement.Placement) []string {
	return slices.DeleteFunc(p.Devices.IDs(), func(id string) bool {
		return !p.IsVM() || h.HasDevices(model.Devices{id: u.Devices[id] + p.Devices[id]})
	})
}

// makesRoom returns a test for the spares whose deletion would help a placement that does not fit.
func makesRoom(h placement.Host, u *model.HostUsage, p placement.Placement) func(*model.VM) bool {
	size, devices := scarceSize(h, u, p), scarceDevices(h, u, p)
	return func(spare *model.VM) bool {
		if len(devices) > 0 {
			return slices.ContainsFunc(devices, func(id string) bool { return spare.Devices[id] > 0 })
		}
		return size == "" || spare.Size == size
	}
}

// fitsShared reports whether a datastore has room for a host's ledger and for those of the other hosts that share it.
func fitsShared(r store.Reader, h placement.Host, u *model.HostUsage, datastore string) bool {
	isShared := slices.ContainsFunc(h.Datastores, func(d placement.Datastore) bool { return d.Name == datastore && d.SharedID != "" })
	return !isShared || freeSpace(r, h, u, datastore) >= 0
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
	if h.Cap(to) != to {
		return full
	}
	for !l.fits(h, u, to.MilliCPU > v.Reserved.MilliCPU) {
		if err := giveWay(tx, l.Store, u, func(*model.VM) bool { return true }); errors.Is(err, errHostFull) {
			return full
		} else if err != nil {
			return err
		}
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
	if v.GaveWay {
		return nil
	}
	return changeUsage(tx, v.HostID, func(u *model.HostUsage) { release(u, v) })
}

func release(u *model.HostUsage, v *model.VM) {
	if u.Nodes--; u.Nodes == 0 {
		u.Occupant = ""
	}
	u.Sizes, u.Devices = placement.CountSize(u.Sizes, v.Size, -1), u.Devices.Sub(v.Devices)
	subtract(u, v.Datastore, v.Reserved)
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
