package model

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// Keys of Photon's host metadata. The server stores them as the settings of the host's driver.
const (
	AllowedDatastores = "ALLOWED_DATASTORES"
	AllowedNetworks   = "ALLOWED_NETWORKS"
)

// MetadataWarnings describes the restrictions that a release before v0.5.0 has stored without applying them.
func (h *Host) MetadataWarnings() (warnings []string) {
	for _, key := range slices.Sorted(maps.Keys(h.Metadata)) {
		if meant, found := input.Closest(key, []string{AllowedDatastores, AllowedNetworks}); found && h.Metadata[key] != "" {
			warnings = append(warnings, fmt.Sprintf(
				"metadata %s does not restrict the host; apply it with \"pleiad host update %s -m '%s=%s'\", or remove it with \"-m %[1]s=\"",
				key, cmp.Or(h.Name, h.ID), meant, strings.Join(input.List(h.Metadata[key]), ";")))
		}
	}
	return warnings
}

// Extended properties with which Photon's clients describe a cluster's network.
const (
	PropertyDNS          = "dns"
	PropertyGateway      = "gateway"
	PropertyNetmask      = "netmask"
	PropertySecondMaster = "master_ip2"
)

// Netmask returns the IPv4 netmask of a prefix with a length, such as 255.255.255.0 for 24.
func Netmask(bits int) string {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{255, 255, 255, 255}), bits).Masked().Addr().String()
}

// staticAddress matches the extended properties in which Photon's clients choose an address.
var staticAddress = regexp.MustCompile(`^(master|load_balancer|etcd|zookeeper)_ip[1-9]?$`)

// StaticAddresses returns the sorted names of the extended properties that choose an address.
func StaticAddresses(properties map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(properties)), func(name string) bool {
		return !staticAddress.MatchString(name) || properties[name] == ""
	})
}

// PropertyWarnings describes the extended properties of Photon's clients that do not apply to a
// cluster in a subnet.
func (c *Cluster) PropertyWarnings(s *Subnet) (warnings []string) {
	p := c.ExtendedProperties
	if p[PropertySecondMaster] != "" && c.ControlPlane.Count < 2 {
		warnings = append(warnings, "master_ip2 asks for a second master, but the cluster has one; add more with 'pleiad cluster resize CLUSTER --control-plane 3'")
	}
	if p["etcd_ip2"] != "" && c.Service.Count == 0 {
		warnings = append(warnings, "etcd_ip2 adds no etcd node; to survive the loss of a node, run 'pleiad cluster resize CLUSTER --control-plane 3'")
	}
	if unused := slices.DeleteFunc(StaticAddresses(p), func(name string) bool { return p[name] == p["endpoint_ip"] }); len(unused) > 0 {
		warnings = append(warnings, fmt.Sprintf("the addresses in %s are not used; nodes get theirs from subnet %s", strings.Join(unused, ", "), s.Name))
	}
	netmask := ""
	if prefix, err := netip.ParsePrefix(s.CIDR); err == nil {
		netmask = Netmask(prefix.Bits())
	}
	for _, setting := range []struct {
		name   string
		actual []string
	}{{PropertyGateway, strings.Fields(s.Gateway)}, {PropertyNetmask, strings.Fields(netmask)}, {PropertyDNS, s.DNS}} {
		if asked := p[setting.name]; asked != "" && !slices.Contains(setting.actual, asked) {
			warnings = append(warnings, fmt.Sprintf("%s %s is not used; nodes get that of subnet %s (%s)",
				setting.name, Clip(asked), s.Name, cmp.Or(strings.Join(setting.actual, ", "), "none")))
		}
	}
	if p["ssh_key"] != "" {
		warnings = append(warnings, "ssh_key is not used, because nodes run no SSH server; use 'pleiad cluster env CLUSTER' to reach the cluster")
	}
	return warnings
}
