package ec2

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/model"
)

// delivery is how a floating address reaches an interface.
type delivery int

const (
	// bySecondary makes it a secondary address of the interface. It must be in the interface's subnet.
	bySecondary delivery = iota
	// byRoute adds a route to the interface. The address must be outside the VPC, and can then move between zones.
	byRoute
)

func (n network) deliveryOf(ctx context.Context, subnet types.Subnet, address netip.Addr) (delivery, error) {
	if prefixOf(subnet.CidrBlock).Contains(address) {
		return bySecondary, nil
	}
	ranges, err := n.ranges(ctx)
	if slices.ContainsFunc(ranges, func(p netip.Prefix) bool { return p.Contains(address) }) {
		return 0, n.errorf("cannot deliver the cluster's address %s to %s (%s), because it belongs to another part of the VPC", address, aws.ToString(subnet.SubnetId), prefixOf(subnet.CidrBlock)).
			WithAction("ask an operator for a subnet whose range is outside the VPC, or that has only one zone; " + seeGuide)
	}
	return byRoute, err
}

// checkFloating refuses a node that could never receive its cluster's addresses.
func (n network) checkFloating(ctx context.Context, subnet types.Subnet, floating []string) error {
	for _, text := range floating {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return n.errorf("cannot deliver the address %q", model.Clip(text))
		}
		how, err := n.deliveryOf(ctx, subnet, address)
		if err == nil && how == byRoute {
			_, err = n.tablesFor(ctx, address)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// routeTables returns those that the operator lets us change.
func (n network) routeTables(ctx context.Context) ([]types.RouteTable, error) {
	request := &ec2.DescribeRouteTablesInput{Filters: []types.Filter{filter("vpc-id", n.vpc), filter("tag:"+routesTag, "yes")}}
	return all(ctx, ec2.NewDescribeRouteTablesPaginator(n.ec2, request), func(p *ec2.DescribeRouteTablesOutput) []types.RouteTable { return p.RouteTables })
}

const tagTables = "add the tag " + routesTag + "=yes to the route tables of all subnets that have nodes or their clients"

func (n network) tablesFor(ctx context.Context, address netip.Addr) ([]types.RouteTable, error) {
	tables, err := n.routeTables(ctx)
	if err == nil && len(tables) == 0 {
		return nil, n.errorf("has no route table in which Pleiad may route the cluster's address %s", address).WithAction("ask an operator to " + tagTables)
	}
	return tables, err
}

// RouteFloating implements hypervisor.Router.
func (d *Driver) RouteFloating(ctx context.Context, vmID string, address netip.Addr) error {
	return d.change(ctx, "route "+address.String()+" to VM", vmID, queryTimeout, func(ctx context.Context) error {
		card, err := first(d.network.interfacesOf(ctx, vmID))
		if err != nil {
			return err
		}
		if hasAddress(card, address) {
			return nil
		}
		subnets, err := d.network.subnetsOfVPC(ctx)
		subnet, err := first(slices.DeleteFunc(subnets, func(s types.Subnet) bool { return aws.ToString(s.SubnetId) != aws.ToString(card.SubnetId) }), err)
		if err != nil {
			return err
		}
		switch how, err := d.network.deliveryOf(ctx, subnet, address); {
		case err != nil:
			return err
		case how == bySecondary:
			return d.network.assignSecondary(ctx, card, address)
		}
		return d.network.addRoutes(ctx, card, address)
	})
}

func hasAddress(card types.NetworkInterface, address netip.Addr) bool {
	return slices.ContainsFunc(card.PrivateIpAddresses, func(a types.NetworkInterfacePrivateIpAddress) bool {
		return aws.ToString(a.PrivateIpAddress) == address.String()
	})
}

// areSiblings reports whether two interfaces are those of one installation's VMs, in any zone.
func areSiblings(a, b types.NetworkInterface) bool {
	return markOf(b.TagSet).use == useVM && markOf(a.TagSet).owner == markOf(b.TagSet).owner
}

func (n network) taken(address netip.Addr, by string) error {
	return n.errorf("already uses the cluster's address %s for %s", address, by).
		WithAction("ask an operator to free it, and to reserve the subnet's range for Pleiad; " + seeGuide)
}

func (n network) assignSecondary(ctx context.Context, card types.NetworkInterface, address netip.Addr) error {
	neighbors, err := n.interfaces(ctx, filter("subnet-id", aws.ToString(card.SubnetId)))
	if err != nil {
		return err
	}
	holders := slices.DeleteFunc(neighbors, func(other types.NetworkInterface) bool { return !hasAddress(other, address) })
	if len(holders) > 0 && !areSiblings(card, holders[0]) {
		return n.taken(address, aws.ToString(holders[0].NetworkInterfaceId))
	}
	_, err = n.ec2.AssignPrivateIpAddresses(ctx, &ec2.AssignPrivateIpAddressesInput{
		NetworkInterfaceId: card.NetworkInterfaceId, PrivateIpAddresses: []string{address.String()}, AllowReassignment: new(len(holders) > 0),
	})
	return err
}

func (n network) addRoutes(ctx context.Context, card types.NetworkInterface, address netip.Addr) error {
	tables, err := n.tablesFor(ctx, address)
	if err == nil && aws.ToBool(card.SourceDestCheck) { // the check would drop all packets to and from the address
		_, err = n.ec2.ModifyNetworkInterfaceAttribute(ctx, &ec2.ModifyNetworkInterfaceAttributeInput{
			NetworkInterfaceId: card.NetworkInterfaceId, SourceDestCheck: &types.AttributeBooleanValue{Value: new(false)},
		})
	}
	if err != nil {
		return err
	}
	for _, table := range tables { // one that is full must not keep the address from the others
		err = cmp.Or(err, n.addRoute(ctx, table, card, address))
	}
	return err
}

func (n network) addRoute(ctx context.Context, table types.RouteTable, card types.NetworkInterface, address netip.Addr) error {
	cidr := netip.PrefixFrom(address, address.BitLen()).String()
	i := slices.IndexFunc(table.Routes, func(r types.Route) bool { return aws.ToString(r.DestinationCidrBlock) == cidr })
	if i < 0 {
		_, err := n.ec2.CreateRoute(ctx, &ec2.CreateRouteInput{RouteTableId: table.RouteTableId, DestinationCidrBlock: &cidr, NetworkInterfaceId: card.NetworkInterfaceId})
		return err
	}
	target := aws.ToString(table.Routes[i].NetworkInterfaceId)
	if target == aws.ToString(card.NetworkInterfaceId) {
		return nil
	}
	holders, err := n.interfaces(ctx, filter("network-interface-id", cmp.Or(target, "none")))
	if err != nil {
		return err
	}
	if target == "" || len(holders) > 0 && !areSiblings(card, holders[0]) {
		return n.taken(address, "a route in "+aws.ToString(table.RouteTableId))
	}
	_, err = n.ec2.ReplaceRoute(ctx, &ec2.ReplaceRouteInput{RouteTableId: table.RouteTableId, DestinationCidrBlock: &cidr, NetworkInterfaceId: card.NetworkInterfaceId})
	return err
}

// deleteRoutes removes the routes to an interface, which would otherwise fill their tables.
func (n network) deleteRoutes(ctx context.Context, card types.NetworkInterface) error {
	tables, err := n.routeTables(ctx)
	for _, table := range tables {
		for _, route := range table.Routes {
			if aws.ToString(route.NetworkInterfaceId) != aws.ToString(card.NetworkInterfaceId) || !prefixOf(route.DestinationCidrBlock).IsSingleIP() {
				continue
			}
			if _, err := n.ec2.DeleteRoute(ctx, &ec2.DeleteRouteInput{RouteTableId: table.RouteTableId, DestinationCidrBlock: route.DestinationCidrBlock}); ignoreGone(err) != nil {
				return err
			}
		}
	}
	return err
}
