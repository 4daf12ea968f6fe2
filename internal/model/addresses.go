package model

import "net/netip"

// reservedRanges are IPv4 ranges in which a machine cannot have an address that others reach.
var reservedRanges = []struct {
	prefix netip.Prefix
	name   string
}{
	{netip.MustParsePrefix("127.0.0.0/8"), "loopback"},
	{netip.MustParsePrefix("169.254.0.0/16"), "link-local"},
	{netip.MustParsePrefix("224.0.0.0/4"), "multicast"},
	{netip.MustParsePrefix("0.0.0.0/8"), "unspecified"},
}

// ReservedRange describes a range within p that VMs cannot use, or returns "" if there is none.
func ReservedRange(p netip.Prefix) string {
	for _, r := range reservedRanges {
		if r.prefix.Overlaps(p) {
			return r.name + " addresses (" + r.prefix.String() + ")"
		}
	}
	return ""
}
