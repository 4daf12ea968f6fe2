package ec2

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const groupNotFound, interfaceNotFound = "InvalidGroup.NotFound", "InvalidNetworkInterfaceID.NotFound"

func (n network) interfaces(ctx context.Context, filters ...types.Filter) ([]types.NetworkInterface, error) {
	request := &ec2.DescribeNetworkInterfacesInput{Filters: filters, MaxResults: aws.Int32(pageSize)}
	return all(ctx, ec2.NewDescribeNetworkInterfacesPaginator(n.ec2, request),
		func(p *ec2.DescribeNetworkInterfacesOutput) []types.NetworkInterface { return p.NetworkInterfaces })
}

// interfacesOf returns a VM's interface. An interruption can have left a second one, which comes after one that is attached.
func (n network) interfacesOf(ctx context.Context, id string) ([]types.NetworkInterface, error) {
	list, err := n.interfaces(ctx, n.ours(id, useVM)...)
	rank := map[bool]int{true: 0, false: 1}
	slices.SortFunc(list, func(a, b types.NetworkInterface) int {
		return cmp.Or(cmp.Compare(rank[a.Attachment != nil], rank[b.Attachment != nil]), cmp.Compare(aws.ToString(a.NetworkInterfaceId), aws.ToString(b.NetworkInterfaceId)))
	})
	return list, err
}

func markOfVM(spec hypervisor.VMSpec) mark {
	return mark{use: useVM, id: spec.ID, owner: spec.Owner, name: spec.Name}
}

// AssignAddresses implements hypervisor.Addresser.
func (d *Driver) AssignAddresses(ctx context.Context, spec hypervisor.VMSpec) ([]model.VMNetwork, error) {
	if len(spec.Networks) != 1 {
		return nil, model.CapabilitySeveralNetworks.Refusal("host " + d.host.Name)
	}
	assigned := spec.Networks[0]
	err := d.change(ctx, "create the network interface of VM", spec.ID, changeTimeout, func(ctx context.Context) error {
		subnets, err := d.network.usableSubnets(ctx)
		if err != nil {
			return err
		}
		subnet, ok := subnets[assigned.Network]
		if !ok {
			return d.errorf("has no subnet %s", assigned.Network).WithAction(runCheck)
		}
		if err := d.network.checkFloating(ctx, subnet, assigned.Floating); err != nil {
			return err
		}
		card, err := d.network.ensureInterface(ctx, spec)
		cidr := prefixOf(subnet.CidrBlock)
		assigned.MACAddress, assigned.IPAddress = aws.ToString(card.MacAddress), aws.ToString(card.PrivateIpAddress)
		assigned.Prefix, assigned.Gateway = cidr.Bits(), cidr.Addr().Next().String()
		return err
	})
	return []model.VMNetwork{assigned}, err
}

func (n network) interfaceRequest(spec hypervisor.VMSpec, subnet string, groups []string) *ec2.CreateNetworkInterfaceInput {
	return &ec2.CreateNetworkInterfaceInput{SubnetId: &subnet, Groups: groups, TagSpecifications: n.tagging(markOfVM(spec), types.ResourceTypeNetworkInterface)}
}

func (n network) ensureInterface(ctx context.Context, spec hypervisor.VMSpec) (none types.NetworkInterface, _ error) {
	find := func() ([]types.NetworkInterface, error) { return n.interfacesOf(ctx, spec.ID) }
	if card, err := first(find()); !errors.Is(err, hypervisor.ErrNotFound) {
		return card, cmp.Or(err, n.checkOwner(markOf(card.TagSet), spec.Owner))
	}
	groups, err := n.nodeGroups(ctx)
	if err != nil {
		return none, err
	}
	// The SDK's own client token covers its retries.
	if _, err := n.ec2.CreateNetworkInterface(ctx, n.interfaceRequest(spec, spec.Networks[0].Network, groups), despite(groupNotFound)); err != nil {
		return none, err
	}
	return awaitListed(ctx, find)
}

// deleteInterfaces deletes a VM's interfaces, and first the routes to them. EC2 releases an interface a while after its instance.
func (n network) deleteInterfaces(ctx context.Context, id string) error {
	list, err := n.interfacesOf(ctx, id)
	for _, card := range list {
		if err := n.deleteRoutes(ctx, card); err != nil {
			return err
		}
		request := &ec2.DeleteNetworkInterfaceInput{NetworkInterfaceId: card.NetworkInterfaceId}
		if _, err := n.ec2.DeleteNetworkInterface(ctx, request, despite("InvalidNetworkInterface.InUse", "InvalidParameterValue")); ignoreGone(err) != nil {
			return err
		}
	}
	return err
}
