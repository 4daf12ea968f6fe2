package cli

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var clusterColumns = []column[types.Cluster]{
	{"ID", func(c types.Cluster) string { return c.ID }},
	{"Name", func(c types.Cluster) string { return c.Name }},
	{"Type", func(c types.Cluster) string { return string(c.Type) }},
	{"State", func(c types.Cluster) string { return string(c.State) }},
	{"Worker Count", func(c types.Cluster) string { return strconv.Itoa(c.WorkerCount) }},
}

var clusters = resource[types.Cluster, client.Clusters]{
	noun: "cluster", aliases: []string{"service"}, short: "Create and manage clusters", example: "demo", scope: inProject,
	client:  func(c *client.Client) client.Clusters { return c.Clusters },
	ref:     func(c types.Cluster) ref { return ref{c.ID, c.Name} },
	columns: clusterColumns,
	// As in Photon, the state comes before the type here.
	details: slices.Concat(clusterColumns[:2], []column[types.Cluster]{clusterColumns[3], clusterColumns[2], clusterColumns[4]}, []column[types.Cluster]{
		{"Version", func(c types.Cluster) string { return c.Version }},
		{"Control plane", func(c types.Cluster) string { return strconv.Itoa(c.ControlPlane.Count) }},
		{"Etcd", etcdText},
		{"Endpoint", func(c types.Cluster) string { return c.Endpoint }},
		{"Error", func(c types.Cluster) string { return c.ErrorReason }},
		{"Properties", func(c types.Cluster) string { return pairsText(c.ExtendedProperties) }},
		{"Conditions", func(c types.Cluster) string { return conditionsText(c.Conditions) }},
		{"Current task", func(c types.Cluster) string { return c.TaskID }},
	}, egressColumns(func(c types.Cluster) types.Egress { return c.Egress }), []column[types.Cluster]{
		{"Add-ons", addOnsText},
		{"Root disks", func(c types.Cluster) string { return strconv.Itoa(c.NodeDiskGB()) + " GB" }},
	}),
	verdict:    verdict[types.Cluster]{func(c types.Cluster) *types.Health { return c.Health }, "run 'pleiad cluster check %s'"},
	people:     clusterListing,
	everywhere: everywhere[types.Cluster]{kindCluster, func(v types.Cluster) string { return v.ProjectID }},
	state:      func(c types.Cluster) string { return string(c.State) },
	list:       client.Clusters.List,
	get:        client.Clusters.Get,
	remove:     client.Clusters.Delete,
	protect:    client.Clusters.Protect,
	tasks:      client.Clusters.Tasks,
}

func clusterTypes(s *session) cobra.CompletionFunc {
	return completeSupported(s, func(i *types.Info) []string { return i.ClusterTypes })
}

func init() { register(forTenants, clusterCommand) }

func clusterCommand(s *session) *cobra.Command {
	return clusters.command(s, clusterCreate(s), clusterDelete(s), clusterShow(s), clusterCheck(s), clusterVMs(s), clusterUpdate(s), clusterResize(s), clusterPool(s), clusterChangeVersion(s), clusterResume(s), clusterRecover(s),
		clusterAddOn(s), clusterCA(s), clusterKubeconfig(s), clusterCredential(s), clusterEnv(s), clusterDockerEnv(s), clusterCertToFile(s), clusterBackupCommand(s),
		clusterImport(s), clusterConnect(s),
		clusterRun(s), clusterHistory(s), clusterSupportBundle(s), clusterLogins(s), clusterKeys(s),
		clusters.action(s, "trigger-maintenance", "Check and repair a cluster now", client.Clusters.TriggerMaintenance))
}

// etcdText describes where a cluster's etcd runs, unless that is on the control plane.
func etcdText(c types.Cluster) string {
	switch {
	case c.Service.Count > 0:
		return strconv.Itoa(c.Service.Count) + " nodes"
	case c.ProviderID != "":
		return "shared with cluster " + c.ProviderID
	default:
		return ""
	}
}

