package openstack

import (
	"cmp"
	"context"
	"slices"

	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/mtu"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/security/groups"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/security/rules"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/networks"
	"github.com/gophercloud/gophercloud/v2/pagination"
)

// defaultGroup is the security group that Pleiad creates. Nodes have a firewall of their own.
const defaultGroup = "pleiad"

// network is a network of Neutron.
type network struct {
	networks.Network
	mtu.NetworkMTUExt
	PortSecurityDefault
}

// PortSecurityDefault is what the ports of a network get. The library can fill only exported parts.
type PortSecurityDefault struct {
	// Enabled is nil if the cloud does not let ports choose.
	Enabled *bool `json:"port_security_enabled"`
}

// securityFor returns the port security to ask for, or nil for the network's own. Only the owner of a network may choose.
func (n network) securityFor(filtered bool) *bool {
	if n.Enabled == nil || *n.Enabled == filtered {
		return nil
	}

	return &filtered
}

// networks returns those that the host may use, by their name, or by their ID if the name is ambiguous.
func (api neutron) networks(ctx context.Context) (map[string]network, error) {
	list, err := all(ctx, networks.List(api.client, nil), func(page pagination.Page) (found []network, _ error) {
		err := networks.ExtractNetworksInto(page, &found)
		return found, err
	})
	list = slices.DeleteFunc(list, func(n network) bool {
		if wanted := api.settings.networks; len(wanted) > 0 {
			return !slices.Contains(wanted, n.Name) && !slices.Contains(wanted, n.ID)
		}
		return !n.Shared && n.ProjectID != api.project.ID
	})
	named := map[string]network{}
	for _, n := range list {
		twin := slices.ContainsFunc(list, func(other network) bool { return other.Name == n.Name && other.ID != n.ID })
		if twin || n.Name == "" || slices.Contains(api.settings.networks, n.ID) {
			named[n.ID] = n
		} else {
			named[n.Name] = n
		}
	}
	return named, err
}

// findGroup returns the oldest security group with the name or the ID, or nil.
func (api neutron) findGroup(ctx context.Context, name string) (*groups.SecGroup, error) {
	list, err := all(ctx, groups.List(api.client, groups.ListOpts{ProjectID: api.project.ID}), groups.ExtractGroups)
	list = slices.DeleteFunc(list, func(g groups.SecGroup) bool { return g.Name != name && g.ID != name })
	if err != nil || len(list) == 0 {
		return nil, err
	}
	return new(slices.MinFunc(list, func(a, b groups.SecGroup) int {
		return cmp.Or(a.CreatedAt.Compare(b.CreatedAt), cmp.Compare(a.ID, b.ID))
	})), nil
}

// securityGroup returns the ID of the group for filtered ports.
func (api neutron) securityGroup(ctx context.Context) (id string, _ error) {
	err := api.locks.Do(ctx, "security group", func() error {
		g, err := api.findGroup(ctx, cmp.Or(api.settings.group, defaultGroup))
		switch {
		case err != nil:
			return err
		case g == nil && api.settings.group != "":
			return api.errorf("has no security group %s", api.settings.group).WithAction("ask an operator to correct the setting %s", groupSetting.Key)
		case g == nil:
			if g, err = groups.Create(ctx, api.client, groups.CreateOpts{Name: defaultGroup, Description: "Nodes of Pleiad"}).Extract(); err != nil {
				return err
			}
		}
		admits := slices.ContainsFunc(g.Rules, func(r rules.SecGroupRule) bool { return r.Direction == string(rules.DirIngress) })
		if id = g.ID; admits || api.settings.group != "" { // an operator may have narrowed the rules
			return nil
		}
		return rules.Create(ctx, api.client, rules.CreateOpts{SecGroupID: id, Direction: rules.DirIngress, EtherType: rules.EtherType4}).Err
	})
	return id, err
}
