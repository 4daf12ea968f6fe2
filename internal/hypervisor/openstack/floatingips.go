package openstack

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// A router of Neutron translates a floating IP to the address of one port, so that port needs no address pair.
// The operator allocates them. Pleiad only associates them, and Neutron ends that when the port is deleted.

// floatingIPs returns those of the project, by their address.
func (api neutron) floatingIPs(ctx context.Context, address string) (map[string]floatingips.FloatingIP, error) {
	filter := floatingips.ListOpts{ProjectID: api.project.ID, FloatingIP: address}
	list, err := all(ctx, floatingips.List(api.client, filter), floatingips.ExtractFloatingIPs)

	found := map[string]floatingips.FloatingIP{}
	for _, ip := range list {
		found[ip.FloatingIP] = ip
	}

	return found, err
}

// RouteFloating implements hypervisor.Router, for the floating IPs in the host's settings.
func (d *Driver) RouteFloating(ctx context.Context, vmID string, address netip.Addr) error {
	return d.change(ctx, "associate floating IP "+address.String()+" with VM", vmID, queryTimeout, func(ctx context.Context) error {
		own, err := d.neutron.ports(ctx, vmID)
		if err != nil || len(own) == 0 || vmID == "" {
			return cmp.Or(err, hypervisor.ErrNotFound)
		}

		return d.neutron.associate(ctx, address.String(), own[0])
	})
}

func (api neutron) associate(ctx context.Context, address string, to port) error {
	found, err := api.floatingIPs(ctx, address)
	if err != nil {
		return err
	}

	ip, exists := found[address]
	if !exists || !slices.Contains(api.settings.floatingIPs, address) {
		return api.errorf("has no floating IP %s for Pleiad", address).WithAction(runCheck)
	}
	if ip.PortID == to.ID {
		return nil
	}

	holder, isOurs, err := api.holderOf(ctx, ip)
	if err != nil {
		return err
	}
	if holder != nil && (!isOurs || holder.mark.Owner != to.mark.Owner) {
		return api.errInUse(ip)
	}

	err = floatingips.Update(ctx, api.client, ip.ID, floatingips.UpdateOpts{PortID: &to.ID, FixedIP: to.address()}).Err
	if strings.Contains(string(cloudkit.Answer(err).Body), "ExternalGatewayForFloatingIPNotFound") {
		return api.errorf("has no router from floating IP %s to the nodes' network", address).
			WithAction("ask the network's owner to attach it to a router that has a gateway in network %s", ip.FloatingNetworkID)
	}

	return err
}

// holderOf returns the port that has a floating IP, or nil. isOurs is set for a VM of any installation, in any zone.
func (api neutron) holderOf(ctx context.Context, ip floatingips.FloatingIP) (holder *port, isOurs bool, _ error) {
	if ip.PortID == "" {
		return nil, false, nil
	}

	found, err := ports.Get(ctx, api.client, ip.PortID).Extract()
	if isGone(err) { // the project cannot see it
		return new(port), false, nil
	}
	if err != nil {
		return nil, false, err
	}

	m, _ := api.readMark(found.Description)

	return &port{*found, m}, m.ID != "" && found.Name == prefix+m.ID, nil
}

func (api neutron) errInUse(ip floatingips.FloatingIP) error {
	return api.errorf("already uses floating IP %s for port %s", ip.FloatingIP, ip.PortID).
		WithAction("ask an operator to run 'openstack floating ip unset --port %s', or to remove it from the setting %s",
			ip.FloatingIP, floatingIPsSetting.Key)
}

// forbidsPairs reports whether Neutron's default policy allows no floating address in any of the networks.
func (api neutron) forbidsPairs(networks map[string]network) bool {
	for _, n := range networks {
		if isOpen := n.Enabled != nil && !*n.Enabled; isOpen || n.ProjectID == api.project.ID {
			return false
		}
	}

	return true
}

func (in *inspection) checkFloatingIPs(ctx context.Context) error {
	wanted := in.settings.floatingIPs
	if len(wanted) == 0 { // the cloud may have no routers at all
		return nil
	}

	found, err := in.neutron.floatingIPs(ctx, "")
	if err != nil {
		return err
	}

	for _, address := range wanted {
		ip, exists := found[address]
		if !exists {
			return in.errorf("has no floating IP %s for the setting %s", address, floatingIPsSetting.Key).
				WithAction("name some of %q, or allocate one with 'openstack floating ip create NETWORK'", slices.Sorted(maps.Keys(found)))
		}

		holder, isOurs, err := in.neutron.holderOf(ctx, ip)
		if err != nil {
			return err
		}
		if holder != nil && !isOurs {
			return in.neutron.errInUse(ip)
		}
	}
	in.Add("floating IPs", model.SeverityOK, "", "clusters can have %s as their endpoint", strings.Join(wanted, ", "))

	return nil
}
