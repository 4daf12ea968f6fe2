package systemcmd

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var replicas = kit.Resource[types.Replica, client.Replicas]{
	Noun: "replica", Aliases: []string{"replicas"}, Short: "Show the servers of the installation", Example: "pleiad-1:9443",
	Client: func(c *client.Client) client.Replicas { return c.Replicas },
	Ref:    func(r types.Replica) kit.Ref { return kit.Ref{ID: r.ID, Name: r.Name} },
	Columns: []kit.Column[types.Replica]{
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
		{"Started", func(r types.Replica) string { return kit.TimeText(r.StartedTime) }},
		{"Last seen", func(r types.Replica) string {
			if r.State == types.ReplicaReady {
				return "now"
			}
			return kit.TimeText(r.LastSeenTime)
		}},
		{"Version", func(r types.Replica) string { return r.Version }},
	},
	List: kit.All(client.Replicas.List),
	Get:  client.Replicas.Get,
}

func init() { kit.Register(kit.ForOperators, replicaCommand) }

func replicaCommand(s *kit.Session) *cobra.Command { return replicas.Command(s) }
