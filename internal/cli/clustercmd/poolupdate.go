package clustercmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// poolUpdateFlags are the flags of "cluster pool update".
type poolUpdateFlags struct {
	flavor           string
	labels           hostcmd.LabelFlags
	taints, settings []string
	removedTaints    []string
}

func poolUpdate(s *kit.Session) *cobra.Command {
	var f poolUpdateFlags
	var update updateFlags
	c := &cobra.Command{
		Use: "update CLUSTER POOL", Short: "Change the labels, taints, settings or flavor of a pool", Args: kit.Args(2, 2), ValidArgsFunction: completePool(s),
		Long: `Change a pool, as "pleiad cluster update" changes a cluster. Whatever has no flag stays as it is.

The running nodes get new labels and taints together, and new settings one at a time. A new flavor
replaces them. If a node does not come up, the pool returns to its previous values.`,
		Example: `  pleiad cluster pool update demo db --label node-role.kubernetes.io/db= --remove-taint tier
  pleiad cluster pool update demo workers --set maxPods=200 --set systemReserved=memory=1Gi`,
	}
	kit.FlagGroup(c, kit.OwnFlags, func(set *pflag.FlagSet) {
		f.labels.Add(set)
		set.StringSliceVar(&f.taints, "taint", nil, "taint to add or change as `KEY[=VALUE]:EFFECT`; may be repeated")
		set.StringSliceVar(&f.removedTaints, "remove-taint", nil, "taint to remove as `KEY[:EFFECT]`; may be repeated")
		set.StringArrayVar(&f.settings, "set", nil, "setting of the nodes as `NAME=VALUE`, or NAME= for the cluster's value; may be repeated")
		set.StringVar(&f.flavor, "flavor", "", "`FLAVOR` of the nodes")
	})
	kit.NoWaitFlag(c, &update.noWait)
	s.Scope.AddFlags(c, kit.InProject)
	nouns.Flavors.CompleteFlag(s, c, "flavor")
	kit.Must(c.RegisterFlagCompletionFunc("set", completeForCluster(s, poolSettingWords)))
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		pools := kit.WithName(found.Pools, args[1], func(p types.Pool) []string { return []string{p.Name} })
		if len(pools) != 1 {
			return kit.Usagef("cluster %s has no pool %q; see \"pleiad cluster pool list %[1]s\"", found.Name, args[1])
		}
		if update.spec, err = f.specFor(pools[0]); err != nil {
			return err
		}

		if p := pools[0]; f.flavor != "" && p.Count > 0 {
			err = update.confirmReplacement(ctx, s, api, found, "replace the nodes of pool "+p.Name)
		} else {
			err = confirmTaints(s, p, update.spec.Pools[p.Name].Taints)
		}
		if err != nil {
			return err
		}
		return update.send(ctx, s, api, found)
	})
	return c
}

func (f *poolUpdateFlags) specFor(p types.Pool) (spec types.ClusterUpdateSpec, err error) {
	var change types.PoolUpdateSpec
	if change.Labels, err = f.labels.Apply(p.Labels, "pool "+p.Name, "pleiad cluster pool list CLUSTER"); err != nil {
		return spec, err
	}
	if change.Taints, err = f.taintsOf(p); err != nil {
		return spec, err
	}
	if change.Settings, err = parseSettings(f.settings); err != nil {
		return spec, err
	}
	if f.flavor != "" {
		spec.Flavors = map[string]string{p.Name: f.flavor}
	} else if change.Labels == nil && change.Taints == nil && len(change.Settings) == 0 {
		return spec, kit.Usagef("nothing to change: use at least one flag, such as --label or --set")
	}
	spec.Pools = map[string]types.PoolUpdateSpec{p.Name: change}
	return spec, nil
}

// taintsOf returns all taints of the pool after the change, or nil if no flag is about them. A key and an effect identify a taint.
func (f *poolUpdateFlags) taintsOf(p types.Pool) ([]types.Taint, error) {
	added, err := parseTaints(f.taints)
	if err != nil || len(added)+len(f.removedTaints) == 0 {
		return nil, err
	}
	taints := append([]types.Taint{}, p.Taints...)
	for _, text := range f.removedTaints {
		pair, effect, _ := strings.Cut(text, ":")
		key, _, _ := strings.Cut(pair, "=")
		named := func(t types.Taint) bool { return t.Key == key && (effect == "" || strings.EqualFold(t.Effect, effect)) }
		if !slices.ContainsFunc(p.Taints, named) {
			return nil, kit.Usagef("pool %s has no taint %q; \"pleiad cluster pool list CLUSTER\" shows its taints", p.Name, text)
		}
		taints = slices.DeleteFunc(taints, named)
	}
	for _, taint := range added {
		taints = slices.DeleteFunc(taints, func(t types.Taint) bool { return t.Key == taint.Key && strings.EqualFold(t.Effect, taint.Effect) })
	}
	return append(taints, added...), nil
}

// confirmTaints asks before a change that stops pods.
func confirmTaints(s *kit.Session, p types.Pool, taints []types.Taint) error {
	evicts := func(t types.Taint) bool {
		return strings.EqualFold(t.Effect, "NoExecute") && !slices.Contains(p.Taints, t)
	}
	if p.Count > 0 && slices.ContainsFunc(taints, evicts) {
		return s.Prompt.Confirm("evict all pods of pool " + p.Name + " that do not tolerate the taint, without regard to disruption budgets")
	}
	return nil
}

// poolSettingWords completes NAME=VALUE for the settings of a pool.
func poolSettingWords(k *types.ClusterKind, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	ofPools := *k
	ofPools.Settings = slices.DeleteFunc(slices.Clone(k.Settings), func(s types.ClusterSetting) bool { return !slices.Contains(k.PoolSettings, s.Name) })
	return settingWords(&ofPools, word)
}
