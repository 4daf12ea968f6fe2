package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var eventColumns = []column[types.ClusterEvent]{
	{"Time", func(e types.ClusterEvent) string { return timeText(e.Time) }},
	{"Level", func(e types.ClusterEvent) string { return e.Level }},
	{"Subject", func(e types.ClusterEvent) string { return e.Subject }},
	{"User", func(e types.ClusterEvent) string { return e.User }},
	{"Message", func(e types.ClusterEvent) string { return e.Message }},
}

func clusterHistory(s *session) *cobra.Command {
	c := clusters.objectCommand(s, "history", "List what happened to a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		events, err := api.Clusters.History(ctx, found.ID)
		if err != nil {
			return err
		}
		return printList(s.out, eventColumns, events, nil)
	})
	c.Long = "List a cluster's tasks, its repairs and the changes of its conditions, the newest first."
	return c
}
