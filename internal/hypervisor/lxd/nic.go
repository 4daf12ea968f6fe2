package lxd

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// nic returns a device on a network that LXD manages, or on any bridge of the host.
func nic(ctx context.Context, c *lxdapi.Client, device string, n model.VMNetwork) (map[string]string, error) {
	var network lxdapi.Network
	if err := c.Get(ctx, lxdapi.Path("networks", n.Network), &network); err != nil {
		return nil, fmt.Errorf("network %s: %w", n.Network, err)
	}
	d := map[string]string{"type": "nic", "name": device}
	if n.MACAddress != "" {
		d["hwaddr"] = n.MACAddress
	}
	switch {
	case network.Managed:
		d["network"] = n.Network
	case network.Type == "bridge":
		d["nictype"], d["parent"] = "bridged", n.Network
	default:
		return nil, fmt.Errorf("network %s is neither managed by LXD nor a bridge", n.Network)
	}
	if err := restrict(ctx, c, d, n); err != nil {
		return nil, err
	}
	if network.Type != "bridge" {
		return d, nil
	}
	dhcp, further := dhcpSubnet(network), n.Floating
	switch address, err := netip.ParseAddr(n.IPAddress); {
	case err != nil: // it comes from DHCP
	case dhcp.Contains(address), !dhcp.IsValid() && n.Filtered:
		d["ipv4.address"] = n.IPAddress
	default: // LXD refuses an address that its DHCP server cannot assign
		further = append([]string{n.IPAddress}, further...)
	}
	if !n.Filtered {
		return d, nil
	}
	d["security.mac_filtering"] = "true"
	if n.IPAddress != "" || dhcp.IsValid() { // LXD does not know the leases of other DHCP servers
		d["security.ipv4_filtering"] = "true"
	}
	if n.IPAddress != "" {
		d["security.ipv6_filtering"] = "true"
		if !network.Managed { // on its own bridges, LXD drops all IPv6 by itself unless it assigns an address
			d[keyIPv6] = noAddress
		}
	}
	if len(further) > 0 {
		d[keyRoutes] = strings.Join(further, "/32,") + "/32"
	}
	return d, nil
}

// dhcpSubnet returns the range of LXD's DHCP server on a bridge, or the zero Prefix.
func dhcpSubnet(network lxdapi.Network) (subnet netip.Prefix) {
	if network.Config["ipv4.dhcp"] != "false" {
		subnet, _ = netip.ParsePrefix(network.Config["ipv4.address"])
	}
	return subnet
}
