package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var warmPoolColumns = []column[types.WarmPool]{
	{"ID", func(p types.WarmPool) string { return p.ID }},
	{"Name", func(p types.WarmPool) string { return p.Name }},
	{"Type", func(p types.WarmPool) string { return p.Template.Type }},
	{"Nodes", func(p types.WarmPool) string {
		if p.SpareRole != "" {
			return "spare " + p.SpareRole
		}
		return fmt.Sprintf("%d+%d", *cmp.Or(p.Template.ControlPlaneCount, new(1)), *cmp.Or(p.Template.WorkerCount, p.Template.SlaveCount, new(1)))
	}},
	{"Ready", func(p types.WarmPool) string { return fmt.Sprintf("%d/%d", p.Ready, p.Size) }},
	{"Claimed", func(p types.WarmPool) string { return strconv.Itoa(p.Claimed) }},
	{"Tenant", func(p types.WarmPool) string { return cmp.Or(p.TenantID, "all") }},
}

var warmPools = resource[types.WarmPool, client.WarmPools]{
	noun: "warm-pool", short: "Manage clusters and nodes that are ready before tenants ask", example: "small",
	client:  func(c *client.Client) client.WarmPools { return c.WarmPools },
	ref:     func(p types.WarmPool) ref { return ref{p.ID, p.Name} },
	columns: warmPoolColumns,
	details: slices.Concat(warmPoolColumns, []column[types.WarmPool]{
		{"State", func(p types.WarmPool) string { return string(p.State) }},
		{"Reserved", func(p types.WarmPool) string { return quotaText(p.Reserved) }},
		{"Conditions", func(p types.WarmPool) string { return conditionsText(p.Conditions) }},
	}),
	list:   all(client.WarmPools.List),
	get:    client.WarmPools.Get,
	remove: client.WarmPools.Delete,
	tasks:  client.WarmPools.Tasks,
}

func init() { register(forOperators, warmPoolCommand) }

func warmPoolCommand(s *session) *cobra.Command {
	resize := warmPools.objectCommand(s, "resize", "Change how many clusters or nodes a pool keeps ready", func(ctx context.Context, api *client.Client, args []string) error {
		size, err := parseCount("SIZE", args[1])
		if err != nil {
			return err
		}
		return warmPools.change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.WarmPools.Resize(ctx, id, types.WarmPoolResizeOperation{Size: size})
		})
	})
	resize.Use, resize.Args, resize.Example = resize.Use+" SIZE", args(2, 2), resize.Example+" 5"
	list := warmPools.objectCommand(s, "list-clusters", "List the clusters in a warm pool", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := warmPools.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := api.WarmPools.Clusters(ctx, found.ID)
		if err != nil {
			return err
		}
		return clusters.printAll(ctx, s, all)
	})
	return warmPools.command(s, warmPoolCreate(s), resize, list, warmPoolListNodes(s))
}

func warmPoolListNodes(s *session) *cobra.Command {
	return warmPools.objectCommand(s, "list-nodes", "List the nodes in a warm pool", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := warmPools.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := api.VMs.List(ctx, found.ID) // the pool's project has its id
		if err != nil {
			return err
		}
		return vms.printAll(ctx, s, all)
	})
}

func warmPoolCreate(s *session) *cobra.Command {
	var spec types.WarmPoolCreateSpec
	var flags clusterFlags
	var tenant string
	c := &cobra.Command{
		Use: "create", Short: "Create a warm pool", Args: args(0, 0),
		Long: `Keep clusters ready. "pleiad cluster create" with the same settings takes one of them instead
of building a cluster. The pool fills in the background, and uses no tenant's quota.

With --spare-role, keep single nodes booted instead. Any cluster that needs such a node takes one.`,
		Example: `  pleiad warm-pool create --name small --size 3 --type KUBERNETES --worker-count 2
  pleiad warm-pool create --name workers --size 5 --type KUBERNETES --spare-role worker`,
	}
	c.RunE = s.run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
		if err := s.prompt.ask(question{flag: "name", prompt: "Warm pool name", value: &spec.Name}); err != nil {
			return err
		}
		if err := flags.fill(ctx, s, c, &spec.ClusterCreateSpec); err != nil {
			return err
		}
		flags.shape.pinCounts(&spec.ClusterCreateSpec)
		if spec.TenantID, err = tenants.optionalID(ctx, s, tenant); err != nil {
			return err
		}
		task, err := api.WarmPools.Create(ctx, spec)
		if err != nil {
			return err
		}
		return warmPools.finish(ctx, s, task, spec.Name)
	})
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the warm pool")
		f.IntVar(&spec.Size, "size", 1, "`NUMBER` of clusters or spare nodes to keep ready")
		f.StringVar(&spec.SpareRole, "spare-role", "", "keep spare nodes of this `ROLE`, such as worker or container, instead of clusters")
		f.StringVar(&tenant, "tenant", "", "`ID|NAME` of the only tenant to serve, with its hosts and subnets (default: all tenants)")
	})
	tenants.completeFlag(s, c, "tenant")
	addClusterFlags(s, c, &flags, &spec.ClusterCreateSpec)
	return c
}
