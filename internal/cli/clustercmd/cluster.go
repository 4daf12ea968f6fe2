package clustercmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func init() { kit.Register(kit.ForTenants, clusterCommand) }

func clusterCommand(s *kit.Session) *cobra.Command {
	return nouns.Clusters.Command(s,
		clusterCreate(s), clusterDelete(s), clusterShow(s), clusterCheck(s), clusterVMs(s), clusterHistory(s), clusterSupportBundle(s),
		clusterUpdate(s), clusterResize(s), clusterPool(s), clusterAddOn(s), clusterChangeVersion(s), clusterResume(s), clusterRecover(s),
		clusterConnect(s), clusterEnv(s), clusterDockerEnv(s), clusterKubeconfig(s), clusterCredential(s), clusterCA(s),
		clusterCertToFile(s), clusterImport(s), clusterRun(s), clusterLogins(s), clusterKeys(s),
		nouns.Clusters.Action(s, "trigger-maintenance", "Check and repair a cluster now", client.Clusters.TriggerMaintenance))
}

func clusterResize(s *kit.Session) *cobra.Command {
	var noWait bool
	var controlPlane, etcd int
	var roles []string
	var op types.ClusterResizeOperation
	var drain drainFlags
	c := nouns.Clusters.ObjectCommand(s, "resize", "Change the number of a cluster's nodes", nil)
	c.Use, c.Args = "resize ID|NAME [WORKERS]", kit.Args(1, 2)
	c.Long = `Change the number of a cluster's workers, its control plane nodes, or the nodes of another role,
and wait until the cluster is ready. Nodes that are not Ready are removed first. In Kubernetes, a
drain evicts all pods, including those without a controller, and keeps disruption budgets.

A resize supersedes one that is still running. "pleiad task cancel" returns to the previous size.`
	c.Example = `  pleiad cluster resize demo 5
  pleiad cluster resize demo 4 --node demo-worker-2
  pleiad cluster resize demo --control-plane 3
  pleiad cluster resize jobs --role server=5`
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		hasControlPlane, hasEtcd := c.Flags().Changed("control-plane"), c.Flags().Changed("etcd")
		switch {
		case hasControlPlane && hasEtcd:
			return kit.Usagef("--control-plane and --etcd exclude each other")
		case len(roles) > 1:
			return kit.Usagef("only one role can change at a time; resize one after the other")
		case countTrue(hasControlPlane, hasEtcd, len(roles) == 1, len(args) == 2) != 1:
			return kit.Usagef("give either the number of workers, or --control-plane, or --etcd, or --role")
		case len(roles) == 1:
			name, count, err := parseRoleCount(roles[0])
			if err != nil {
				return err
			}
			op.Role, op.NewCount = name, &count
		case len(args) == 2:
			workers, err := kit.ParseCount("the number of workers", args[1])
			if err != nil {
				return err
			}
			op.NewWorkerCount = &workers
		case hasEtcd:
			op.NewEtcdCount = &etcd
		default:
			op.NewControlPlaneCount = &controlPlane
		}
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := checkResizedRole(ctx, s, api, found, op); err != nil {
			return err
		}
		o, err := drain.confirmed(s, "resize cluster "+nouns.Clusters.Ref(*found).String())
		if err != nil {
			return err
		}
		op.Force, op.DrainTimeoutSeconds = o.Force, o.TimeoutSeconds
		task, err := kit.Destructive{Action: "resize cluster " + found.Name, Send: func(api *client.Client) (*types.Task, error) {
			return api.Clusters.Resize(ctx, found.ID, op)
		}}.AskingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		return ClusterTask(ctx, s, task, "Resizing", found.Name, noWait)
	})
	c.Flags().IntVar(&controlPlane, "control-plane", 0, "`NUMBER` of control plane nodes, usually 1, 3 or 5")
	c.Flags().IntVar(&etcd, "etcd", 0, "`NUMBER` of separate etcd nodes: 1, 3 or 5")
	c.Flags().StringSliceVar(&roles, "role", nil, "number of nodes in a role of the cluster's type as `NAME=COUNT`")
	kit.Must(c.RegisterFlagCompletionFunc("role", completeClusterRoles(s)))
	c.Flags().StringSliceVar(&op.Nodes, "node", nil, "`ID|NAME` of a node to remove; may be repeated")
	drain.add(c)
	kit.NoWaitFlag(c, &noWait)
	return c
}

func countTrue(conditions ...bool) int {
	return len(slices.DeleteFunc(conditions, func(holds bool) bool { return !holds }))
}

func clusterResume(s *kit.Session) *cobra.Command {
	var noWait bool
	var drain drainFlags
	c := nouns.Clusters.ObjectCommand(s, "resume", "Resume a failed cluster from the step that failed", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		o, err := drain.confirmed(s, "resume cluster "+found.String())
		if err != nil {
			return err
		}
		task, err := kit.Destructive{Action: "resume cluster " + found.Name, Send: func(api *client.Client) (*types.Task, error) {
			return api.Clusters.ResumeWith(ctx, found.ID, o)
		}}.AskingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		return ClusterTask(ctx, s, task, "Resuming", found.Name, noWait)
	})
	c.Long = "Resume a failed cluster from the step that failed. The drain options of the failed task\napply unless you set them."
	drain.add(c)
	kit.NoWaitFlag(c, &noWait)
	return c
}

// ClusterTask waits for the task of a cluster. With --no-wait it only says how to follow the task.
func ClusterTask(ctx context.Context, s *kit.Session, task *types.Task, doing, name string, noWait bool) error {
	if !noWait {
		return nouns.Clusters.Finish(ctx, s, task, name)
	}
	return kit.LeaveRunning(s, task, doing+" cluster "+cmp.Or(name, task.Entity.ID))
}
