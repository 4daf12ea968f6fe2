package ledger

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// RecordAssigned gives a VM the addresses that its host has chosen, and leases them, so that Pleiad
// never hands them out as well. The caller stores the VM.
func RecordAssigned(tx *store.Tx, v *model.VM, assigned []model.VMNetwork) error {
	if len(assigned) != len(v.Networks) || slices.ContainsFunc(assigned, func(n model.VMNetwork) bool { return n.MACAddress == "" }) {
		return model.Errorf(model.CodeHypervisorError, "host %s did not assign an address to each interface of VM %s", v.Host, v.Name)
	}
	for i := range v.Networks {
		n := &v.Networks[i]
		if n.MACAddress = assigned[i].MACAddress; n.HostMAC {
			continue
		}
		s, err := store.Lookup(tx, store.Subnets, n.SubnetID, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		if s.CIDR == "" { // the VM learns its address by DHCP
			continue
		}
		n.IPAddress, n.Prefix = assigned[i].IPAddress, netip.MustParsePrefix(s.CIDR).Bits()
		if own := assigned[i]; n.Routed && own.Gateway != "" { // the host's network is a part of the subnet
			n.Prefix, n.Gateway = own.Prefix, own.Gateway
		}
		if err := leaseAssigned(tx, s, v, n.Lease(v.ID)); err != nil {
			return err
		}
	}
	return nil
}

func leaseAssigned(tx *store.Tx, s *model.Subnet, v *model.VM, lease model.Lease) error {
	if a, err := netip.ParseAddr(lease.Address); err != nil || !netip.MustParsePrefix(s.CIDR).Contains(a) {
		return model.Errorf(model.CodeNoSuchResource, "host %s assigned the address %q, which is not in subnet %s (%s)", v.Host, model.Clip(lease.Address), s.Name, s.CIDR).
			With("subnet", s.ID).WithAction("ask an operator for a subnet with the addresses of the host's network")
	}
	other, err := Leases.Get(tx, lease.Key())
	switch {
	case store.IgnoreNotFound(err) != nil:
		return err
	case err != nil:
		lease.TenantID = TenantOfOwner(tx, v.ID)
		return Leases.Put(tx, &lease)
	case other.HostAssigned: // its VM is gone from the host, and soon from the store
		return model.Errorf(model.CodeConcurrentTask, "host %s assigned the address %s, which another VM has yet to release", v.Host, lease.Address)
	}
	return model.Errorf(model.CodeInsufficientCapacity, "host %s assigned the address %s, which Pleiad has already given out in subnet %s", v.Host, lease.Address, s.Name).
		With("subnet", s.ID).WithAction("ask an operator to keep the host from assigning %s to %s", s.RangeStart, s.RangeEnd)
}

// HostAssignsIn reports whether a host may choose the addresses of new VMs in a subnet.
func HostAssignsIn(r store.Reader, s *model.Subnet) bool {
	hosts, _, _ := store.Hosts.List(r, store.Query{}) // fails only for an unknown index
	return slices.ContainsFunc(hosts, func(h *model.Host) bool {
		return h.Facts.AssignsAddresses && model.NetworkIn(s.PortGroups.Names, h.Facts.Networks) != ""
	})
}
