package clustercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var eventColumns = []kit.Column[types.ClusterEvent]{
	{"Time", func(e types.ClusterEvent) string { return kit.TimeText(e.Time) }},
	{"Level", func(e types.ClusterEvent) string { return e.Level }},
	{"Subject", func(e types.ClusterEvent) string { return e.Subject }},
	{"User", func(e types.ClusterEvent) string { return e.User }},
	{"Message", func(e types.ClusterEvent) string { return e.Message }},
}

// peoplesEventColumns fit into 80 columns.
var peoplesEventColumns = []kit.Column[types.ClusterEvent]{
	{"Time (UTC)", func(e types.ClusterEvent) string { return strings.TrimSuffix(kit.TimeText(e.Time), " UTC") }},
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
	return kit.Capitalized(e.Level) + ": " + text
}

func clusterHistory(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "history", "List what happened to a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		events, err := api.Clusters.History(ctx, found.ID)
		if err != nil {
			return err
		}
		if s.Out.Format == kit.FormatTable {
			return kit.PrintList(s.Out, peoplesEventColumns, events, nil)
		}
		return kit.PrintList(s.Out, eventColumns, events, nil)
	})
	c.Long = "List a cluster's tasks with what each has changed, its repairs,\nand the changes of its conditions, the newest first."
	return c
}
