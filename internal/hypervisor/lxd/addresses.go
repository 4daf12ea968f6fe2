package lxd

import (
	"cmp"
	"context"
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// describeNetworks returns what the daemon knows about the addresses of these networks.
func describeNetworks(ctx context.Context, c *lxdapi.Client, names []string) (all []model.HostNetwork, _ error) {
	for _, name := range names {
		var (
			network lxdapi.Network
			state   lxdapi.NetworkState
			leases  []lxdapi.Lease
		)
		path := lxdapi.Path("networks", name)
		for suffix, into := range map[string]any{"": &network, "/state": &state, "/leases": &leases} {
			// The daemon refuses to report what a network does not have, such as leases.
			if err := c.Get(ctx, path+suffix, into); err != nil && !isAnswer(err) {
				return nil, err
			}
		}
		n := configuredAddresses(network)
		n.Name, n.Address = name, cmp.Or(n.Address, firstAddress(state))
		for _, lease := range leases {
			if a, err := netip.ParseAddr(lease.Address); err == nil && a.Is4() {
				n.UsedAddresses = append(n.UsedAddresses, lease.Address)
			}
		}
		slices.Sort(n.UsedAddresses)
		n.UsedAddresses = slices.Compact(n.UsedAddresses)
		all = append(all, n)
	}
	return all, nil
}

// configuredAddresses describes a managed network that has an IPv4 address.
func configuredAddresses(network lxdapi.Network) (n model.HostNetwork) {
	own, err := netip.ParsePrefix(network.Config["ipv4.address"])
	if err != nil || !own.Addr().Is4() {
		return n
	}
	n.Address, n.Gateway = own.String(), cmp.Or(network.Config["ipv4.dhcp.gateway"], own.Addr().String())
	if network.Type == "bridge" { // the daemon runs dnsmasq on it
		n.DNS = []string{own.Addr().String()}
	}
	if !dhcpSubnet(network).IsValid() {
		return n
	}
	for text := range strings.SplitSeq(network.Config["ipv4.dhcp.ranges"], ",") {
		if start, end, ok := strings.Cut(text, "-"); ok {
			n.DHCPRanges = append(n.DHCPRanges, model.AddressRange{Start: strings.TrimSpace(start), End: strings.TrimSpace(end)})
		}
	}
	if n.DHCPRanges == nil {
		n.DHCPRanges = []model.AddressRange{allHosts(own)}
	}
	return n
}

// allHosts returns the addresses of an IPv4 network, except its first and its last.
func allHosts(p netip.Prefix) model.AddressRange {
	first := p.Masked().Addr()
	last := first.As4()
	binary.BigEndian.PutUint32(last[:], binary.BigEndian.Uint32(last[:])|^uint32(0)>>p.Bits())
	return model.AddressRange{Start: first.Next().String(), End: netip.AddrFrom4(last).Prev().String()}
}

// firstAddress returns an interface's first IPv4 address with its prefix length, or "".
func firstAddress(state lxdapi.NetworkState) string {
	for _, a := range state.Addresses {
		if p, err := netip.ParsePrefix(a.Address + "/" + a.Netmask); err == nil && p.Addr().Is4() && p.Addr().IsGlobalUnicast() {
			return p.String()
		}
	}
	return ""
}
