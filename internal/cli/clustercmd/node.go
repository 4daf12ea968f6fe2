package clustercmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/model"
)

// clusterNodes finds nodes among the VMs of a project, so that users need not name the cluster.
var clusterNodes = kit.Resource[types.VM, client.VMs]{
	Noun: "node", Example: "demo-worker-0", Scope: kit.InProject, Client: nouns.VMs.Client, Ref: nouns.VMs.Ref, Get: client.VMs.Get,
	List: func(c client.VMs, ctx context.Context, projectID string) ([]types.VM, error) {
		all, err := c.List(ctx, projectID)
		return slices.DeleteFunc(all, func(v types.VM) bool { return v.ClusterID == "" }), err
	},
}

var nodeColumns = []kit.Column[types.ClusterNode]{
	{"ID", func(n types.ClusterNode) string { return n.ID }},
	{"Name", func(n types.ClusterNode) string { return n.Name }},
	{"Role", func(n types.ClusterNode) string { return n.Role }},
	{"Duty", func(n types.ClusterNode) string { return n.Duty }},
	{"Readiness", func(n types.ClusterNode) string { return n.Readiness }},
	{"Address", func(n types.ClusterNode) string { return n.Address }},
	{"Host", func(n types.ClusterNode) string { return n.Host }},
	{"Version", func(n types.ClusterNode) string { return n.Version }},
	{"Problem", func(n types.ClusterNode) string { return n.Problem }},
}

var nodeRestarts = kit.Column[types.ClusterNode]{"Restarts", func(n types.ClusterNode) string {
	var counts []string
	for _, p := range n.Programs {
		counts = append(counts, fmt.Sprintf("%s=%d", kit.OneLine(p.Name), p.Restarts))
	}
	return strings.Join(counts, ",")
}}

func init() { kit.Register(kit.ForTenants, nodeCommand) }

func nodeCommand(s *kit.Session) *cobra.Command {
	return kit.GroupCommand("node", "Manage the nodes of clusters, and read their logs",
		nodeList(s), nodeLogs(s), nodeShell(s), nodeRestart(s), nodeReplace(s))
}

// onNode returns a command whose first argument is a node.
func onNode(
	s *kit.Session, name, short string, run func(ctx context.Context, api *client.Client, node *types.VM, rest []string) error,
) *cobra.Command {
	return clusterNodes.ObjectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		node, err := clusterNodes.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if node.ClusterID == "" {
			return fmt.Errorf("VM %s is not a node of a cluster; see \"pleiad vm --help\"", node.Name)
		}
		return run(ctx, api, node, args[1:])
	})
}

func nodeList(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "list", "List the nodes of a cluster, or of all clusters", func(ctx context.Context, api *client.Client, args []string) error {
		ids, err := chosenClusters(ctx, s, args)
		if err != nil {
			return err
		}
		var all []types.ClusterNode
		for _, id := range ids {
			nodes, err := api.Nodes.List(ctx, id)
			if err != nil {
				return err
			}
			all = append(all, nodes...)
		}
		columns := nodeColumns
		if s.Out.Format == kit.FormatTable { // people need no ids, and no empty columns
			columns = kit.WithoutEmpty(slices.Insert(slices.Clone(columns[1:]), len(columns)-2, nodeRestarts), all)
		}
		return kit.PrintList(s.Out, columns, all, nil)
	})
	c.Use, c.Args, c.Example = "list [CLUSTER]", kit.Args(0, 1), "  pleiad node list demo"
	s.Scope.AddEverywhereFlag(c)
	return c
}

// chosenClusters returns the id of the cluster in args, or else those of the project's clusters.
func chosenClusters(ctx context.Context, s *kit.Session, args []string) (ids []string, _ error) {
	if len(args) > 0 {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		return []string{found.ID}, err
	}
	all, err := nouns.Clusters.ListAll(ctx, s)
	for _, cl := range all {
		ids = append(ids, cl.ID)
	}
	return ids, err
}

