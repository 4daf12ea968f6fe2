package cli

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var replicas = resource[types.Replica, client.Replicas]{
	noun: "replica", aliases: []string{"replicas"}, short: "Show the servers of the installation", example: "pleiad-1:9443",
	client: func(c *client.Client) client.Replicas { return c.Replicas },
	ref:    func(r types.Replica) ref { return ref{r.ID, r.Name} },
	columns: []column[types.Replica]{
		{"ID", func(r types.Replica) string { return r.ID }},
		{"Name", func(r types.Replica) string { return r.Name }},
		{"State", func(r types.Replica) string { return string(r.State) }},
		{"Endpoints", func(r types.Replica) string { return strings.Join(r.Endpoints, " ") }},
		{"Owns shards", func(r types.Replica) string {
			shards := make([]string, len(r.Shards))
			for i, s := range r.Shards {
				shards[i] = strconv.Itoa(s)
			}
			return strings.Join(shards, " ")
		}},
		{"Started", func(r types.Replica) string { return timeText(r.StartedTime) }},
		{"Last seen", func(r types.Replica) string {
			if r.State == types.ReplicaReady {
				return "now"
			}
			return timeText(r.LastSeenTime)
		}},
		{"Version", func(r types.Replica) string { return r.Version }},
	},
	list: all(client.Replicas.List),
	get:  client.Replicas.Get,
}

func init() { register(forOperators, replicaCommand) }

func replicaCommand(s *session) *cobra.Command { return replicas.command(s) }
