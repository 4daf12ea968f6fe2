package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

var poolColumns = []kit.Column[types.Pool]{
	{"Name", func(p types.Pool) string { return p.Name }},
	{"Nodes", func(p types.Pool) string { return strconv.Itoa(p.Count) }},
	{"Range", rangeText},
	{"Flavor", func(p types.Pool) string { return p.Flavor }},
	{"Zone", func(p types.Pool) string { return p.Zone }},
	{"Labels", func(p types.Pool) string { return kit.PairsText(p.Labels) }},
	{"Taints", func(p types.Pool) string { return kit.Joined(p.Taints, ",", types.Taint.String) }},
}

func rangeText(p types.Pool) string {
	if !p.Autoscales() {
		return "fixed"
	}
	return fmt.Sprintf("%d-%d, idle %s", p.Autoscaling.Min, p.Autoscaling.Max, time.Duration(p.Autoscaling.IdleSeconds)*time.Second)
}

func clusterPool(s *kit.Session) *cobra.Command {
	list := nouns.Clusters.ObjectCommand(s, "list", "List the pools of a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		pools, err := api.Pools.List(ctx, found.ID)
		if err != nil {
			return err
		}
		if s.Out.Format != kit.FormatTable {
			return kit.PrintList(s.Out, poolColumns, pools, nil)
		}
		k, err := KindOf(ctx, api, found)
		if err != nil {
			return err
		}
		role := kit.Column[types.Pool]{"Role", func(p types.Pool) string { return nouns.RoleOfPool(k, p) }}
		// A type without workers has a first pool too, which stays empty.
		pools = slices.DeleteFunc(pools, func(p types.Pool) bool { return role.Value(p) == "" })
		columns := slices.Insert(slices.Clone(poolColumns), 1, role)
		if slices.ContainsFunc(pools, func(p types.Pool) bool { return len(p.Settings) > 0 }) {
			columns = append(columns, kit.Column[types.Pool]{"Settings", func(p types.Pool) string { return kit.PairsText(p.Settings) }})
		}
		if slices.ContainsFunc(pools, func(p types.Pool) bool { return p.SubnetID != "" }) {
			columns = append(columns, poolSubnetColumn(ctx, api, found))
		}
		if slices.ContainsFunc(pools, func(p types.Pool) bool { return len(p.HostLabels) > 0 }) {
			columns = append(columns, kit.Column[types.Pool]{"Host labels", func(p types.Pool) string { return kit.PairsText(p.HostLabels) }})
		}
		return kit.PrintList(s.Out, columns, pools, nil)
	})
	list.Use, list.Example = "list CLUSTER", "  pleiad cluster pool list demo"
	return kit.GroupCommand("pool", "Manage the pools of workers in a cluster", list, poolCreate(s), poolUpdate(s), poolResize(s), poolDelete(s))
}

// poolSubnetColumn shows the id of a subnet whose name the user cannot read.
func poolSubnetColumn(ctx context.Context, api *client.Client, cl *types.Cluster) kit.Column[types.Pool] {
	return kit.Column[types.Pool]{"Subnet", func(p types.Pool) string {
		id := cmp.Or(p.SubnetID, cl.SubnetID)
		if subnet, err := api.Subnets.Get(ctx, id); err == nil {
			return subnet.Name
		}
		return id
	}}
}

// poolCommand completes a command whose arguments start with a cluster and a pool. start gets those
// after the cluster.
func poolCommand(
	s *kit.Session, c *cobra.Command, start func(context.Context, *client.Client, *types.Cluster, []string) (*types.Task, error),
) *cobra.Command {
	var noWait bool
	kit.NoWaitFlag(c, &noWait)
	s.Scope.AddFlags(c, kit.InProject)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if pools := kit.WithName(found.Pools, args[1], func(p types.Pool) []string { return []string{p.Name} }); len(pools) == 1 {
			args[1] = pools[0].Name
		}
		task, err := start(ctx, api, found, args[1:])
		if err != nil {
			return err
		}
		return ClusterTask(ctx, s, task, "Resizing", found.Name, noWait)
	})
	return c
}

