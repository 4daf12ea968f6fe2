package hostcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var datastores = kit.Resource[types.Datastore, client.Datastores]{
	Noun: "datastore", Short: "Show the storage of hosts", Example: "default",
	Client: func(c *client.Client) client.Datastores { return c.Datastores },
	Ref:    func(d types.Datastore) kit.Ref { return kit.Ref{ID: d.ID, Name: d.Name} },
	Columns: []kit.Column[types.Datastore]{
		{"ID", func(d types.Datastore) string { return d.ID }},
		{"Name", func(d types.Datastore) string { return d.Name }},
		{"Type", func(d types.Datastore) string { return d.Type }},
		{"Tags", func(d types.Datastore) string { return strings.Join(d.Tags, ",") }},
		{"Host ID", func(d types.Datastore) string { return strings.Join(d.HostIDs(), ",") }},
		{"Capacity", func(d types.Datastore) string { return kit.BytesText(d.Capacity) }},
	},
	List: kit.All(client.Datastores.List),
	Get:  client.Datastores.Get,
}

func init() { kit.Register(kit.ForOperators, datastoreCommand) }

func datastoreCommand(s *kit.Session) *cobra.Command { return datastores.Command(s) }