func clusterResize(s *session) *cobra.Command {
	var noWait bool
	var controlPlane, etcd int
	var roles []string
	var op types.ClusterResizeOperation
	var drain drainFlags
	c := clusters.objectCommand(s, "resize", "Change the number of a cluster's nodes", nil)
	c.Use, c.Args = "resize ID|NAME [WORKERS]", args(1, 2)
	c.Long = `Change the number of a cluster's workers, its control plane nodes, or the nodes of another role,
and wait until the cluster is ready. Nodes that are not Ready are removed first. In Kubernetes, a
drain evicts all pods, including those without a controller, and keeps disruption budgets.

A resize supersedes one that is still running. "pleiad task cancel" returns to the previous size.`
	c.Example = `  pleiad cluster resize demo 5
  pleiad cluster resize demo 4 --node demo-worker-2
  pleiad cluster resize demo --control-plane 3
  pleiad cluster resize jobs --role server=5`
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		hasControlPlane, hasEtcd := c.Flags().Changed("control-plane"), c.Flags().Changed("etcd")
		switch {
		case hasControlPlane && hasEtcd:
			return usagef("--control-plane and --etcd exclude each other")
		case len(roles) > 1:
			return usagef("only one role can change at a time; resize one after the other")
		case countTrue(hasControlPlane, hasEtcd, len(roles) == 1, len(args) == 2) != 1:
			return usagef("give either the number of workers, or --control-plane, or --etcd, or --role")
		case len(roles) == 1:
			name, count, err := parseRoleCount(roles[0])
			if err != nil {
				return err
			}
			op.Role, op.NewCount = name, &count
		case len(args) == 2:
			workers, err := parseCount("the number of workers", args[1])
			if err != nil {
				return err
			}
			op.NewWorkerCount = &workers
		case hasEtcd:
			op.NewEtcdCount = &etcd
		default:
			op.NewControlPlaneCount = &controlPlane
		}
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.checkResizedRole(ctx, api, found, op); err != nil {
			return err
		}
		o, err := drain.confirmed(s, "resize cluster "+clusters.ref(*found).String())
		if err != nil {
			return err
		}
		op.Force, op.DrainTimeoutSeconds = o.Force, o.TimeoutSeconds
		task, err := destructive{"resize cluster " + found.Name, func(api *client.Client) (*types.Task, error) {
			return api.Clusters.Resize(ctx, found.ID, op)
		}}.askingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		return s.clusterTask(ctx, task, "Resizing", found.Name, noWait)
	})
	c.Flags().IntVar(&controlPlane, "control-plane", 0, "`NUMBER` of control plane nodes, usually 1, 3 or 5")
	c.Flags().IntVar(&etcd, "etcd", 0, "`NUMBER` of separate etcd nodes: 1, 3 or 5")
	c.Flags().StringSliceVar(&roles, "role", nil, "number of nodes in a role of the cluster's type as `NAME=COUNT`")
	must(c.RegisterFlagCompletionFunc("role", completeClusterRoles(s)))
	c.Flags().StringSliceVar(&op.Nodes, "node", nil, "`ID|NAME` of a node to remove; may be repeated")
	drain.add(c)
	noWaitFlag(c, &noWait)
	return c
}

func countTrue(conditions ...bool) int {
	return len(slices.DeleteFunc(conditions, func(holds bool) bool { return !holds }))
}

func clusterResume(s *session) *cobra.Command {
	var noWait bool
	var drain drainFlags
	c := clusters.objectCommand(s, "resume", "Resume a failed cluster from the step that failed", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		o, err := drain.confirmed(s, "resume cluster "+found.String())
		if err != nil {
			return err
		}
		task, err := destructive{"resume cluster " + found.Name, func(api *client.Client) (*types.Task, error) {
			return api.Clusters.ResumeWith(ctx, found.ID, o)
		}}.askingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		return s.clusterTask(ctx, task, "Resuming", found.Name, noWait)
	})
	c.Long = "Resume a failed cluster from the step that failed. The drain options of the failed task\napply unless you set them."
	drain.add(c)
	noWaitFlag(c, &noWait)
	return c
}

// clusterTask waits for the task of a cluster. With --no-wait it only says how to follow the task.
func (s *session) clusterTask(ctx context.Context, task *types.Task, doing, name string, noWait bool) error {
	if !noWait {
		return clusters.finish(ctx, s, task, name)
	}
	return leaveRunning(s, task, doing+" cluster "+cmp.Or(name, task.Entity.ID))
}

// leaveRunning says how to follow a task.
func leaveRunning(s *session, task *types.Task, doing string) error {
	if s.out.format != formatTable {
		return s.out.printTask(*task)
	}
	s.out.say("%s. Follow it with \"pleiad task monitor %s\"", doing, task.ID)
	return nil
}
