package model

import (
	"net/netip"
	"slices"
)

// covers reports whether a subnet's port group stands for a host's network. That of an own machine is named
// by its CIDR, and belongs to each port group that contains it.
func covers(portGroup, network string) bool {
	if portGroup == network {
		return true
	}

	outer, err := netip.ParsePrefix(portGroup)
	if err != nil {
		return false
	}
	inner, err := netip.ParsePrefix(network)

	return err == nil && inner.Bits() >= outer.Bits() && outer.Contains(inner.Addr())
}

// NetworkIn returns the first of a host's networks for which one of the port groups stands, in their order, or "".
func NetworkIn(portGroups, networks []string) string {
	for _, p := range portGroups {
		if i := slices.IndexFunc(networks, func(n string) bool { return covers(p, n) }); i >= 0 {
			return networks[i]
		}
	}

	return ""
}
