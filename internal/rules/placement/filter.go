package placement

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// reason is why a host cannot take a node: the first filter that it fails, in this order.
type reason int

const (
	fits        reason = iota
	unavailable        // first, so that a refusal says nothing else about the hosts of other tenants
	notReady
	silent
	notAsked
	otherZone
	noTag
	noDatastore
	noNetwork
	otherImage
	unsupported
	noDevice
	noSize
	lackDevice
	lackMachine
	lackMemory
	lackCPU
	lackStorage
	lackLimit
	lackQuota // stands for the last four in the refusal of a host with a quota
	notApart
	reasons // number of reasons
)

// fits applies the filters to a host, counting the nodes that the attempt has already
// placed there. If the host fits, the candidate has its score.
func (at *attempt) fits(n *Node, e *entry, g *group) (reason, candidate) {
	switch {
	case !at.admits(e, isVM(n.Resources)):
		return unavailable, candidate{}
	case e.State != model.HostReady && (e.State != model.HostSuspended || !n.Follows):
		return notReady, candidate{}
	case e.Silent:
		return silent, candidate{}
	case len(n.Hosts) > 0 && !slices.Contains(n.Hosts, e.ID), slices.Contains(n.NotHosts, e.ID):
		return notAsked, candidate{}
	case !zoneAllowed(n, e.Zone):
		return otherZone, candidate{}
	case !containsAll(e.Tags, n.Tags):
		return noTag, candidate{}
	case n.Datastore != "" && !slices.ContainsFunc(e.Datastores, n.allows):
		return noDatastore, candidate{}
	case slices.ContainsFunc(n.Networks, func(one []string) bool { return model.NetworkIn(one, e.Networks) == "" }):
		return noNetwork, candidate{}
	case !n.Image.RunsOn(e.Architecture, e.Formats):
		return otherImage, candidate{}
	case e.missingCapability(n) != "":
		return unsupported, candidate{}
	case !e.offers(n):
		return noDevice, candidate{}
	case len(n.Devices) > 0 && len(e.Sizes) == 0 && !at.freeDevices(e).Covers(n.Devices):
		return lackDevice, candidate{}
	}

	var why reason
	var c candidate
	if len(e.Sizes) > 0 && isVM(n.Resources) {
		why, c = at.fitsSize(n, e)
	} else {
		why, c = at.hasRoom(n, e)
	}
	if why != fits {
		return why, candidate{}
	}
	onHost := g.on(e)
	onMachine := onHost / max(e.Machines, 1)
	if n.Apart && onMachine > 0 {
		return notApart, candidate{}
	}
	if at.tight {
		c.score = -c.score
		return fits, c
	}
	if !at.hasImage(e, n.Image.ID) {
		c.score -= at.fleet.policy.ImagePrice
	}
	if e.reservedFor(at.tenant) {
		c.score++
	}
	if len(e.Devices) > 0 && len(n.Devices) == 0 && at.unasked(n, at.freeDevices(e)) > 0 {
		c.score-- // a free device is useless on a host without memory
	}
	c.onMachine, c.onHost, c.inZone, c.mustSpread = onMachine, onHost, g.in(e.zone), n.MustSpread
	return fits, c
}

// hasRoom applies the filters for capacity. If they pass, the candidate's score is the smallest free share.
func (at *attempt) hasRoom(n *Node, e *entry) (reason, candidate) {
	free := at.free(e)
	largest := e.Cap(free)
	if n.Resources.Memory > largest.Memory {
		return lackMemory, candidate{}
	}
	if n.Resources.MilliCPU > max(largest.MilliCPU, 0) { // a disk fits on a host whose CPUs are overbooked
		return lackCPU, candidate{}
	}
	store, storeShare := at.datastore(n, e)
	if store < 0 && n.Resources.Disk > 0 {
		return lackStorage, candidate{}
	}
	if e.MaxVMs > 0 && at.vms(e) >= e.MaxVMs && isVM(n.Resources) {
		return lackLimit, candidate{}
	}
	c := candidate{host: e, store: store}
	rest := free.Sub(n.Resources)
	c.score = min(share(rest.Memory, e.Capacity.Memory), share(rest.MilliCPU, e.milliCPU), storeShare)
	return fits, c
}

// free returns the unreserved memory and CPU.
func (at *attempt) free(e *entry) model.Capacity {
	free := model.Capacity{MilliCPU: e.milliCPU - e.Used.MilliCPU, Memory: e.Capacity.Memory - e.Used.Memory}
	if c := at.changes[e]; c != nil {
		free.MilliCPU -= c.used.MilliCPU
		free.Memory -= c.used.Memory
	}
	return free
}

// datastore returns the index of the datastore that has the largest free share after
// placing the node, and that share. If no datastore has room it returns -1 and 1.
func (at *attempt) datastore(n *Node, e *entry) (index int, freeShare float64) {
	index, freeShare = -1, 1
	for i := range e.Datastores {
		s := &e.Datastores[i]
		rest := at.storeFree(e, i) - n.Resources.Disk
		if rest < 0 || !n.allows(*s) {
			continue
		}
		if f := share(rest, s.Capacity); index < 0 || f > freeShare {
			index, freeShare = i, f
		}
	}
	return index, freeShare
}

// storeFree returns the unreserved bytes of a datastore.
func (at *attempt) storeFree(e *entry, index int) int64 {
	s, c := &e.Datastores[index], at.changes[e]
	var own, ofSpares int64
	if c != nil {
		own, ofSpares = c.stores[index], c.spareStores[index]
	}
	if s.SharedID != "" {
		return s.Capacity - at.fleet.shared[s.SharedID] - at.shared[s.SharedID] + ofSpares
	}
	return s.Capacity - s.Used - own + ofSpares
}

func (at *attempt) vms(e *entry) int {
	if c := at.changes[e]; c != nil {
		return e.VMs + c.vms
	}
	return e.VMs
}

// hasImage reports whether the host has the image, or will get it for an earlier node of
// the attempt.
func (at *attempt) hasImage(e *entry, id string) bool {
	if id == "" || slices.Contains(e.Images, id) {
		return true
	}
	c := at.changes[e]
	return c != nil && slices.Contains(c.images, id)
}

// share returns part divided by whole, or 1 if whole is zero.
func share(part, whole int64) float64 {
	if whole <= 0 {
		return 1
	}
	return float64(part) / float64(whole)
}

func zoneAllowed(n *Node, zone string) bool {
	return (len(n.Zones) == 0 || slices.Contains(n.Zones, zone)) && !slices.Contains(n.NotZones, zone)
}

func containsAll(have, want []string) bool {
	for _, w := range want {
		if !slices.Contains(have, w) {
			return false
		}
	}
	return true
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}
