package lxd

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// tunnelPort differs from the VXLAN ports of flannel and Docker, whose packets must pass the ACL.
const tunnelPort = "8473"

const (
	keyMTU = "bridge.mtu"
	// smallMTU is the most that LXD 6.8 and later allow on a bridge with tunnels.
	smallMTU = "1400"
)

var _ hypervisor.Networks = (*Driver)(nil)

// EnsureNetwork implements hypervisor.Networks with a bridge and an ACL of the same name.
func (d *Driver) EnsureNetwork(ctx context.Context, spec hypervisor.NetworkSpec) error {
	return d.call(ctx, "configure network "+spec.Name, changeTimeout, func(ctx context.Context) error {
		acl, bridge := aclOf(spec), bridgeOf(spec, d.settings)
		var current lxdapi.Network
		err := d.api.Get(ctx, lxdapi.Path("networks", spec.Name), &current)
		switch {
		case err == nil && current.Config[keyOwner] != spec.Owner:
			return fmt.Errorf("interface %s exists and is not ours", spec.Name)
		case err != nil && !lxdapi.HasStatus(err, http.StatusNotFound):
			return err
		case spec.Gateway.IsValid() && current.Config["ipv4.address"] != spec.Gateway.String():
			if err := checkRangeIsFree(ctx, d.api, spec.Gateway); err != nil {
				return err
			}
		}
		err = ensure(ctx, d.api, "network-acls", spec.Name, acl, func(now lxdapi.ACL) bool {
			return slices.Equal(now.Ingress, acl.Ingress) && slices.Equal(now.Egress, acl.Egress)
		})
		if err != nil {
			return err
		}
		if d.settings.tunnelInterface != "" && current.Config[keyMTU] == smallMTU {
			bridge.Config[keyMTU] = smallMTU
		}
		return ensureBridge(ctx, d.api, bridge)
	})
}

// ensureBridge falls back to the smaller MTU if the daemon refuses the usual one.
func ensureBridge(ctx context.Context, c *lxdapi.Client, bridge lxdapi.Network) error {
	upToDate := func(now lxdapi.Network) bool {
		maps.DeleteFunc(now.Config, func(key, _ string) bool { return strings.HasPrefix(key, "volatile.") })
		return maps.Equal(now.Config, bridge.Config)
	}
	err := ensure(ctx, c, "networks", bridge.Name, bridge, upToDate)
	if isAnswer(err) && strings.Contains(err.Error(), "Maximum MTU") {
		bridge.Config[keyMTU] = smallMTU
		err = ensure(ctx, c, "networks", bridge.Name, bridge, upToDate)
	}
	return err
}

// ensure creates an object, or replaces it unless it is up to date.
func ensure[T any](ctx context.Context, c *lxdapi.Client, collection, name string, want T, upToDate func(T) bool) error {
	var now T
	err := c.Get(ctx, lxdapi.Path(collection, name), &now)
	if lxdapi.HasStatus(err, http.StatusNotFound) {
		_, err = c.Do(ctx, http.MethodPost, lxdapi.Path(collection), want)
	} else if err == nil && !upToDate(now) {
		_, err = c.Do(ctx, http.MethodPut, lxdapi.Path(collection, name), want)
	}
	return err
}

// aclOf also keeps VMs from sending packets into the tunnels of other networks.
func aclOf(spec hypervisor.NetworkSpec) lxdapi.ACL {
	acl := lxdapi.ACL{
		Name: spec.Name, Config: map[string]string{keyOwner: spec.Owner},
		Egress: []lxdapi.ACLRule{{Action: "drop", State: "enabled", Protocol: "udp", DestinationPort: tunnelPort}},
	}
	for _, from := range subjects(spec.DenyFrom) {
		acl.Ingress = append(acl.Ingress, lxdapi.ACLRule{Action: "reject", State: "enabled", Source: from})
	}
	for _, to := range subjects(spec.DenyTo) {
		acl.Egress = append(acl.Egress, lxdapi.ACLRule{Action: "reject", State: "enabled", Destination: to})
	}
	return acl
}