// completePool completes a cluster, and then one of its pools.
func completePool(s *kit.Session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, word string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
		if len(args) != 1 {
			return nouns.Clusters.Complete(s)(c, args, word)
		}
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		if found, err := nouns.Clusters.Find(ctx, s, args[0]); err == nil {
			for _, p := range found.Pools {
				names = append(names, p.Name)
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// rangeFlags are the flags for autoscaling.
type rangeFlags struct {
	min, max int
	idle     time.Duration
}

func (r *rangeFlags) add(c *cobra.Command) {
	kit.FlagGroup(c, "Autoscaling", func(f *pflag.FlagSet) {
		f.IntVar(&r.min, "min", 0, "smallest `NUMBER` of nodes, which may be 0")
		f.IntVar(&r.max, "max", 0, "largest `NUMBER` of nodes; turns autoscaling on")
		f.DurationVar(&r.idle, "idle-time", model.DefaultIdleSeconds*time.Second, "`DURATION` after which an unneeded node is removed")
	})
}

// apply changes the settings whose flags were given, and reports whether there were any.
func (r *rangeFlags) apply(c *cobra.Command, a *types.Autoscaling) (given bool, err error) {
	set := func(flag string, field *int, value int) {
		if c.Flags().Changed(flag) {
			*field, given = value, true
		}
	}
	set("min", &a.Min, r.min)
	set("max", &a.Max, r.max)
	set("idle-time", &a.IdleSeconds, int(r.idle.Seconds()))
	switch {
	case r.idle < time.Second:
		return given, kit.Usagef("--idle-time must be at least 1s (was %s)", r.idle)
	case given && a.Max < 1:
		return given, kit.Usagef("autoscaling needs a --max of 1 or more")
	}
	return given, nil
}

func poolCreate(s *kit.Session) *cobra.Command {
	var spec types.PoolCreateSpec
	var scaling rangeFlags
	var count int
	var zone, subnet string
	var taints, settings []string
	c := &cobra.Command{
		Use: "create CLUSTER POOL", Short: "Add a pool of workers", Args: kit.Args(2, 2), ValidArgsFunction: nouns.Clusters.Complete(s),
		Long: `Add a pool of workers to a cluster, and wait until they are ready. With --max, the pool grows
when pods cannot be placed, and shrinks when its nodes are idle.`,
		Example: `  pleiad cluster pool create demo db --count 3 --flavor large --zone rack-1
  pleiad cluster pool create demo batch --max 10 --label tier=batch --taint tier=batch:NoSchedule`,
	}
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.IntVarP(&count, "count", "c", 0, "`NUMBER` of nodes (default: 1, or --min with autoscaling)")
		f.StringVar(&spec.Flavor, "flavor", "", "`FLAVOR` of the nodes (default: that of the first pool)")
		f.StringVar(&spec.DiskFlavor, "disk-flavor", "", "`FLAVOR` of the nodes' disks (default: that of the first pool)")
		f.StringToStringVar(&spec.Labels, "label", nil, "label of the nodes as `KEY=VALUE`; may be repeated")
		f.StringSliceVar(&taints, "taint", nil, "taint of the nodes as `KEY[=VALUE]:EFFECT`; may be repeated")
		f.StringArrayVar(&settings, "set", nil, "setting of the nodes as `NAME=VALUE`, such as maxPods=200; may be repeated")
		f.StringVar(&zone, "zone", "", "`ID|NAME` of the nodes' availability zone (default: any)")
		f.StringToStringVar(&spec.HostLabels, "host-label", nil, "label that the nodes' hosts must have, as `KEY=VALUE`; may be repeated")
		f.StringVar(&subnet, "subnet", "", "`ID|NAME` of the nodes' subnet (default: the cluster's)")
	})
	scaling.add(c)
	nouns.Flavors.CompleteFlag(s, c, "flavor")
	nouns.Flavors.CompleteFlag(s, c, "disk-flavor")
	nouns.Zones.CompleteFlag(s, c, "zone")
	nouns.Subnets.CompleteFlag(s, c, "subnet")
	kit.Must(c.RegisterFlagCompletionFunc("set", completeForCluster(s, poolSettingWords)))
	return poolCommand(s, c, func(ctx context.Context, api *client.Client, cl *types.Cluster, args []string) (_ *types.Task, err error) {
		spec.Name = args[0]
		if c.Flags().Changed("count") {
			spec.Count = &count
		}
		if spec.Taints, err = parseTaints(taints); err != nil {
			return nil, err
		}
		if spec.Settings, err = parseSettings(settings); err != nil {
			return nil, err
		}
		if _, err := scaling.apply(c, &spec.Autoscaling); err != nil {
			return nil, err
		}
		if spec.ZoneID, err = nouns.Zones.OptionalID(ctx, s, zone); err != nil {
			return nil, err
		}
		if spec.SubnetID, err = nouns.Subnets.OptionalID(ctx, s, subnet); err != nil {
			return nil, err
		}
		return api.Pools.Create(ctx, cl.ID, spec)
	})
}

func parseTaints(texts []string) (taints []types.Taint, _ error) {
	for _, text := range texts {
		pair, effect, ok := strings.Cut(text, ":")
		if !ok {
			return nil, kit.Usagef("--taint must be KEY[=VALUE]:EFFECT, such as tier=batch:NoSchedule (was %q)", text)
		}
		key, value, _ := strings.Cut(pair, "=")
		taints = append(taints, types.Taint{Key: key, Value: value, Effect: effect})
	}
	return taints, nil
}

func poolResize(s *kit.Session) *cobra.Command {
	var op types.PoolResizeOperation
	var scaling rangeFlags
	var drain drainFlags
	var fixed bool
	c := &cobra.Command{
		Use: "resize CLUSTER POOL [NODES]", Short: "Change the size or the range of a pool", Args: kit.Args(2, 3), ValidArgsFunction: completePool(s),
		Long: `Change the size or the range of a pool, and wait until the cluster is ready. Settings without a
flag stay as they are. Nodes are drained before they are removed. A resize
supersedes one that is still running.`,
		Example: `  pleiad cluster pool resize demo db 5
  pleiad cluster pool resize demo workers --min 2 --max 10
  pleiad cluster pool resize demo workers 3 --fixed`,
	}
	c.Flags().StringSliceVar(&op.Nodes, "node", nil, "`ID|NAME` of a node to remove; may be repeated")
	drain.add(c)
	scaling.add(c)
	kit.FlagGroup(c, "Autoscaling", func(f *pflag.FlagSet) { f.BoolVar(&fixed, "fixed", false, "turn autoscaling off") })
	return poolCommand(s, c, func(ctx context.Context, api *client.Client, cl *types.Cluster, args []string) (*types.Task, error) {
		var a types.Autoscaling
		if p := cl.Pool(strings.ToLower(args[0])); p != nil && !fixed {
			a = p.Autoscaling
		}
		switch given, err := scaling.apply(c, &a); {
		case given && fixed:
			return nil, kit.Usagef("--fixed excludes --min, --max and --idle-time")
		case err != nil:
			return nil, err
		case given || fixed:
			op.Autoscaling = &a
		case len(args) == 1:
			return nil, kit.Usagef("give the number of nodes, a range, or --fixed")
		}
		if len(args) == 2 {
			count, err := kit.ParseCount("NODES", args[1])
			if err != nil {
				return nil, err
			}
			op.Count = &count
		}
		o, err := drain.confirmed(s, "resize pool "+args[0])
		if err != nil {
			return nil, err
		}
		op.Force, op.DrainTimeoutSeconds = o.Force, o.TimeoutSeconds
		return kit.Destructive{Action: "resize pool " + args[0], Send: func(api *client.Client) (*types.Task, error) {
			return api.Pools.Resize(ctx, cl.ID, args[0], op)
		}}.AskingIfNeeded(ctx, s, api)
	})
}

func poolDelete(s *kit.Session) *cobra.Command {
	c := &cobra.Command{
		Use: "delete CLUSTER POOL", Short: "Drain and delete a pool", Args: kit.Args(2, 2), ValidArgsFunction: completePool(s),
		Example: "  pleiad cluster pool delete demo batch",
	}
	var drain drainFlags
	drain.add(c)
	return poolCommand(s, c, func(ctx context.Context, api *client.Client, cl *types.Cluster, args []string) (*types.Task, error) {
		o, err := drain.options()
		if err != nil {
			return nil, err
		}
		return kit.Destructive{Action: "delete pool " + args[0] + " of cluster " + cl.Name, Send: func(api *client.Client) (*types.Task, error) {
			return api.Pools.DeleteWith(ctx, cl.ID, args[0], o)
		}}.After(ctx, s, api, s.Prompt.Confirm)
	})
}
