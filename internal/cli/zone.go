package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var zones = resource[types.Zone, client.Zones]{
	noun: "availability-zone", aliases: []string{"zone"}, short: "Manage groups of hosts that fail together", example: "rack-1",
	client: func(c *client.Client) client.Zones { return c.Zones },
	ref:    func(z types.Zone) ref { return ref{z.ID, z.Name} },
	columns: []column[types.Zone]{
		{"ID", func(z types.Zone) string { return z.ID }},
		{"Name", func(z types.Zone) string { return z.Name }},
		{"State", func(z types.Zone) string { return string(z.State) }},
	},
	list:   all(client.Zones.List),
	get:    client.Zones.Get,
	remove: client.Zones.Delete,
	tasks:  client.Zones.Tasks,
}

func init() { register(forOperators, zoneCommand) }

func zoneCommand(s *session) *cobra.Command {
	var name string
	create := &cobra.Command{
		Use: "create", Short: "Create an availability zone", Args: args(0, 0), Example: "  pleiad availability-zone create --name rack-1",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			if err := s.prompt.ask(question{flag: "name", prompt: "Availability zone name", value: &name}); err != nil {
				return err
			}
			task, err := api.Zones.Create(ctx, types.ZoneCreateSpec{Name: name})
			if err != nil {
				return err
			}
			return zones.finish(ctx, s, task, name)
		}),
	}
	create.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the availability zone")
	return zones.command(s, create)
}
