package clustercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var ActionColumns = []kit.Column[types.ClusterAction]{
	{"Action", func(a types.ClusterAction) string { return a.Name }},
	{"Node", func(a types.ClusterAction) string {
		if a.NeedsNode {
			return "required"
		}
		return "optional"
	}},
	{"Description", func(a types.ClusterAction) string { return a.Description }},
}

func clusterRun(s *kit.Session) *cobra.Command {
	var spec types.ClusterActionSpec
	var noWait bool
	c := nouns.Clusters.ObjectCommand(s, "run", "Run an action of a cluster's type, such as a switchover", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if len(args) == 1 {
			return listActions(ctx, s, api, found)
		}
		spec.Name = args[1]
		task, err := kit.Destructive{Action: "run " + spec.Name + " on cluster " + found.Name, Send: func(api *client.Client) (*types.Task, error) {
			return api.Clusters.RunAction(ctx, found.ID, spec)
		}}.AskingIfNeeded(ctx, s, api)
		if err != nil {
			return err
		}
		if noWait {
			return ClusterTask(ctx, s, task, "Running "+spec.Name+" on", found.Name, true)
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
	c.Use, c.Args = "run ID|NAME [ACTION]", kit.Args(1, 2)
	c.Long = "Run an action on one node of a cluster, and wait for it. Without ACTION, list the cluster's actions."
	c.Example = `  pleiad cluster run db
  pleiad cluster run db switchover
  pleiad cluster run db start-over --node db-server-2`
	c.Flags().StringVar(&spec.Node, "node", "", "`ID|NAME` of the node (default: one that can run the action)")
	kit.NoWaitFlag(c, &noWait)

	completeCluster := c.ValidArgsFunction
	c.ValidArgsFunction = func(c *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return completeForCluster(s, actionWords)(c, args, word)
		}
		return completeCluster(c, args, word)
	}
	return c
}

func listActions(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster) error {
	k, err := KindOf(ctx, api, cl)
	if err != nil {
		return err
	}
	return kit.PrintList(s.Out, ActionColumns, append([]types.ClusterAction{}, k.Actions...), nil)
}

func actionWords(k *types.ClusterKind, _ string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
	for _, a := range k.Actions {
		words = append(words, cobra.CompletionWithDesc(a.Name, kit.OneLine(a.Description)))
	}
	return words, cobra.ShellCompDirectiveDefault
}
