package hostcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

func init() { kit.Register(kit.ForOperators, subnetCommand) }

func subnetCommand(s *kit.Session) *cobra.Command {
	list := nouns.Subnets.ListCommand(s)
	kit.Refuse(list, noVirtualNetworks, "router-id/r", "projectId/i")
	return nouns.Subnets.Command(s, list, subnetCreate(s), subnetUpdate(s),
		nouns.Subnets.Action(s, "set-default", "Set the default subnet", client.Subnets.SetDefault))
}

// noVirtualNetworks explains why Photon's flags for NSX are refused.
const noVirtualNetworks = "Pleiad has no virtual networks of NSX: give a project its own network with 'subnet create --project'"

func subnetCreate(s *kit.Session) *cobra.Command {
	var spec types.SubnetCreateSpec
	var portGroups, dns, addresses string
	c := &cobra.Command{
		Use: "create", Short: "Create a subnet", Args: kit.Args(0, 0),
		Long: `Create a subnet from networks of the hosts, or with --host on a network that Pleiad creates.
All tenants share it unless you give --tenant or --project.

With --cidr and --range, Pleiad assigns the addresses in the range to VMs. Clusters need
that. Without them, VMs get their addresses by DHCP.`,
		Example: `  pleiad subnet create --name nodes --portgroups br0 --cidr 10.0.0.0/24 \
    --gateway 10.0.0.1 --range 10.0.0.100-10.0.0.199
  pleiad subnet create --name web --tenant acme --project web --host lxd-1 --cidr 10.7.0.0/24`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			networks := kit.Question{Flag: "portgroups", Prompt: "Networks of the hosts (comma separated)", Value: &portGroups, Optional: spec.HostID != ""}
			if portGroups == "" && !networks.Optional {
				offerNetworks(ctx, api, &networks)
			}
			err := s.Prompt.Ask(
				kit.Question{Flag: "name", Prompt: "Subnet name", Value: &spec.Name},
				kit.Question{Flag: "description", Prompt: "Description of subnet", Value: &spec.Description, Optional: true},
				networks)
			if err != nil {
				return err
			}
			if spec.TenantID, spec.ProjectID, err = s.Scope.Owner(ctx); err != nil {
				return err
			}
			if spec.HostID, err = nouns.Hosts.OptionalID(ctx, s, spec.HostID); err != nil {
				return err
			}
			spec.PortGroups.Names, spec.DNS = kit.SplitList(portGroups), kit.SplitList(dns)
			if spec.RangeStart, spec.RangeEnd, err = parseRange(addresses); err != nil {
				return err
			}
			task, err := api.Subnets.Create(ctx, spec)
			if err != nil {
				return err
			}
			return nouns.Subnets.Finish(ctx, s, task, spec.Name)
		}),
	}
	f := c.Flags()
	f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the subnet")
	f.StringVarP(&portGroups, "portgroups", "p", "", "`NAMES` of networks on the hosts, comma separated")
	f.StringVarP(&spec.Description, "description", "d", "", "`TEXT` that describes the subnet")
	addAddressFlags(c, &spec.CIDR, &spec.Gateway, &dns, &addresses)
	addNodeNetworkFlags(c, &spec.MTU, &spec.DockerCIDR)
	kit.FlagGroup(c, "Isolation", func(f *pflag.FlagSet) {
		f.StringVar(&s.Scope.TenantName, "tenant", "", "`NAME` of the tenant that the subnet or its project belongs to")
		f.StringVar(&s.Scope.ProjectName, "project", "", "`NAME` of the project that the subnet belongs to")
		f.StringVar(&spec.HostID, "host", "", "`ID|NAME` of the LXD host that creates the network and is its gateway")
		f.BoolVar(&spec.Unfiltered, "unfiltered", false, "let VMs use any address, and let nodes route packets to their containers")
	})
	nouns.Hosts.CompleteFlag(s, c, "host")
	kit.Alias(c, "cidr", "privateIpCidr/i")
	kit.Alias(c, "dns", "dns-server-addresses/s")
	kit.Refuse(c, noVirtualNetworks, "router/r", "type/t", "routingType", "size", "staticIpSize/f", "projectId")
	return c
}

