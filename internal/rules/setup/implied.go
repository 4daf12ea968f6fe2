package setup

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// impliedAddresses is the size of a range that a cluster's properties imply.
const impliedAddresses = 64

// ImpliedSubnet returns the addresses that the extended properties of Photon's clients describe.
// They name no range, since Photon's nodes used DHCP. So the range starts at the lowest static address,
// near which DHCP is least likely, and it contains none of the used addresses.
func ImpliedSubnet(properties map[string]string, used []string) (_ model.SubnetUpdateSpec, ok bool) {
	gateway, err := netip.ParseAddr(properties[model.PropertyGateway])
	bits := 32
	for bits > 0 && model.Netmask(bits) != properties[model.PropertyNetmask] {
		bits--
	}
	if err != nil || !gateway.Is4() || bits < 8 {
		return model.SubnetUpdateSpec{}, false
	}
	prefix := netip.PrefixFrom(gateway, bits).Masked()
	usable := span{number(prefix.Addr()) + 1, number(prefix.Addr()) + 1<<(32-bits) - 2}
	var static []int64
	for _, name := range model.StaticAddresses(properties) {
		s, ok := spanOf(properties[name], properties[name])
		if !ok || s.first < usable.first || s.first > usable.last { // the gateway or the netmask is wrong
			return model.SubnetUpdateSpec{}, false
		}
		static = append(static, s.first)
	}
	if len(static) == 0 {
		return model.SubnetUpdateSpec{}, false
	}
	start := slices.Min(static)
	for _, a := range slices.Concat(used, []string{gateway.String(), properties[model.PropertyDNS]}) {
		switch s, ok := spanOf(a, a); {
		case !ok:
		case s.first < start:
			usable.first = max(usable.first, s.first+1)
		default:
			usable.last = min(usable.last, s.first-1)
		}
	}
	last := min(usable.last, start+impliedAddresses-1)
	free := span{max(usable.first, min(start, last+1-leastAddresses)), last}
	spec := model.SubnetUpdateSpec{CIDR: prefix.String(), Gateway: gateway.String(), RangeStart: address(free.first), RangeEnd: address(free.last)}
	if dns := properties[model.PropertyDNS]; dns != "" {
		spec.DNS = []string{dns}
	}
	return spec, free.size() >= leastAddresses && last >= start
}

// defaultNetwork is the port group that every ESXi host starts with, and that Photon's VMs used by default.
const defaultNetwork = "VM Network"

// ImpliedNetwork returns the network of a cluster that has no subnet: the only one that all hosts
// have, or ESXi's default. It returns "" if there is no such network.
func ImpliedNetwork(hosts []*model.Host) string {
	var common []string
	for i, h := range slices.DeleteFunc(slices.Clone(hosts), func(h *model.Host) bool { return !h.IsRegistered() }) {
		if i == 0 {
			common = slices.Clone(h.Facts.Networks)
		}
		common = slices.DeleteFunc(common, func(name string) bool { return !slices.Contains(h.Facts.Networks, name) })
	}
	switch {
	case len(common) == 1:
		return common[0]
	case slices.Contains(common, defaultNetwork):
		return defaultNetwork
	}
	return ""
}
