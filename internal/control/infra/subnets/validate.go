package subnets

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// complete validates a spec and fills in its range of addresses, which by default is all
// of the subnet except the network, gateway and broadcast addresses.
func complete(s *model.SubnetCreateSpec) error {
	bad := func(field, format string, args ...any) error {
		return model.Errorf(model.CodeInvalidNetworkConfig, "%s "+format, append([]any{field}, args...)...)
	}
	if len(s.PortGroups.Names) == 0 {
		return bad("portGroups.names", "must name at least one network of the hosts")
	}
	for i, p := range s.PortGroups.Names {
		if p == "" || input.Length(p) > 255 {
			return bad(fmt.Sprintf("portGroups.names[%d]", i), "must have 1 to 255 characters")
		}
	}
	for i, d := range s.DNS {
		if _, err := netip.ParseAddr(d); err != nil {
			return bad(fmt.Sprintf("dnsServerAddresses[%d]", i), "is not an IP address (was %q)", model.Clip(d))
		}
	}
	if s.CIDR == "" {
		if s.Gateway != "" || s.RangeStart != "" || s.RangeEnd != "" {
			return bad("privateIpCidr", "is required with gateway, lowIpStatic and highIpStatic")
		}
		return nil
	}
	p, err := netip.ParsePrefix(s.CIDR)
	if err != nil || !p.Addr().Is4() || p.Bits() > 30 || p != p.Masked() {
		return bad("privateIpCidr", "must be an IPv4 network of /30 or larger, like 100.64.10.0/24 (was %q)", model.Clip(s.CIDR))
	}
	if reserved := model.ReservedRange(p); reserved != "" {
		return model.Errorf(model.CodeInvalidNetworkConfig, "privateIpCidr (%s) contains %s, which VMs cannot use", p, reserved).
			WithAction("choose the addresses of the hosts' network; 'pleiad host check HOST' proposes some")
	}
	inside := func(field, v string) (netip.Addr, error) {
		a, err := netip.ParseAddr(v)
		if err != nil || !p.Contains(a) {
			return a, bad(field, "must be an address in %s (was %q)", p, model.Clip(v))
		}
		if a == p.Addr() || a == Broadcast(p) {
			return a, bad(field, "must not be the network or broadcast address (was %s, in %s)", a, p)
		}
		return a, nil
	}
	if s.Gateway != "" {
		if _, err := inside("gateway", s.Gateway); err != nil {
			return err
		}
	}
	if s.RangeStart == "" {
		s.RangeStart = p.Addr().Next().String()
	}
	if s.RangeEnd == "" {
		s.RangeEnd = Broadcast(p).Prev().String()
	}
	start, err := inside("lowIpStatic", s.RangeStart)
	if err != nil {
		return err
	}
	end, err := inside("highIpStatic", s.RangeEnd)
	if err != nil {
		return err
	}
	if end.Less(start) {
		return bad("highIpStatic", "must not be before lowIpStatic (%s to %s)", start, end)
	}
	return nil
}

// checkOverlap refuses a subnet whose range overlaps that of another on the same network:
// two nodes would get the same address.
func checkOverlap(tx *store.Tx, n *model.Subnet) error {
	if n.CIDR == "" {
		return nil
	}

	var others []*model.Subnet
	for _, p := range n.PortGroups.Names {
		found, _, err := store.Subnets.List(tx, store.Query{Index: "rangeOn", Value: p})
		if err != nil {
			return err
		}
		others = append(others, found...)
	}

	start, end := netip.MustParseAddr(n.RangeStart), netip.MustParseAddr(n.RangeEnd)
	for _, o := range others {
		i := slices.IndexFunc(n.PortGroups.Names, func(p string) bool { return slices.Contains(o.PortGroups.Names, p) })
		if i < 0 || o.ID == n.ID || o.CIDR == "" || end.Less(netip.MustParseAddr(o.RangeStart)) || netip.MustParseAddr(o.RangeEnd).Less(start) {
			continue
		}
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"lowIpStatic to highIpStatic (%s to %s) overlaps with subnet %s (%s to %s) on port group %s",
			start, end, o.Name, o.RangeStart, o.RangeEnd, n.PortGroups.Names[i]).
			With("id", o.ID).WithAction("choose another range or other port groups")
	}
	return nil
}

// Broadcast returns the broadcast address of an IPv4 network.
func Broadcast(p netip.Prefix) netip.Addr {
	b := p.Masked().Addr().As4()
	for i := p.Bits(); i < 32; i++ {
		b[i/8] |= 0x80 >> (i % 8)
	}
	return netip.AddrFrom4(b)
}
