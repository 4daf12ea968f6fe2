package systemcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForOperators, caCommand) }

func caCommand(s *kit.Session) *cobra.Command {
	// Each command ends by showing the CAs, which also updates the context file.
	command := func(use, short string, change func(context.Context, client.System) (*types.Task, error)) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: kit.Args(0, 0), RunE: s.Run(func(
			ctx context.Context, api *client.Client, _ []string,
		) error {
			if change != nil {
				if _, err := change(ctx, api.System); err != nil {
					return err
				}
			}
			status, err := api.System.CA(ctx)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[types.CAStatus]{
				{"SHA-256", func(c types.CAStatus) string { return c.Fingerprint }},
				{"Next SHA-256", func(c types.CAStatus) string { return c.NextFingerprint }},
				{"Pending nodes", func(c types.CAStatus) string { return strings.Join(c.PendingNodes, "\n") }},
			}, *status)
		})}
	}
	var op types.CAFinishOperation
	finish := command("finish-rotation", "Replace the CA with the next one", func(ctx context.Context, system client.System) (*types.Task, error) {
		return system.FinishCARotation(ctx, op)
	})
	finish.Long = `Replace the CA with the next one. Users who have not run any command since the rotation
started must confirm the new CA with "pleiad target set".`
	finish.Flags().BoolVar(&op.Force, "force", false, "finish although the pending nodes will lose contact")
	return kit.GroupCommand("ca", "Manage the certificate authority of the installation", finish,
		command("show", "Show the CA and the progress of its rotation", nil),
		command("start-rotation", "Create the next CA and announce it to nodes and clients", func(ctx context.Context, system client.System) (*types.Task, error) {
			return system.StartCARotation(ctx)
		}))
}
