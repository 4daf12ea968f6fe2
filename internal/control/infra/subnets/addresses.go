package subnets

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// setAddresses gives a subnet its addresses, or changes its name servers and its range. It returns warnings.
func (s *Service) setAddresses(tx *store.Tx, n *model.Subnet, spec model.SubnetUpdateSpec) ([]model.Error, error) {
	before := *n
	if err := checkFixed(n, spec); err != nil {
		return nil, err
	}

	after := model.SubnetCreateSpec{
		PortGroups: n.PortGroups, CIDR: cmp.Or(spec.CIDR, n.CIDR), Gateway: cmp.Or(spec.Gateway, n.Gateway), DNS: spec.DNS,
		RangeStart: cmp.Or(spec.RangeStart, n.RangeStart), RangeEnd: cmp.Or(spec.RangeEnd, n.RangeEnd),
	}
	if len(spec.DNS) == 0 && n.CIDR != "" {
		after.DNS = n.DNS
	}
	if err := complete(&after); err != nil {
		return nil, err
	}

	n.CIDR, n.Gateway, n.DNS, n.RangeStart, n.RangeEnd = after.CIDR, after.Gateway, after.DNS, after.RangeStart, after.RangeEnd
	if err := checkOptions(n); err != nil {
		return nil, err
	}
	if err := s.checkNeighbors(tx, n); err != nil || before.CIDR == "" {
		return nil, err
	}

	if err := s.checkGivenUp(tx, &before, n); err != nil || slices.Equal(before.DNS, n.DNS) {
		return nil, err
	}
	if err := checkNameServers(s.Store, n); err != nil {
		return nil, err
	}
	return nameServerWarnings(s.Store, &before, n)
}

// checkFixed refuses another CIDR or gateway, because all VMs of a subnet must agree on them.
func checkFixed(n *model.Subnet, spec model.SubnetUpdateSpec) error {
	for _, f := range []struct{ field, is, wanted string }{{"privateIpCidr", n.CIDR, spec.CIDR}, {"gateway", n.Gateway, spec.Gateway}} {
		if n.CIDR != "" && f.wanted != "" && f.wanted != f.is {
			return model.Errorf(model.CodeInvalidNetworkConfig, "%s of subnet %s is %s and cannot be changed", f.field, n.Name, cmp.Or(f.is, "empty")).
				With("id", n.ID).WithAction("create another subnet; only the range and the name servers of this one can change")
		}
	}
	return nil
}

// checkGivenUp refuses a range that leaves out an address in use, because another subnet or machine could then take it.
func (s *Service) checkGivenUp(tx *store.Tx, before, after *model.Subnet) error {
	if ledger.InRange(after, before.RangeStart) && ledger.InRange(after, before.RangeEnd) {
		return nil
	}

	// Make the transaction conflict with a new lease, without depending on each that exists.
	if _, err := ledger.Leases.Count(tx, store.Query{}); err != nil {
		return err
	}

	var outside []string
	err := ledger.EachLease(s.Store, before.ID, func(l *model.Lease) {
		if ledger.InRange(before, l.Address) && !ledger.InRange(after, l.Address) {
			outside = append(outside, l.Address)
		}
	})
	if err != nil || len(outside) == 0 {
		return err
	}

	slices.SortFunc(outside, func(a, b string) int { return netip.MustParseAddr(a).Compare(netip.MustParseAddr(b)) })
	return model.Errorf(model.CodeInvalidNetworkState, "the range %s to %s leaves out %d of the addresses that subnet %s has in use, from %s to %s",
		after.RangeStart, after.RangeEnd, len(outside), before.Name, outside[0], outside[len(outside)-1]).With("id", before.ID).
		WithAction("keep them in the range, or first delete what has them; 'pleiad deleted list' shows what keeps its address after a deletion")
}

// checkNameServers refuses one that the pods or the containers of a cluster could not reach.
func checkNameServers(r store.Reader, n *model.Subnet) error {
	clusters, _, err := store.Clusters.List(r, store.Query{Index: "subnet", Value: n.ID})
	for _, cl := range clusters {
		for _, cidr := range []string{cl.PodCIDR, cl.ServiceCIDR} {
			own, _ := netip.ParsePrefix(cidr) // an empty range contains nothing
			if i := slices.IndexFunc(n.DNS, func(server string) bool { return own.Contains(netip.MustParseAddr(server)) }); i >= 0 {
				return model.Errorf(model.CodeInvalidNetworkConfig, "dnsServerAddresses: %s is in %s, which cluster %s uses inside", n.DNS[i], own, cl.Name).
					WithAction("choose another name server, or move that cluster to another subnet")
			}
		}
	}
	return err
}

// nameServerWarnings say what an operator must still do before the old name servers go.
func nameServerWarnings(r store.Reader, before, after *model.Subnet) (warnings []model.Error, _ error) {
	vms, err := store.VMs.Count(r, store.Query{Index: "subnet", Value: after.ID})
	if vms > 0 {
		warnings = append(warnings, *model.Errorf(model.CodeInvalidNetworkState,
			"only new VMs and nodes get the new name servers; %s already in subnet %s will keep the old ones", model.Count(vms, "VM"), after.Name).
			WithAction("keep the old servers running until an upgrade or 'pleiad node replace NODE' has replaced each node, and change other VMs from inside"))
	}

	for _, server := range before.DNS {
		if ledger.InRange(after, server) && server != after.Gateway && !slices.Contains(after.DNS, server) {
			warnings = append(warnings, *model.Errorf(model.CodeInvalidNetworkState, "a new VM can now get %s, the address of a former name server", server).
				WithAction("if a machine outside Pleiad still has that address, take it out of the range"))
		}
	}
	return warnings, err
}
