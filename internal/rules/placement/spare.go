package placement

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Spare is a VM that has booted before anyone needs it. It can become a node that is like it, and
// otherwise gives way to any node that has no room. One without memory is only space that can be freed.
type Spare struct {
	ID        string
	HostID    string
	Datastore string
	Resources model.Capacity
	// Size is the name of its machine's size, if the host has fixed sizes.
	Size    string
	Devices model.Devices
	// Likeness is that of the nodes that the spare can become. It is empty until the spare is ready.
	Likeness string
}

// remainder returns what a node still needs on the host of a spare that is like it.
func (s *Spare) remainder(n *Node) model.Capacity {
	if s.Size != "" {
		return model.Capacity{Disk: n.OtherDisks}
	}
	return n.Resources.Sub(s.Resources)
}

// bestSpare returns the best spare for a node, and its host. A node that must be spread takes
// none if another host spreads better than the spare's.
func (at *attempt) bestSpare(n *Node, g *group, cold candidate) (spare *Spare, best candidate) {
	for i := range at.spares {
		s := &at.spares[i]
		if n.Likeness == "" || s.Likeness != n.Likeness || at.taken[s.ID] {
			continue
		}
		if c := at.fitsSpare(n, g, s); c.host != nil && c.better(best) {
			spare, best = s, c
		}
	}
	if n.MustSpread && cold.host != nil && spare != nil && cold.spreadsBetter(best) {
		return nil, candidate{}
	}
	return spare, best
}

// fitsSpare applies the filters to a spare's host, which needs room only for what the spare does not have.
func (at *attempt) fitsSpare(n *Node, g *group, s *Spare) candidate {
	e := at.fleet.byID[s.HostID]
	if e == nil || e.Machines > 1 && (n.MustSpread || n.Apart) { // the hypervisor's rule is set at a VM's creation
		return candidate{}
	}
	others, rest := e.Host, *n
	others.VMs--
	rest.Resources, rest.Datastore, rest.Devices = s.remainder(n), s.Datastore, nil
	if why, c := at.fits(&rest, e, g); why == fits && others.Admits(at.tenant, true) {
		return c
	}
	return candidate{}
}

func (c candidate) spreadsBetter(than candidate) bool {
	c.score, than.score, c.excess = 0, 0, than.excess
	return c.better(than)
}

// ignoreSpares makes the room of all spares available to the attempt.
func (at *attempt) ignoreSpares(spares []Spare) {
	for _, s := range spares {
		e := at.fleet.byID[s.HostID]
		if e == nil {
			continue
		}
		c := at.changeOf(e)
		c.used = c.used.Sub(s.Resources)
		if isVM(s.Resources) {
			c.vms--
			c.sizes, c.spareDevices = CountSize(c.sizes, s.Size, -1), c.spareDevices.Add(s.Devices)
			c.spares++
		}

		switch i := slices.IndexFunc(e.Datastores, func(d Datastore) bool { return d.Name == s.Datastore }); {
		case i < 0:
		case e.Datastores[i].SharedID != "" && !isVM(s.Resources): // it makes room for any host
			at.shared[e.Datastores[i].SharedID] -= s.Resources.Disk
		default:
			c.spareStores[i] += s.Resources.Disk
		}
	}
}

// admits is like Host.Admits, without the spares that the attempt ignores.
func (at *attempt) admits(e *entry, vm bool) bool {
	if c := at.changes[e]; c != nil && c.spares > 0 {
		others := e.Host
		others.VMs -= c.spares
		return others.Admits(at.tenant, vm)
	}
	return e.Admits(at.tenant, vm)
}
