package placement

import (
	"cmp"
	"math/rand/v2"
	"reflect"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// sampleSize is the number of hosts examined in a large fleet. The best of 32 is on average
// among the best 3% of all hosts, and a sample finds room in nine of ten cases even if only
// 7% of the hosts have room.
const sampleSize = 32

// attempt is an attempt to place all nodes of a request, one after the other. It records
// what the nodes use and does not change the fleet.
type attempt struct {
	fleet  *Fleet
	tenant Tenant
	scarce []string
	random *rand.Rand // nil examines all hosts in order
	// tight packs the nodes: it prefers the fullest host that fits, and ignores spreading.
	tight   bool
	placed  int
	changes map[*entry]*change
	groups  map[string]*group
	shared  map[string]int64 // bytes that the nodes use on shared datastores
	spares  []Spare          // those that nodes can take
	taken   map[string]bool  // by the id of the spare
}

// change is what the nodes of an attempt use on a host.
type change struct {
	used    model.Capacity
	stores  []int64 // by index in Host.Datastores
	vms     int
	sizes   map[string]int
	devices model.Devices
	images  []string
	// spares counts those that the attempt ignores, and spareStores their bytes, like stores.
	spares       int
	spareStores  []int64
	spareDevices model.Devices
}

// group counts the nodes with the same spread label.
type group struct {
	hosts map[*entry]int
	zones map[*zone]int
}

// add counts a node on the host.
func (g *group) add(e *entry) {
	g.hosts[e]++
	g.zones[e.zone]++
}

// on returns the number of nodes on the host. A nil group has no nodes.
func (g *group) on(e *entry) int {
	if g == nil {
		return 0
	}
	return g.hosts[e]
}

func (g *group) in(z *zone) int {
	if g == nil {
		return 0
	}
	return g.zones[z]
}

// choose uses the room of spares only if there is no other.
func (f *Fleet) choose(r Request, source rand.Source) ([]Placement, error) {
	places, err := f.spreadOrPack(r, source, false)
	if err != nil && len(r.Spares) > 0 && !r.Yields {
		return f.spreadOrPack(r, source, true)
	}
	return places, err
}

func (f *Fleet) spreadOrPack(r Request, source rand.Source, overSpares bool) ([]Placement, error) {
	places, err := f.attempt(r, source, false, overSpares)
	if err != nil && !alike(r.Nodes) {
		// Spreading may have left gaps that are too small for one of the nodes.
		if packed, errPacked := f.attempt(r, source, true, overSpares); errPacked == nil {
			return packed, nil
		}
	}
	return places, err
}

// alike reports whether all nodes have the same requirements. If so, placing them one after
// the other succeeds whenever there is room for all.
func alike(nodes []Node) bool {
	for i := 1; i < len(nodes); i++ {
		a, b := nodes[0], nodes[i]
		a.Name, b.Name = "", ""
		if !reflect.DeepEqual(a, b) {
			return false
		}
	}
	return true
}

func (f *Fleet) attempt(r Request, source rand.Source, tight, overSpares bool) ([]Placement, error) {
	at := attempt{fleet: f, tenant: r.Tenant, scarce: r.Scarce, tight: tight, changes: map[*entry]*change{}, groups: map[string]*group{}, shared: map[string]int64{}}
	if source != nil {
		at.random = rand.New(source)
	}
	if overSpares {
		at.ignoreSpares(r.Spares)
	} else if len(r.Spares) > 0 {
		at.spares, at.taken = r.Spares, map[string]bool{}
	}
	for _, p := range r.Peers {
		if e := f.byID[p.HostID]; e != nil && p.SpreadBy != "" {
			at.group(p.SpreadBy).add(e)
		}
	}
	places := make([]Placement, len(r.Nodes))
	for _, i := range hardestFirst(r.Nodes) {
		p, err := at.place(&r.Nodes[i])
		if err != nil {
			return nil, err
		}
		p.Yields, p.Trial = r.Yields, r.Trial
		places[i] = p
	}
	return places, nil
}

// hardestFirst returns the indices of the nodes in the order to place them: first those
// that require certain hosts or devices, then the largest.
func hardestFirst(nodes []Node) []int {
	order := make([]int, len(nodes))
	for i := range order {
		order[i] = i
	}
	free := func(n *Node) int {
		if len(n.Hosts) > 0 {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := &nodes[i], &nodes[j]
		return cmp.Or(
			cmp.Compare(free(a), free(b)),
			-cmp.Compare(a.Devices.Total(), b.Devices.Total()),
			-cmp.Compare(a.Resources.Memory, b.Resources.Memory),
			-cmp.Compare(a.Resources.MilliCPU, b.Resources.MilliCPU),
			-cmp.Compare(a.Resources.Disk, b.Resources.Disk))
	})
	return order
}

func (at *attempt) group(label string) *group {
	if label == "" {
		return nil
	}
	g := at.groups[label]
	if g == nil {
		g = &group{hosts: map[*entry]int{}, zones: map[*zone]int{}}
		at.groups[label] = g
	}
	return g
}

// place chooses a host for one node and records what the node uses.
func (at *attempt) place(n *Node) (Placement, error) {
	g := at.group(n.SpreadBy)
	best := at.best(n, g)
	spare, onSpare := at.bestSpare(n, g, best)
	if spare != nil {
		best = onSpare
	}
	if best.host == nil {
		return Placement{}, at.refuse(n, at.fleet.all())
	}
	e := best.host
	p := Placement{Node: n.Name, HostID: e.ID, TenantID: at.tenant.ID, Devices: n.Devices, CopyImage: !at.hasImage(e, n.Image.ID)}
	p.Follows = n.Follows
	if best.size != nil {
		p.Size = *best.size
	}
	p.Resources = n.reservedOn(p.Size)
	needed := p.Resources
	if spare != nil {
		p.SpareID, at.taken[spare.ID] = spare.ID, true
		needed = spare.remainder(n)
		p.Resources = spare.Resources.Add(needed)
	}
	c := at.changeOf(e)
	c.used = c.used.Add(needed)
	if isVM(needed) {
		c.vms++
		c.sizes, c.devices = CountSize(c.sizes, p.Size.Name, 1), c.devices.Add(n.Devices)
	}
	if best.store >= 0 {
		p.Datastore = e.Datastores[best.store].Name
		c.stores[best.store] += needed.Disk
		if id := e.Datastores[best.store].SharedID; id != "" {
			at.shared[id] += needed.Disk
		}
	}
	if p.CopyImage {
		c.images = append(c.images, n.Image.ID)
	}
	if g != nil {
		g.add(e)
	}
	at.placed++
	return p, nil
}

func (at *attempt) changeOf(e *entry) *change {
	c := at.changes[e]
	if c == nil {
		c = &change{stores: make([]int64, len(e.Datastores)), spareStores: make([]int64, len(e.Datastores))}
		at.changes[e] = c
	}
	return c
}

// candidate is a host that fits. The zero value means that no host fits.
type candidate struct {
	host      *entry
	store     int
	onMachine int // nodes of the group on the host's machine that has the fewest
	onHost    int
	inZone    int
	score     float64
	// size is nil unless the host has fixed sizes. excess is what that machine has beyond the node's needs.
	size       *model.MachineSize
	excess     waste
	mustSpread bool
}

func (c candidate) better(than candidate) bool {
	bySize := c.excess.compare(than.excess)
	switch {
	case than.host == nil:
		return true
	case bySize != 0 && !c.mustSpread:
		return bySize < 0
	case c.onMachine != than.onMachine:
		return c.onMachine < than.onMachine
	case c.inZone != than.inZone:
		return c.inZone < than.inZone
	case c.onHost != than.onHost:
		return c.onHost < than.onHost
	case bySize != 0:
		return bySize < 0
	}
	return c.score > than.score
}

// best returns the best host found for the node. It finds one if any host fits.
func (at *attempt) best(n *Node, g *group) candidate {
	var best candidate
	if len(n.Hosts) > 0 {
		for _, id := range n.Hosts {
			if e := at.fleet.byID[id]; e != nil {
				at.look(n, g, e, &best)
			}
		}
		return best
	}
	zones := at.allowedZones(n)
	if at.random != nil && !at.tight {
		if c, good := at.sample(n, g, zones); good {
			return c
		}
	}
	for _, z := range zones {
		// A random start lets concurrent callers choose different hosts of equal score.
		start := 0
		if at.random != nil {
			start = at.random.IntN(len(z.hosts))
		}
		for _, e := range z.hosts[start:] {
			at.look(n, g, e, &best)
		}
		for _, e := range z.hosts[:start] {
			at.look(n, g, e, &best)
		}
	}
	return best
}

// look replaces the best candidate if the host fits and is better.
func (at *attempt) look(n *Node, g *group, e *entry, best *candidate) {
	why, c := at.fits(n, e, g)
	if why == fits && c.better(*best) {
		*best = c
	}
}

func (at *attempt) allowedZones(n *Node) []*zone {
	if len(n.Zones) == 0 && len(n.NotZones) == 0 {
		return at.fleet.zones
	}
	var zones []*zone
	for _, z := range at.fleet.zones {
		if zoneAllowed(n, z.name) {
			zones = append(zones, z)
		}
	}
	return zones
}

// sample examines random hosts of the zones with the fewest nodes of the group. good
// reports whether no other host could be better for spreading, or have a smaller machine. It is false for a fleet that
// is not much larger than a sample.
func (at *attempt) sample(n *Node, g *group, zones []*zone) (c candidate, good bool) {
	total, least := 0, 0
	for i, z := range zones {
		if k := g.in(z); i == 0 || k < least {
			total, least = 0, k
		}
		if g.in(z) == least {
			total += len(z.hosts)
		}
	}
	if total <= 2*sampleSize {
		return candidate{}, false
	}
	var best candidate
	for range sampleSize {
		i := at.random.IntN(total)
		for _, z := range zones {
			if g.in(z) != least {
				continue
			}
			if i < len(z.hosts) {
				at.look(n, g, z.hosts[i], &best)
				break
			}
			i -= len(z.hosts)
		}
	}
	return best, best.host != nil && best.onHost == 0 && best.excess == waste{}
}

// all returns all hosts, ordered by zone.
func (f *Fleet) all() []*entry {
	hosts := make([]*entry, 0, len(f.byID))
	for _, z := range f.zones {
		hosts = append(hosts, z.hosts...)
	}
	return hosts
}
