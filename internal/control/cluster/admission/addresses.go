package admission

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// allSubnets returns the subnets in which the cluster has addresses, its own last.
func allSubnets(r *Request) []*model.Subnet {
	return slices.Concat(r.additional, r.ofPools, []*model.Subnet{r.subnet})
}

// subnetsOf returns the subnets of a node's interfaces, or none if the request has no subnet.
func subnetsOf(r *Request, n kind.NodeSpec) []*model.Subnet {
	first := r.subnet
	for _, s := range r.ofPools {
		if p := r.cluster.Pool(n.Pool); p != nil && p.SubnetID == s.ID {
			first = s
		}
	}
	if first == nil {
		return nil
	}
	return append([]*model.Subnet{first}, r.additional...)
}

// networksOf returns the interfaces of a node on a host, without addresses.
func networksOf(r *Request, n kind.NodeSpec, host model.HostFacts) []model.VMNetwork {
	subnets := subnetsOf(r, n)
	all := make([]model.VMNetwork, len(subnets))
	for i, s := range subnets {
		all[i] = model.VMNetwork{
			SubnetID: s.ID, Network: ledger.SharedNetwork(s.PortGroups.Names, host.Networks), Prefix: netip.MustParsePrefix(s.CIDR).Bits(),
			Filtered: !s.Unfiltered, MTU: s.MTU, HostAssigned: host.AssignsAddresses, HostMAC: host.AssignsMACs,
		}
	}
	first := subnets[0] // the cluster's traffic uses the first interface
	all[0].Gateway, all[0].DNS, all[0].DockerCIDR = first.Gateway, first.DNS, first.DockerCIDR
	// Load balancers announce their addresses with ARP, which a host that routes them ignores.
	all[0].NoFloating = first != r.subnet || !host.Supports(model.CapabilityFloatingAddresses) || host.RoutesFloating
	all[0].Routed = host.RoutesFloating
	return all
}

// checkAddresses returns an error if a subnet has too few free addresses, or the tenant may not have them.
func (r *Request) checkAddresses() error {
	if !r.hasRange() {
		return nil
	}
	for _, s := range allSubnets(r) {
		needed, given := nodeAddressesIn(r, s), 0
		if s == r.subnet {
			needed, given = needed+unchosenFloating(r), len(r.given)
		}
		if err := cmp.Or(r.Ledger.CheckAddresses(s, needed), r.Ledger.CheckLimit(r.Store, s, holderOf(r), needed+given)); err != nil {
			return err
		}
	}
	return nil
}

// nodeAddressesIn returns how many addresses of a subnet's range the nodes need, whichever hosts they get.
func nodeAddressesIn(r *Request, s *model.Subnet) (count int) {
	if ledger.HostAssignsIn(r.Store, s) {
		return 0
	}
	for _, n := range r.nodes {
		if slices.Contains(subnetsOf(r, n), s) {
			count++
		}
	}
	return count
}

// unchosenFloating returns the number of floating addresses that a new cluster needs, and the user has not chosen.
func unchosenFloating(r *Request) int {
	if r.cluster.State != model.ClusterCreating {
		return 0
	}
	count, _ := addons.Needs(r.image.Node, r.cluster)
	for _, name := range r.kind.Addresses(r.cluster) {
		if r.given[name] == "" {
			count++
		}
	}
	return count
}

func holderOf(r *Request) ledger.Holder {
	return ledger.Holder{TenantID: r.project.TenantID, Replacing: r.replacing}
}

// leaseAddresses gives VMs their addresses, and the cluster the floating ones listed in names.
func leaseAddresses(tx *store.Tx, r *Request, vms []*model.VM, names ...string) error {
	for _, s := range slices.Concat(r.additional, r.ofPools) {
		if err := leaseIn(tx, r, s, vms, nil); err != nil {
			return err
		}
	}
	var free []string // names of addresses that the user did not choose
	for _, name := range names {
		// Do not read the address from the cluster: it may be left over from an earlier attempt of
		// this transaction, and another request may have taken it since.
		given := r.given[name]
		if given == "" {
			free = append(free, name)
		} else if err := r.Ledger.LeaseGiven(tx, r.subnet, holderOf(r), given, r.cluster.ID); err != nil {
			return err
		}
	}
	return leaseIn(tx, r, r.subnet, vms, free)
}

// leaseIn takes addresses of one subnet: for the VMs' interfaces there, unless their hosts choose them, and
// for the named floating addresses.
func leaseIn(tx *store.Tx, r *Request, s *model.Subnet, vms []*model.VM, floating []string) error {
	var interfaces []*model.VMNetwork
	var owners []string
	for _, v := range vms {
		for i := range v.Networks {
			if n := &v.Networks[i]; n.SubnetID == s.ID && !n.HostAssigned {
				interfaces, owners = append(interfaces, n), append(owners, v.ID)
			}
		}
	}
	addresses, err := r.Ledger.Lease(tx, s, holderOf(r), append(owners, slices.Repeat([]string{r.cluster.ID}, len(floating))...))
	if err != nil {
		return err
	}
	for i, n := range interfaces {
		n.IPAddress = addresses[i].String()
		n.ProposeMAC(ledger.MAC(addresses[i]))
	}
	for i, name := range floating {
		r.cluster.ExtendedProperties[AddressProperty(name)] = addresses[len(interfaces)+i].String()
	}
	return nil
}

// floating returns the addresses that move between the cluster's control plane nodes.
func (r *Request) floating() (addresses []string) {
	for _, name := range r.kind.Addresses(r.cluster) {
		addresses = append(addresses, r.cluster.ExtendedProperties[AddressProperty(name)])
	}
	return addresses
}
