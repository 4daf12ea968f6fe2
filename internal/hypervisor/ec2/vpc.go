package ec2

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// defaultGroup is the security group that Pleiad creates. Nodes have a firewall of their own.
const defaultGroup = "pleiad"

// privateRanges are what defaultGroup admits.
var privateRanges = []string{"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"}

// prefixOf returns the zero Prefix, which contains nothing, for a network without IPv4.
func prefixOf(cidr *string) netip.Prefix {
	prefix, _ := netip.ParsePrefix(aws.ToString(cidr))
	return prefix
}

func (n network) vpcs(ctx context.Context, filters ...types.Filter) ([]types.Vpc, error) {
	return all(ctx, ec2.NewDescribeVpcsPaginator(n.ec2, &ec2.DescribeVpcsInput{Filters: filters}), func(p *ec2.DescribeVpcsOutput) []types.Vpc { return p.Vpcs })
}

// ranges returns the addresses of the VPC.
func (n network) ranges(ctx context.Context) (ranges []netip.Prefix, _ error) {
	vpc, err := first(n.vpcs(ctx, filter("vpc-id", n.vpc)))
	for _, block := range vpc.CidrBlockAssociationSet {
		if block.CidrBlockState == nil || block.CidrBlockState.State == types.VpcCidrBlockStateCodeAssociated {
			ranges = append(ranges, prefixOf(block.CidrBlock))
		}
	}
	return ranges, err
}

// subnetsOfVPC returns those of all zones.
func (n network) subnetsOfVPC(ctx context.Context) ([]types.Subnet, error) {
	list, err := all(ctx, ec2.NewDescribeSubnetsPaginator(n.ec2, &ec2.DescribeSubnetsInput{Filters: []types.Filter{filter("vpc-id", n.vpc)}}),
		func(p *ec2.DescribeSubnetsOutput) []types.Subnet { return p.Subnets })
	return slices.DeleteFunc(list, func(s types.Subnet) bool { return aws.ToString(s.VpcId) != n.vpc || !prefixOf(s.CidrBlock).IsValid() }), err
}

// usableSubnets returns the host's networks by their ID.
func (n network) usableSubnets(ctx context.Context) (map[string]types.Subnet, error) {
	list, err := n.subnetsOfVPC(ctx)
	usable := map[string]types.Subnet{}
	for _, s := range list {
		id := aws.ToString(s.SubnetId)
		if aws.ToString(s.AvailabilityZone) == n.zone && (len(n.subnets) == 0 || slices.Contains(n.subnets, id)) {
			usable[id] = s
		}
	}
	return usable, err
}

// checkPlace makes sure that the settings name a VPC, and a zone in which it has a subnet.
func (n network) checkPlace(ctx context.Context) error {
	list, err := n.subnetsOfVPC(ctx)
	if err != nil || slices.ContainsFunc(list, func(s types.Subnet) bool { return aws.ToString(s.AvailabilityZone) == n.zone }) {
		return err
	}
	return n.host.Errorf(model.CodeHostDriver, "has no subnet for the settings %s=%q and %s=%q", vpcSetting.Key, model.Clip(n.vpc), zoneSetting.Key, model.Clip(n.zone)).
		WithAction("set both; 'pleiad host check' lists the choices")
}

func (n network) securityGroups(ctx context.Context, by ...types.Filter) ([]types.SecurityGroup, error) {
	request := &ec2.DescribeSecurityGroupsInput{Filters: append(by, filter("vpc-id", n.vpc))}
	return all(ctx, ec2.NewDescribeSecurityGroupsPaginator(n.ec2, request), func(p *ec2.DescribeSecurityGroupsOutput) []types.SecurityGroup { return p.SecurityGroups })
}

func (n network) groupRequest() *ec2.CreateSecurityGroupInput {
	return &ec2.CreateSecurityGroupInput{
		VpcId: &n.vpc, GroupName: new(defaultGroup), Description: new("Nodes of Pleiad"),
		TagSpecifications: n.tagging(mark{use: useGroup, name: defaultGroup}, types.ResourceTypeSecurityGroup),
	}
}

// nodeGroups returns the IDs of the security groups for a new interface. The hosts of a VPC share the default one.
func (n network) nodeGroups(ctx context.Context) ([]string, error) {
	if len(n.groups) > 0 {
		return n.groups, nil
	}
	find := func() ([]types.SecurityGroup, error) {
		return n.securityGroups(ctx, filter("group-name", defaultGroup))
	}
	group, err := first(find())
	if errors.Is(err, hypervisor.ErrNotFound) {
		if _, err := n.ec2.CreateSecurityGroup(ctx, n.groupRequest()); ignore(err, "InvalidGroup.Duplicate") != nil {
			return nil, err
		}
		group, err = awaitListed(ctx, find)
	}
	switch {
	case err != nil:
		return nil, err
	case markOf(group.Tags).use != useGroup:
		return nil, n.errorf("has a security group %s that Pleiad did not create", defaultGroup).WithAction("ask an operator to name the nodes' groups in the setting %s", groupsSetting.Key)
	case len(group.IpPermissions) == 0: // otherwise an operator may have narrowed the rules
		err = n.admitPrivate(ctx, group.GroupId)
	}
	return []string{aws.ToString(group.GroupId)}, err
}

func (n network) admitPrivate(ctx context.Context, group *string) error {
	rule := types.IpPermission{IpProtocol: new("-1")}
	for _, cidr := range privateRanges {
		rule.IpRanges = append(rule.IpRanges, types.IpRange{CidrIp: &cidr})
	}
	rule.UserIdGroupPairs = []types.UserIdGroupPair{{GroupId: group}} // a VPC can have other addresses
	_, err := n.ec2.AuthorizeSecurityGroupIngress(ctx, &ec2.AuthorizeSecurityGroupIngressInput{GroupId: group, IpPermissions: []types.IpPermission{rule}}, despite(groupNotFound))
	return ignore(err, "InvalidPermission.Duplicate")
}
