package cli

import (
	"context"
	"strings"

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

// peoplesEventColumns fit into 80 columns.
var peoplesEventColumns = []column[types.ClusterEvent]{
	{"Time (UTC)", func(e types.ClusterEvent) string { return strings.TrimSuffix(timeText(e.Time), " UTC") }},
	{"User", func(e types.ClusterEvent) string { return e.User }},
	{"Event", eventText},
}

func eventText(e types.ClusterEvent) string {
	text := e.Subject + ": " + e.Message
	if strings.HasPrefix(e.Message, e.Subject) {
		text = e.Message
	}

	if e.Level == "info" {
		return text
	}
	return capitalized(e.Level) + ": " + text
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
		if s.out.format == formatTable {
			return printList(s.out, peoplesEventColumns, events, nil)
		}
		return printList(s.out, eventColumns, events, nil)
	})
	c.Long = "List a cluster's tasks with what each has changed, its repairs,\nand the changes of its conditions, the newest first."
	return c
}
