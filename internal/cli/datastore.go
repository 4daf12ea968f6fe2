package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var datastores = resource[types.Datastore, client.Datastores]{
	noun: "datastore", short: "Show the storage of hosts", example: "default",
	client: func(c *client.Client) client.Datastores { return c.Datastores },
	ref:    func(d types.Datastore) ref { return ref{d.ID, d.Name} },
	columns: []column[types.Datastore]{
		{"ID", func(d types.Datastore) string { return d.ID }},
		{"Name", func(d types.Datastore) string { return d.Name }},
		{"Type", func(d types.Datastore) string { return d.Type }},
		{"Tags", func(d types.Datastore) string { return strings.Join(d.Tags, ",") }},
		{"Host ID", func(d types.Datastore) string { return strings.Join(d.HostIDs(), ",") }},
		{"Capacity", func(d types.Datastore) string { return bytesText(d.Capacity) }},
	},
	list: all(client.Datastores.List),
	get:  client.Datastores.Get,
}

func init() { register(forOperators, datastoreCommand) }

func datastoreCommand(s *session) *cobra.Command { return datastores.command(s) }
