package placement

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/model"
)

// Fleet holds all hosts, by id and by zone. The hosts of a zone are in a slice, so that
// random ones can be picked.
type Fleet struct {
	policy Policy

	mu     sync.RWMutex
	byID   map[string]*entry
	zones  []*zone          // sorted by name
	shared map[string]int64 // reserved bytes of shared datastores, by SharedID
}

// entry is a host of the fleet. The fleet owns its slices.
type entry struct {
	Host
	// milliCPU is the CPU capacity including overcommitment.
	milliCPU int64
	zone     *zone
	// index is the position in zone.hosts.
	index int
}

type zone struct {
	name  string
	hosts []*entry
}

// NewFleet returns an empty fleet. A CPUOvercommit below 1 means 1.
func NewFleet(policy Policy) *Fleet {
	policy.CPUOvercommit = max(policy.CPUOvercommit, 1)
	return &Fleet{policy: policy, byID: map[string]*entry{}, shared: map[string]int64{}}
}

// Set adds a host, or replaces everything known about it, including its usage.
func (f *Fleet) Set(h Host) {
	h.Tags = slices.Clone(h.Tags)
	h.Formats = slices.Clone(h.Formats)
	h.Networks = slices.Clone(h.Networks)
	h.Images = slices.Clone(h.Images)
	h.Datastores = slices.Clone(h.Datastores)

	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.byID[h.ID]
	if e != nil && e.zone.name != h.Zone {
		f.remove(e)
		e = nil
	}
	if e == nil {
		z := f.zoneNamed(h.Zone)
		e = &entry{zone: z, index: len(z.hosts)}
		z.hosts = append(z.hosts, e)
		f.byID[h.ID] = e
	}
	e.Host = h
	for _, s := range h.Datastores {
		if s.SharedID != "" {
			f.shared[s.SharedID] = s.Used
		}
	}
	h.CPUOvercommit = cmp.Or(h.CPUOvercommit, f.policy.CPUOvercommit)
	e.milliCPU = h.VirtualMilliCPU()
}

// zoneNamed returns the zone and creates it if necessary.
func (f *Fleet) zoneNamed(name string) *zone {
	i, found := slices.BinarySearchFunc(f.zones, name, func(z *zone, name string) int { return strings.Compare(z.name, name) })
	if !found {
		f.zones = slices.Insert(f.zones, i, &zone{name: name})
	}
	return f.zones[i]
}

// Remove removes a host if it exists.
func (f *Fleet) Remove(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.byID[id]; e != nil {
		f.remove(e)
	}
}

func (f *Fleet) remove(e *entry) {
	delete(f.byID, e.ID)
	z := e.zone
	last := len(z.hosts) - 1
	z.hosts[e.index] = z.hosts[last]
	z.hosts[e.index].index = e.index
	z.hosts[last] = nil
	z.hosts = z.hosts[:last]
	if last == 0 {
		f.zones = slices.DeleteFunc(f.zones, func(other *zone) bool { return other == z })
	}
}

// Len returns the number of hosts.
func (f *Fleet) Len() int {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return len(f.byID)
}

// Host returns the fleet's record of a host.
func (f *Fleet) Host(id string) (Host, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	e := f.byID[id]
	if e == nil {
		return Host{}, false
	}
	h := e.Host
	h.Datastores = slices.Clone(h.Datastores) // the only slice that is changed in place
	return h, true
}

// Choose finds a place for each node of the request, in the order of the request, and reserves
// nothing. With a nil source it examines all hosts and breaks ties by taking the first.
//
// The error is a *model.Error that says how many hosts failed which filter. Its code is
// NotEnoughCpuResource, NotEnoughMemoryResource, NotEnoughDatastoreCapacity or HostLimits,
// or InsufficientCapacity if several of these apply; UnfullfillableAffinities if no host
// matches the requested hosts, zones, tags and separation; Unsupported if no host has a
// capability that a node needs; or NoSuchResource if no host has the network, can run the image or
// has the devices or a size that is large enough, or there are no hosts.
func (f *Fleet) Choose(r Request, source rand.Source) ([]Placement, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.choose(r, source)
}

// Place chooses and reserves places in one step, so that no other call can take them in between.
func (f *Fleet) Place(r Request, source rand.Source) ([]Placement, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	places, err := f.choose(r, source)
	if err != nil {
		return nil, err
	}
	for _, p := range places {
		if p.SpareID == "" {
			f.take(f.byID[p.HostID], p, 1)
		}
	}
	return places, nil
}

// Reserve reserves a placement that was chosen before. The error is a *model.Error:
// HostNotFound, or a shortage that has arisen since.
func (f *Fleet) Reserve(p Placement) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.byID[p.HostID]
	if e == nil {
		return model.Errorf(model.CodeHostNotFound, "host %s is not in the fleet", p.HostID).With("id", p.HostID)
	}
	n := Node{Name: p.Node, Resources: p.Resources, Devices: p.Devices, Datastore: p.Datastore}
	at := attempt{fleet: f, tenant: Tenant{ID: p.TenantID}}
	if why, _ := at.fits(&n, e, nil); why != fits {
		return at.refuse(&n, []*entry{e})
	}
	f.take(e, p, 1)
	return nil
}

// Release returns what Place or Reserve took. It ignores missing hosts, and usage never
// becomes negative, because Set may already have counted the change.
func (f *Fleet) Release(p Placement) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.byID[p.HostID]; e != nil {
		f.take(e, p, -1)
	}
}

// take adds the placement's resources to the host's usage, multiplied by sign.
func (f *Fleet) take(e *entry, p Placement, sign int64) {
	e.Used = model.Capacity{
		MilliCPU: max(0, e.Used.MilliCPU+sign*p.Resources.MilliCPU),
		Memory:   max(0, e.Used.Memory+sign*p.Resources.Memory),
		Disk:     max(0, e.Used.Disk+sign*p.Resources.Disk),
	}
	if p.IsVM() {
		e.Occupant = e.OccupantWith(p.TenantID)
		e.VMs = max(0, e.VMs+int(sign))
		e.SizesUsed = CountSize(e.SizesUsed, p.Size.Name, max(int(sign), -e.SizesUsed[p.Size.Name]))
		if sign > 0 {
			e.DevicesUsed = e.DevicesUsed.Add(p.Devices)
		} else {
			e.DevicesUsed = e.DevicesUsed.Sub(p.Devices)
		}
	}
	for i := range e.Datastores {
		if s := &e.Datastores[i]; s.Name == p.Datastore {
			s.Used = max(0, s.Used+sign*p.Resources.Disk)
			if s.SharedID != "" {
				f.shared[s.SharedID] = max(0, f.shared[s.SharedID]+sign*p.Resources.Disk)
			}
		}
	}
}
