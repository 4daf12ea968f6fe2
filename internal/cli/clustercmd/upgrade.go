package clustercmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
)

// upgradeFlags are the flags of "cluster change-version".
type upgradeFlags struct {
	image, version                        string
	noWait, harden, onlyCheck, skipChecks bool
	drain                                 drainFlags
}

func clusterChangeVersion(s *kit.Session) *cobra.Command {
	var f upgradeFlags
	c := nouns.Clusters.ObjectCommand(s, "change-version", "Upgrade a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		return f.run(ctx, s, api, args[0])
	})
	c.Aliases = []string{"upgrade"}
	c.Long = `Upgrade a cluster by replacing its nodes, one by one, by nodes of another image. The control
plane comes first. Workers are drained. A database with one server, or a Spark master, is down
while it is replaced.

In a READY Kubernetes cluster, the command first looks for APIs in use that the new version
removes, and for disruption budgets that would block a drain.

An image with a later major version of PostgreSQL also converts the data, after a rehearsal and
a backup. The database is down for that. If it fails, the cluster keeps its version.

The hosts need room for one additional node. The project's quota does not.`
	c.Example += " --version v1.37.1\n  pleiad cluster change-version demo --image-id kubernetes-v1.37.1"
	c.Flags().StringVar(&f.version, "version", "", "`VERSION` to upgrade to, or latest; it chooses the image")
	c.Flags().StringVarP(&f.image, "image-id", "i", "", "`ID|NAME` of the new node image")
	c.Flags().BoolVar(&f.onlyCheck, "check", false, "only look for what stands in the upgrade's way")
	c.Flags().BoolVar(&f.skipChecks, "skip-checks", false, "do not look for removed APIs and disruption budgets first")
	f.drain.add(c)
	kit.NoWaitFlag(c, &f.noWait)
	nouns.Images.CompleteFlag(s, c, "image-id")
	c.Flags().BoolVar(&f.harden, "harden", false, "give a cluster from an earlier version of Pleiad all safeguards of a new one, even those that can stop a workload")
	return c
}

func (f *upgradeFlags) run(ctx context.Context, s *kit.Session, api *client.Client, name string) error {
	if f.onlyCheck && f.skipChecks {
		return kit.Usagef("--check and --skip-checks exclude each other")
	}
	o, err := f.drain.options()
	if err != nil {
		return err
	}
	found, err := nouns.Clusters.Find(ctx, s, name)
	if err != nil {
		return err
	}
	to, err := f.chooseImage(ctx, s, found)
	if err != nil {
		return err
	}
	op := types.ClusterChangeVersionOperation{NewImageID: to.ID, Harden: f.harden, Force: o.Force, DrainTimeoutSeconds: o.TimeoutSeconds}
	if f.onlyCheck {
		task, err := api.Clusters.CheckUpgrade(ctx, found.ID, types.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: op})
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	}
	// An upgrade must stay the way out of a failed or stuck one.
	if isIdle := found.State == types.ClusterReady && found.TaskID == ""; isIdle && !f.skipChecks {
		if err := checkUpgrade(ctx, s, api, found, op); err != nil {
			return err
		}
	}
	version := "an unknown version"
	if to.Node != nil {
		version = to.Node.Version
	}

	action := fmt.Sprintf("change cluster %s from %s to %s (image %s) and delete the data that is stored only on its nodes",
		found.Name, found.Version, version, to.Name)
	task, err := kit.Destructive{Action: action, Send: func(api *client.Client) (*types.Task, error) {
		return api.Clusters.ChangeVersion(ctx, found.ID, op)
	}}.After(ctx, s, api, s.Prompt.Confirm)
	if err != nil {
		return err
	}
	return ClusterTask(ctx, s, task, "Changing", found.Name, f.noWait)
}

// checkUpgrade returns an error if something stands in an upgrade's way.
func checkUpgrade(
	ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster, op types.ClusterChangeVersionOperation,
) error {
	task, err := api.Clusters.CheckUpgrade(ctx, cl.ID, types.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: op})
	if e, ok := errors.AsType[*types.Error](err); ok && e.Code == types.CodeNotFound {
		fmt.Fprintln(s.Env.Stderr, "Warning: the server is older than v0.6.0, and cannot check the cluster first")
		return nil
	}
	if err == nil {
		_, err = s.Tasks.Follow(ctx, *task, cl.Name)
	}
	return err
}

func init() { kit.RegisterBelow("image", imageRollOut) }

func imageRollOut(s *kit.Session) *cobra.Command {
	var spec types.ImageRolloutSpec
	var names []string
	var noWait bool
	c := nouns.Images.ObjectCommand(s, "roll-out", "Upgrade many clusters to an image", func(ctx context.Context, api *client.Client, args []string) error {
		img, err := nouns.Images.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		which := "the clusters of all tenants that have an older image"
		if len(names) > 0 {
			which = "the named clusters"
		}
		for _, name := range names {
			cl, err := nouns.Clusters.Resolve(ctx, s, name)
			if err != nil {
				return err
			}
			spec.ClusterIDs = append(spec.ClusterIDs, cl.ID)
		}
		if err := s.Prompt.Confirm(fmt.Sprintf("upgrade %s to image %s, and delete the data that is stored only on their nodes", which, img)); err != nil {
			return err
		}
		task, err := api.Images.RollOut(ctx, img.ID, spec)
		switch {
		case err != nil:
			return err
		case !noWait:
			return s.Tasks.Finish(ctx, task, img.Name)
		case s.Out.Format != kit.FormatTable:
			return s.Out.PrintTask(*task)
		}
		s.Out.Say("Rolling out image %s. Follow it with \"pleiad task monitor %s\"", img, task.ID)
		return nil
	})
	c.Long = `Upgrade clusters to an image, a few at a time. Each cluster is checked first, and waits for its
upgrade window if it has one. The rollout stops at the first failure; run it again to continue.

Without --cluster, it takes the clusters of all tenants that have an older image of the same type.`
	c.Example = `  pleiad image roll-out kubernetes-v1.37.3 --cluster staging
  pleiad image roll-out kubernetes-v1.37.3 --parallel 3`
	f := c.Flags()
	f.StringSliceVar(&names, "cluster", nil, "`ID|NAME` of a cluster to upgrade, with names in the current project; may be repeated")
	f.IntVar(&spec.Parallel, "parallel", 1, "`NUMBER` of clusters to upgrade at once")
	flagvalue.Define(f, "parallel", "count 1..100")
	f.BoolVar(&spec.IgnoreWindows, "ignore-windows", false, "do not wait for the upgrade windows of clusters")
	kit.NoWaitFlag(c, &noWait)
	return c
}
