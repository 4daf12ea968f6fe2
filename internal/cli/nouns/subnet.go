package nouns

import (
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var Subnets = kit.Resource[types.Subnet, client.Subnets]{
	Noun: "subnet", Aliases: []string{"network"}, Short: "Manage the networks that VMs are attached to", Example: "nodes",
	Client: func(c *client.Client) client.Subnets { return c.Subnets },
	Ref:    func(n types.Subnet) kit.Ref { return kit.Ref{ID: n.ID, Name: n.Name} },
	Columns: []kit.Column[types.Subnet]{
		{"ID", func(n types.Subnet) string { return n.ID }},
		{"Name", func(n types.Subnet) string { return n.Name }},
		{"State", func(n types.Subnet) string { return string(n.State) }},
		{"PortGroups", func(n types.Subnet) string { return strings.Join(n.PortGroups.Names, ",") }},
		{"Descriptions", func(n types.Subnet) string { return n.Description }},
		{"IsDefault", func(n types.Subnet) string { return strconv.FormatBool(n.IsDefault) }},
		{"CIDR", func(n types.Subnet) string { return n.CIDR }},
	},
	Details: []kit.Column[types.Subnet]{
		{"ID", func(n types.Subnet) string { return n.ID }},
		{"Name", func(n types.Subnet) string { return n.Name }},
		{"State", func(n types.Subnet) string { return string(n.State) }},
		{"PortGroups", func(n types.Subnet) string { return strings.Join(n.PortGroups.Names, ",") }},
		{"Description", func(n types.Subnet) string { return n.Description }},
		{"IsDefault", func(n types.Subnet) string { return strconv.FormatBool(n.IsDefault) }},
		{"CIDR", func(n types.Subnet) string { return n.CIDR }},
		{"Gateway", func(n types.Subnet) string { return n.Gateway }},
		{"DNS", func(n types.Subnet) string { return strings.Join(n.DNS, ",") }},
		{"Addresses", func(n types.Subnet) string {
			if n.RangeStart == "" {
				return ""
			}
			return n.RangeStart + " to " + n.RangeEnd
		}},
		{"Tenant", func(n types.Subnet) string { return n.TenantID }},
		{"Project", func(n types.Subnet) string { return n.ProjectID }},
		{"Gateway host", func(n types.Subnet) string { return n.HostID }},
		{"Filtered", func(n types.Subnet) string { return strconv.FormatBool(!n.Unfiltered) }},
	},
	ForPeople: []kit.Column[types.Subnet]{
		{"MTU", func(n types.Subnet) string {
			if n.MTU == 0 {
				return ""
			}
			return strconv.Itoa(n.MTU)
		}},
		{"Docker CIDR", func(n types.Subnet) string { return n.DockerCIDR }},
	},
	People: subnetListing,
	List:   kit.All(client.Subnets.List),
	Get:    client.Subnets.Get,
	Remove: client.Subnets.Delete,
}
