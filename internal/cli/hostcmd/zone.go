package hostcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func init() { kit.Register(kit.ForOperators, zoneCommand) }

func zoneCommand(s *kit.Session) *cobra.Command {
	var name string
	create := &cobra.Command{
		Use: "create", Short: "Create an availability zone", Args: kit.Args(0, 0), Example: "  pleiad availability-zone create --name rack-1",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Availability zone name", Value: &name}); err != nil {
				return err
			}
			task, err := api.Zones.Create(ctx, types.ZoneCreateSpec{Name: name})
			if err != nil {
				return err
			}
			return nouns.Zones.Finish(ctx, s, task, name)
		}),
	}
	create.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the availability zone")
	return nouns.Zones.Command(s, create)
}
