package clustercmd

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
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var warmPoolColumns = []kit.Column[types.WarmPool]{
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

var warmPools = kit.Resource[types.WarmPool, client.WarmPools]{
	Noun: "warm-pool", Short: "Manage clusters and nodes that are ready before tenants ask", Example: "small",
	Client:  func(c *client.Client) client.WarmPools { return c.WarmPools },
	Ref:     func(p types.WarmPool) kit.Ref { return kit.Ref{ID: p.ID, Name: p.Name} },
	Columns: warmPoolColumns,
	Details: slices.Concat(warmPoolColumns, []kit.Column[types.WarmPool]{
		{"State", func(p types.WarmPool) string { return string(p.State) }},
		{"Reserved", func(p types.WarmPool) string { return kit.QuotaText(p.Reserved) }},
		{"Conditions", func(p types.WarmPool) string { return kit.ConditionsText(p.Conditions) }},
	}),
	List:   kit.All(client.WarmPools.List),
	Get:    client.WarmPools.Get,
	Remove: client.WarmPools.Delete,
	Tasks:  client.WarmPools.Tasks,
}

func init() { kit.Register(kit.ForOperators, warmPoolCommand) }

func warmPoolCommand(s *kit.Session) *cobra.Command {
	resize := warmPools.ObjectCommand(s, "resize", "Change how many clusters or nodes a pool keeps ready", func(ctx context.Context, api *client.Client, args []string) error {
		size, err := kit.ParseCount("SIZE", args[1])
		if err != nil {
			return err
		}
		return warmPools.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.WarmPools.Resize(ctx, id, types.WarmPoolResizeOperation{Size: size})
		})
	})
	resize.Use, resize.Args, resize.Example = resize.Use+" SIZE", kit.Args(2, 2), resize.Example+" 5"
	list := warmPools.ObjectCommand(s, "list-clusters", "List the clusters in a warm pool", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := warmPools.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := api.WarmPools.Clusters(ctx, found.ID)
		if err != nil {
			return err
		}
		return nouns.Clusters.PrintAll(ctx, s, all)
	})
	return warmPools.Command(s, warmPoolCreate(s), resize, list, warmPoolListNodes(s))
}

func warmPoolListNodes(s *kit.Session) *cobra.Command {
	return warmPools.ObjectCommand(s, "list-nodes", "List the nodes in a warm pool", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := warmPools.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		all, err := api.VMs.List(ctx, found.ID) // the pool's project has its id
		if err != nil {
			return err
		}
		return nouns.VMs.PrintAll(ctx, s, all)
	})
}

func warmPoolCreate(s *kit.Session) *cobra.Command {
	var spec types.WarmPoolCreateSpec
	var flags ClusterFlags
	var tenant string
	c := &cobra.Command{
		Use: "create", Short: "Create a warm pool", Args: kit.Args(0, 0),
		Long: `Keep clusters ready. "pleiad cluster create" with the same settings takes one of them instead
of building a cluster. The pool fills in the background, and uses no tenant's quota.

With --spare-role, keep single nodes booted instead. Any cluster that needs such a node takes one.`,
		Example: `  pleiad warm-pool create --name small --size 3 --type KUBERNETES --worker-count 2
  pleiad warm-pool create --name workers --size 5 --type KUBERNETES --spare-role worker`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
		if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Warm pool name", Value: &spec.Name}); err != nil {
			return err
		}
		if err := flags.fill(ctx, s, c, &spec.ClusterCreateSpec); err != nil {
			return err
		}
		flags.Shape.PinCounts(&spec.ClusterCreateSpec)
		if spec.TenantID, err = kit.Tenants.OptionalID(ctx, s, tenant); err != nil {
			return err
		}
		task, err := api.WarmPools.Create(ctx, spec)
		if err != nil {
			return err
		}
		return warmPools.Finish(ctx, s, task, spec.Name)
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the warm pool")
		f.IntVar(&spec.Size, "size", 1, "`NUMBER` of clusters or spare nodes to keep ready")
		f.StringVar(&spec.SpareRole, "spare-role", "", "keep spare nodes of this `ROLE`, such as worker or container, instead of clusters")
		f.StringVar(&tenant, "tenant", "", "`ID|NAME` of the only tenant to serve, with its hosts and subnets (default: all tenants)")
	})
	kit.Tenants.CompleteFlag(s, c, "tenant")
	addClusterFlags(s, c, &flags, &spec.ClusterCreateSpec)
	return c
}