// offerNetworks adds the networks of the hosts to the question for them, if the user may see hosts.
func offerNetworks(ctx context.Context, api *client.Client, q *kit.Question) {
	all, err := api.Hosts.All(ctx)
	if err != nil {
		return
	}
	var names []string
	for _, h := range all {
		names = append(names, h.Facts.Networks...)
	}
	slices.Sort(names)
	switch list := kit.OneLine(strings.Join(slices.Compact(names), ", ")); {
	case len(all) == 0:
		q.Missing = `--portgroups is required, and there is no host whose networks it could name; register one with "pleiad host create"`
	case list != "":
		q.Prompt, q.Missing = "Networks of the hosts (any of "+list+")", "--portgroups is required; the hosts have the networks "+list
	}
}

// parseRange splits START-END. The server checks whether both are in the subnet.
func parseRange(text string) (start, end string, err error) { return notation.ParseRange(text) }

func subnetUpdate(s *kit.Session) *cobra.Command {
	var spec types.SubnetUpdateSpec
	var dns, addresses, dockerCIDR string
	var mtu int
	c := nouns.Subnets.ObjectCommand(s, "update", "Change the name, the range, the name servers or the MTU of a subnet", nil)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Subnets.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		spec.DNS = kit.SplitList(dns)
		if spec.RangeStart, spec.RangeEnd, err = parseRange(addresses); err != nil {
			return err
		}
		if spec.HostID, err = nouns.Hosts.OptionalID(ctx, s, spec.HostID); err != nil {
			return err
		}
		if c.Flags().Changed("mtu") {
			spec.MTU = &mtu
		}
		if c.Flags().Changed("docker-cidr") {
			spec.DockerCIDR = &dockerCIDR
		}
		if onlyName := spec.CIDR+spec.HostID+spec.Gateway+dns+addresses == "" && spec.MTU == nil && spec.DockerCIDR == nil; onlyName {
			if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Subnet name", Value: &spec.Name}); err != nil {
				return err
			}
		}
		task, err := api.Subnets.Update(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		return nouns.Subnets.Finish(ctx, s, task, found.Name)
	})
	c.Long = `Change a subnet. Its range can grow, and can shrink as far as its addresses are free. New name servers,
a new MTU and a new range for Docker apply to the VMs and nodes that are created afterwards.

--cidr and --gateway are only for a subnet without addresses, as Photon's clients create them.`
	c.Example = `  pleiad subnet update nodes --name pods
  pleiad subnet update nodes --dns 10.0.0.53,10.0.1.53 --range 10.0.0.50-10.0.0.249
  pleiad subnet update nodes --cidr 10.0.0.0/24 --range 10.0.0.100-10.0.0.199`
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "new `NAME` of the subnet")
	c.Flags().StringVar(&spec.HostID, "host", "", "`ID|NAME` of the new gateway of a network that Pleiad has created")
	nouns.Hosts.CompleteFlag(s, c, "host")
	addAddressFlags(c, &spec.CIDR, &spec.Gateway, &dns, &addresses)
	addNodeNetworkFlags(c, &mtu, &dockerCIDR)
	return c
}

func addNodeNetworkFlags(c *cobra.Command, mtu *int, dockerCIDR *string) {
	kit.FlagGroup(c, "Inside VMs", func(f *pflag.FlagSet) {
		f.IntVar(mtu, "mtu", 0, "`MTU` of the network, which flannel and Docker follow; 0 leaves it to the hosts")
		f.StringVar(dockerCIDR, "docker-cidr", "", "`CIDR` for Docker's bridges, if your network uses 172.17.0.0/16 or the ranges after it")
	})
	flagvalue.Define(c.Flags(), "mtu", "count 0..9216")
}

// addAddressFlags adds the flags for the addresses of a subnet.
func addAddressFlags(c *cobra.Command, cidr, gateway, dns, addresses *string) {
	kit.FlagGroup(c, "Addresses", func(f *pflag.FlagSet) {
		f.StringVar(cidr, "cidr", "", "`CIDR` of the subnet, such as 10.0.0.0/24")
		f.StringVar(addresses, "range", "", "`START-END` of the addresses that Pleiad assigns to VMs")
		f.StringVar(gateway, "gateway", "", "`ADDRESS` of the gateway")
		f.StringVar(dns, "dns", "", "`ADDRESSES` of DNS servers, comma separated")
	})
}