// subjects avoids what LXD and nft refuse: duplicate rules, and ranges of one address.
func subjects(ranges []string) (all []string) {
	for _, r := range ranges {
		if first, last, _ := strings.Cut(r, "-"); first == last {
			r = first
		}
		all = append(all, r)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func bridgeOf(spec hypervisor.NetworkSpec, s settings) lxdapi.Network {
	config := map[string]string{
		keyOwner:       spec.Owner,
		keyMTU:         "1450", // leaves room for tunnels, even if they are added later
		"ipv4.address": "none",
		"ipv6.address": "none",

		"security.acls":                        spec.Name,
		"security.acls.default.ingress.action": "allow",
		"security.acls.default.egress.action":  "allow",
	}
	if spec.Gateway.IsValid() {
		maps.Copy(config, map[string]string{
			"ipv4.address": spec.Gateway.String(), "bridge.hwaddr": spec.GatewayMAC,
			"ipv4.nat": "true", "ipv4.dhcp": "false", "dns.mode": "none",
		})
	}
	if s.tunnelInterface != "" {
		maps.Copy(config, map[string]string{
			"tunnel.vx.protocol": "vxlan", "tunnel.vx.interface": s.tunnelInterface,
			"tunnel.vx.id": strconv.Itoa(int(spec.Segment)), "tunnel.vx.port": tunnelPort,
		})
	}
	return lxdapi.Network{Name: spec.Name, Type: "bridge", Config: config}
}

// checkRangeIsFree refuses a range that would take over one of the host's own networks.
func checkRangeIsFree(ctx context.Context, c *lxdapi.Client, wanted netip.Prefix) error {
	networks, err := lxdapi.List[lxdapi.Network](ctx, c, lxdapi.Path("networks"))
	for _, n := range networks {
		var state lxdapi.NetworkState
		// An error in the answer means that the interface has just been deleted or has no state.
		if err := c.Get(ctx, lxdapi.Path("networks", n.Name, "state"), &state); err != nil && !isAnswer(err) {
			return err
		}
		for _, a := range state.Addresses {
			if p, err := netip.ParsePrefix(a.Address + "/" + a.Netmask); err == nil && p.Overlaps(wanted) {
				return fmt.Errorf("%s overlaps %s of interface %s", wanted.Masked(), p, n.Name)
			}
		}
	}
	return err
}

// PruneNetworks implements hypervisor.Networks. It finds networks by their ACLs, which are created
// first and deleted last.
func (d *Driver) PruneNetworks(ctx context.Context, owner string, keep []string) (deleted []string, err error) {
	err = d.call(ctx, "delete unused networks", changeTimeout, func(ctx context.Context) error {
		acls, err := lxdapi.List[lxdapi.ACL](ctx, d.api, lxdapi.Path("network-acls"))
		for _, acl := range acls {
			if acl.Config[keyOwner] != owner || slices.Contains(keep, acl.Name) {
				continue
			}
			var bridge lxdapi.Network
			err := d.api.Get(ctx, lxdapi.Path("networks", acl.Name), &bridge)
			if len(bridge.UsedBy) > 0 {
				continue
			}
			if bridge.Config[keyOwner] == owner {
				_, err = d.api.Do(ctx, http.MethodDelete, lxdapi.Path("networks", acl.Name), nil)
			}
			if err != nil && !lxdapi.HasStatus(err, http.StatusNotFound) {
				return err
			}
			deleted = append(deleted, acl.Name)
			if _, err := d.api.Do(ctx, http.MethodDelete, lxdapi.Path("network-acls", acl.Name), nil); err != nil {
				return err
			}
		}
		return err
	})
	return deleted, err
}

func checkTunnels(ctx context.Context, c *lxdapi.Client, name string) model.Finding {
	if err := c.Get(ctx, lxdapi.Path("networks", name), &lxdapi.Network{}); err != nil {
		return failed("tunnels", fmt.Sprintf("cannot use interface %s: %v", name, err), "correct the setting "+tunnelSetting.Key)
	}
	return warning("tunnels", "VXLAN has no authentication, and Pleiad cannot check the host's firewall",
		"drop packets to UDP port "+tunnelPort+" unless they arrive on "+name+", and never forward them")
}
