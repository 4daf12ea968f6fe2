package openstack

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/google/uuid"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/portsecurity"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// port is an interface of one of our VMs.
type port struct {
	ports.Port
	mark mark
}

// address returns the first IPv4 address, or "".
func (p port) address() string {
	for _, ip := range p.FixedIPs {
		if a, err := netip.ParseAddr(ip.IPAddress); err == nil && a.Is4() {
			return ip.IPAddress
		}
	}
	return ""
}

// ports returns those of a VM, or of all VMs if id is "". They are sorted by interface, the oldest first.
func (api neutron) ports(ctx context.Context, id string) (ours []port, _ error) {
	filter := ports.ListOpts{ProjectID: api.project.ID}
	if id != "" {
		filter.Name = prefix + id
	}
	list, err := all(ctx, ports.List(api.client, filter), ports.ExtractPorts)
	for _, p := range list {
		if m, ok := api.readMark(p.Description); ok && p.Name == prefix+m.ID && cmp.Or(id, m.ID) == m.ID {
			ours = append(ours, port{p, m})
		}
	}
	slices.SortFunc(ours, func(a, b port) int {
		return cmp.Or(cmp.Compare(a.mark.Interface, b.mark.Interface), a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.ID, b.ID))
	})
	return ours, err
}

// withMAC returns the port of an interface. A request whose answer was lost can have left a second one.
func withMAC(all []port, n model.VMNetwork) (port, bool) {
	i := slices.IndexFunc(all, func(p port) bool { return p.MACAddress == n.MACAddress })
	if i < 0 {
		return port{}, false
	}
	return all[i], true
}

func (c *session) checkOwner(m mark, owner string) error {
	if m.Owner != owner {
		return c.errorf("already has %s, which belongs to installation %q", m.ID, m.Owner)
	}
	return nil
}

// AssignAddresses implements hypervisor.Addresser.
func (d *Driver) AssignAddresses(ctx context.Context, spec hypervisor.VMSpec) ([]model.VMNetwork, error) {
	assigned := slices.Clone(spec.Networks)
	return assigned, d.change(ctx, "create the ports of VM", spec.ID, changeTimeout, func(ctx context.Context) error {
		if uuid.Validate(spec.ID) != nil {
			return d.errorf("cannot use the ID %q", model.Clip(spec.ID))
		}
		existing, err := d.neutron.ports(ctx, spec.ID)
		if err != nil {
			return err
		}
		for i := range assigned {
			var p port
			if at := slices.IndexFunc(existing, func(p port) bool { return p.mark.Interface == i }); at >= 0 {
				p, err = existing[at], d.checkOwner(existing[at].mark, spec.Owner)
			} else {
				p, err = d.neutron.createPort(ctx, spec, i)
			}
			if err != nil {
				return err
			}
			assigned[i].MACAddress, assigned[i].IPAddress = p.MACAddress, p.address()
		}
		return nil
	})
}

func (api neutron) createPort(ctx context.Context, spec hypervisor.VMSpec, index int) (port, error) {
	n := spec.Networks[index]
	known, err := api.networks(ctx)
	if err != nil {
		return port{}, err
	}
	if known[n.Network].ID == "" {
		return port{}, api.errorf("has no network %s", n.Network).WithAction(runCheck)
	}
	m := mark{ID: spec.ID, Name: spec.Name, Owner: spec.Owner, Zone: api.settings.zone, Interface: index}
	wanted := ports.CreateOpts{NetworkID: known[n.Network].ID, Name: prefix + spec.ID, Description: m.String(), SecurityGroups: &[]string{}}
	if n.Filtered {
		group, err := api.securityGroup(ctx)
		if err != nil {
			return port{}, err
		}
		wanted.SecurityGroups, wanted.AllowedAddressPairs = &[]string{group}, pairsOf(n)
	}

	request := portsecurity.PortCreateOptsExt{CreateOptsBuilder: wanted, PortSecurityEnabled: known[n.Network].securityFor(n.Filtered)}
	created, err := ports.Create(ctx, api.client, request).Extract()
	if err != nil {
		return port{}, api.explainPort(n, err)
	}

	return port{*created, m}, nil
}

// SetFloating implements hypervisor.Filters.
func (d *Driver) SetFloating(ctx context.Context, vmID string, n model.VMNetwork) error {
	return d.change(ctx, "change the address filter of VM", vmID, queryTimeout, func(ctx context.Context) error {
		existing, err := d.neutron.ports(ctx, vmID)
		p, found := withMAC(existing, n)
		if err != nil || !found {
			return cmp.Or(err, hypervisor.ErrNotFound)
		}
		return d.neutron.allowFloating(ctx, p, n)
	})
}

func (api neutron) allowFloating(ctx context.Context, p port, n model.VMNetwork) error {
	wanted := pairsOf(n)
	if !n.Filtered || slices.Equal(addressesOf(p.AllowedAddressPairs), addressesOf(wanted)) {
		return nil
	}

	return api.explainPort(n, ports.Update(ctx, api.client, p.ID, ports.UpdateOpts{AllowedAddressPairs: &wanted}).Err)
}

func (api neutron) deletePorts(ctx context.Context, id string) error {
	existing, err := api.ports(ctx, id)
	for _, p := range existing {
		if err := ignoreGone(ports.Delete(ctx, api.client, p.ID).ExtractErr()); err != nil {
			return err
		}
	}
	return err
}
