package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

func vmSetAllowedSources(s *session) *cobra.Command {
	c := vms.objectCommand(s, "set-allowed-sources", "Set who may connect to a VM", func(ctx context.Context, api *client.Client, args []string) error {
		return vms.change(ctx, s, args[0], func(id string) (*types.Task, error) { return api.VMs.SetAllowedSources(ctx, id, args[1]) })
	})

	c.Use, c.Args = "set-allowed-sources ID|NAME LIST", args(2, 2)
	c.Long = `Let only some sources connect to a VM: addresses, ranges, and clusters or VMs of its project.
The list "none" allows nobody, and "" everybody. Only some hosts can enforce this.`
	c.Example += " 10.1.0.0/16,cluster:web,vm:jump"
	return c
}
