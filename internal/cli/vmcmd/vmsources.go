package vmcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func vmSetAllowedSources(s *kit.Session) *cobra.Command {
	c := nouns.VMs.ObjectCommand(s, "set-allowed-sources", "Set who may connect to a VM", func(ctx context.Context, api *client.Client, args []string) error {
		return nouns.VMs.Change(
			ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.SetAllowedSources(ctx, id, args[1]) },
		)
	})

	c.Use, c.Args = "set-allowed-sources ID|NAME LIST", kit.Args(2, 2)
	c.Long = `Let only some sources connect to a VM: addresses, ranges, and clusters or VMs of its project.
The list "none" allows nobody, and "" everybody. Only some hosts can enforce this.`
	c.Example += " 10.1.0.0/16,cluster:web,vm:jump"
	return c
}
