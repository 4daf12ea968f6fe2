package placement

import "github.com/pleiad/pleiad/internal/model"

// offers reports whether the host would have a node's devices if it ran nothing else.
func (h *Host) offers(n *Node) bool {
	return len(n.Devices) == 0 || model.HostFacts{Devices: h.Devices, Sizes: h.Sizes}.Offers(n.Devices)
}

// HasDevices reports whether a host can pass through all these devices at once. On a host with fixed
// sizes, they come with the machines.
func (h *Host) HasDevices(used model.Devices) bool {
	return len(h.Sizes) > 0 || model.CountDevices(h.Devices).Covers(used)
}

// freeDevices returns the devices that no VM has, on a host without fixed sizes.
func (at *attempt) freeDevices(e *entry) model.Devices {
	free := model.CountDevices(e.Devices)
	if c := at.changes[e]; c != nil {
		return free.Add(c.spareDevices).Sub(e.DevicesUsed).Sub(c.devices)
	}
	return free.Sub(e.DevicesUsed)
}

// unasked counts the scarce devices among these that a node does not ask for.
func (at *attempt) unasked(n *Node, devices model.Devices) (count int) {
	for _, id := range at.scarce {
		count += max(0, devices[id]-n.Devices[id])
	}
	return count
}