func nodeLogs(s *kit.Session) *cobra.Command {
	var q types.NodeLogQuery
	var since string
	c := onNode(s, "logs", "Print the log of a node, or of one of its services", func(ctx context.Context, api *client.Client, node *types.VM, _ []string) error {
		if since != "" {
			from, err := input.Time(since, time.Now())
			if err != nil {
				return kit.Usagef("--since: %w", err)
			}
			q.SinceTime = from.UnixMilli()
		}
		log, err := api.Nodes.Logs(ctx, node.ClusterID, node.ID, q)
		if err != nil {
			return err
		}
		defer log.Close()
		if _, err := io.Copy(s.Env.Stdout, log); err != nil {
			return fmt.Errorf("the log of %s broke off: %w; check the node with \"pleiad node list\", and try again", node.Name, err)
		}
		return nil
	})
	c.Long = `Print the end of a node's journal, with the cluster's secrets masked. On the control plane of
Kubernetes, --unit also takes kube-apiserver, kube-controller-manager, kube-scheduler and etcd.`
	c.Example = `  pleiad node logs demo-worker-0 --unit kubelet
  pleiad node logs db-server-0 --unit patroni --since 2h
  pleiad node logs db-server-0 --follow`
	f := c.Flags()
	f.StringVarP(&q.Unit, "unit", "u", "", "print only the log of this `SERVICE`")
	f.IntVarP(&q.Lines, "lines", "n", 0, fmt.Sprintf("`NUMBER` of lines from the end (default: %d, or %d with --since)", model.DefaultLogLines, model.MaxLogLines))
	flagvalue.Define(f, "lines", fmt.Sprintf("count 1..%d", model.MaxLogLines))
	f.StringVar(&since, "since", "", "print only lines since this `TIME`, such as 30m, 2d or 2027-01-31T08:00:00Z")
	f.BoolVarP(&q.Follow, "follow", "f", false, "keep printing new lines")
	kit.Must(c.RegisterFlagCompletionFunc("unit", completeUnits(s)))
	return c
}

func completeUnits(s *kit.Session) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) (units []cobra.Completion, _ cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(c.Context(), kit.CompletionTimeout)
		defer cancel()
		if len(args) > 0 {
			units, _ = unitsOf(ctx, s, args[0]) // a shell has no place for the error
		}
		return units, cobra.ShellCompDirectiveNoFileComp
	}
}

func unitsOf(ctx context.Context, s *kit.Session, wanted string) ([]string, error) {
	api, err := s.Conn.API()
	if err != nil {
		return nil, err
	}
	node, err := clusterNodes.Find(ctx, s, wanted)
	if err != nil {
		return nil, err
	}
	all, err := api.Nodes.List(ctx, node.ClusterID)
	if i := slices.IndexFunc(all, func(n types.ClusterNode) bool { return n.ID == node.ID }); i >= 0 {
		return all[i].Units, nil
	}
	return nil, err
}

func nodeRestart(s *kit.Session) *cobra.Command {
	var spec types.NodeRestartSpec
	var noWait bool
	c := onNode(s, "restart", "Restart a node, and wait until it works", func(ctx context.Context, api *client.Client, node *types.VM, _ []string) error {
		if spec.Force {
			if err := s.Prompt.Confirm("restart node " + node.Name + " even if its cluster loses a quorum"); err != nil {
				return err
			}
		}
		task, err := api.Nodes.Restart(ctx, node.ClusterID, node.ID, spec)
		if err != nil {
			return err
		}
		return nodeTask(ctx, s, task, "Restarting", node.Name, noWait)
	})
	c.Long = `Shut a node down, start it, and wait until it works. The node is not drained, and keeps its disks.
Pleiad refuses the restart if the cluster would lose a quorum.`
	c.Flags().BoolVar(&spec.Force, "force", false, "restart the node even if the cluster loses a quorum meanwhile")
	kit.NoWaitFlag(c, &noWait)
	return c
}

func nodeReplace(s *kit.Session) *cobra.Command {
	var drain drainFlags
	var noWait bool
	c := onNode(s, "replace", "Replace a node by a new one", func(ctx context.Context, api *client.Client, node *types.VM, _ []string) error {
		o, err := drain.options()
		if err != nil {
			return err
		}
		action := "replace node " + node.Name + " and delete its root disk"
		if o.Force {
			action += ", without regard to disruption budgets"
		}

		spec := types.NodeReplaceSpec{Force: o.Force, DrainTimeoutSeconds: o.TimeoutSeconds}
		task, err := kit.Destructive{Action: action, Send: func(api *client.Client) (*types.Task, error) {
			return api.Nodes.Replace(ctx, node.ClusterID, node.ID, spec)
		}}.After(ctx, s, api, s.Prompt.Confirm)
		if err != nil {
			return err
		}
		return nodeTask(ctx, s, task, "Replacing", node.Name, noWait)
	})
	c.Long = `Create a new node, and then drain and delete the old one. The new node has another name. It takes
over the old one's data disk, but nothing from its root disk.`
	drain.add(c)
	kit.NoWaitFlag(c, &noWait)
	return c
}

// nodeTask is like ClusterTask, for a task that is about one node.
func nodeTask(ctx context.Context, s *kit.Session, task *types.Task, doing, name string, noWait bool) error {
	switch {
	case !noWait:
		return s.Tasks.Finish(ctx, task, name)
	case s.Out.Format != kit.FormatTable:
		return s.Out.PrintTask(*task)
	}
	s.Out.Say("%s node %s. Follow it with \"pleiad task monitor %s\"", doing, name, task.ID)
	return nil
}
