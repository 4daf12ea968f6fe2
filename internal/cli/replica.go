package cli

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

var replicas = resource[model.Replica, client.Replicas]{
	noun: "replica", aliases: []string{"replicas"}, short: "Show the servers of the installation", example: "pleiad-1:9443",
	client: func(c *client.Client) client.Replicas { return c.Replicas },
	ref:    func(r model.Replica) ref { return ref{r.ID, r.Name} },
	columns: []column[model.Replica]{
		{"ID", func(r model.Replica) string { return r.ID }},
		{"Name", func(r model.Replica) string { return r.Name }},
		{"State", func(r model.Replica) string { return string(r.State) }},
		{"Endpoints", func(r model.Replica) string { return strings.Join(r.Endpoints, " ") }},
		{"Owns shards", func(r model.Replica) string {
			shards := make([]string, len(r.Shards))
			for i, s := range r.Shards {
				shards[i] = strconv.Itoa(s)
			}
			return strings.Join(shards, " ")
		}},
		{"Started", func(r model.Replica) string { return timeText(r.StartedTime) }},
		{"Last seen", func(r model.Replica) string {
			if r.State == model.ReplicaReady {
				return "now"
			}
			return timeText(r.LastSeenTime)
		}},
		{"Version", func(r model.Replica) string { return r.Version }},
	},
	list: all(client.Replicas.List),
	get:  client.Replicas.Get,
}

func init() { register(forOperators, replicaCommand) }

func replicaCommand(s *session) *cobra.Command { return replicas.command(s) }
