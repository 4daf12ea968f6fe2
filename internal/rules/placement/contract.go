package placement

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// missingCapability returns the first capability that a node needs and the host does not have, or "".
func (h *Host) missingCapability(n *Node) model.Capability {
	for _, c := range h.Unsupported {
		if n.needs(c) {
			return c
		}
	}
	return ""
}

func (n *Node) needs(c model.Capability) bool {
	hasDisks := n.OtherDisks > 0 || !isVM(n.Resources) && n.Resources.Disk > 0
	return slices.Contains(n.Needs, c) || c == model.CapabilityDisks && hasDisks || c == model.CapabilitySeveralNetworks && len(n.Networks) > 1
}

// suits reports whether a machine is large enough for a node.
func suits(size model.MachineSize, n *Node) bool {
	has, wanted := size.Resources, n.Resources
	hasDisk := has.Disk == 0 || has.Disk >= wanted.Disk-n.OtherDisks
	return has.MilliCPU >= wanted.MilliCPU && has.Memory >= wanted.Memory && hasDisk && size.Devices.Covers(n.Devices)
}

// reservedOn returns what a host reserves for a node on a machine of a size.
func (n *Node) reservedOn(size model.MachineSize) model.Capacity {
	if size.Name == "" {
		return n.Resources
	}
	reserved := size.Resources
	if reserved.Disk = n.Resources.Disk; size.Resources.Disk > 0 {
		reserved.Disk = n.OtherDisks
	}
	return reserved
}

// fitsSize is like hasRoom for the least wasteful machine that suits the node, is free, and fits into the
// host's capacity. If there is none, the reason is that of the smallest one that is free.
func (at *attempt) fitsSize(n *Node, e *entry) (reason, candidate) {
	why, best := noSize, candidate{}
	for i, size := range e.Sizes {
		if !suits(size, n) {
			continue
		}
		if size.Count > 0 && at.sizeUsed(e, size.Name) >= size.Count {
			why = max(why, lackMachine)
			continue
		}
		sized := *n
		sized.Resources = n.reservedOn(size)
		shortage, c := at.hasRoom(&sized, e)
		if shortage == fits {
			c.size, c.excess = &e.Sizes[i], waste{at.unasked(n, size.Devices), sized.Resources.Sub(n.Resources)}
			c.excess.resources.Disk = 0
			if best.host == nil || c.excess.compare(best.excess) < 0 {
				best = c
			}
			if c.excess.devices == 0 { // the other sizes are larger
				break
			}
		} else if why <= lackMachine {
			why = shortage
		}
	}
	if best.host != nil {
		return fits, best
	}
	return why, best
}

// waste is what a machine has beyond the needs of a node.
type waste struct {
	devices   int // scarce ones only
	resources model.Capacity
}

func (w waste) compare(o waste) int {
	return cmp.Or(cmp.Compare(w.devices, o.devices), w.resources.Compare(o.resources))
}

func (at *attempt) sizeUsed(e *entry, name string) int {
	if c := at.changes[e]; c != nil {
		return e.SizesUsed[name] + c.sizes[name]
	}
	return e.SizesUsed[name]
}

// CountSize returns the counts with more VMs of a size, or fewer. It leaves out zeros, and does not
// change its argument.
func CountSize(counts map[string]int, name string, more int) map[string]int {
	if name == "" {
		return counts
	}
	after := map[string]int{name: more}
	for other, count := range counts {
		after[other] += count
	}
	if after[name] == 0 {
		delete(after, name)
	}
	return after
}

// Assign records in a new VM where it runs, and what it reserves there. requested is the node's Resources.
func (p Placement) Assign(v *model.VM, requested model.Capacity) {
	v.HostID, v.Datastore, v.Reserved, v.Devices = p.HostID, p.Datastore, p.Resources, p.Devices
	if p.Size.Name != "" {
		v.Size, v.Requested = p.Size.Name, requested
	}
}
