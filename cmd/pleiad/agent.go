//go:build linux

package main

import (
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node"
)

// agentCommand lets "image build --agent" put this program into nodes in place of pleiad-agent.
func agentCommand() *cobra.Command {
	var revision bool
	c := &cobra.Command{
		Use: "agent", Short: "Run the agent inside a node", Args: cobra.ArbitraryArgs, Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 { // scripts depend on the exact status
				os.Exit(node.Tool{Socket: node.BackupSocket, Out: os.Stdout, Err: os.Stderr}.Run(cmd.Context(), args))
			}
			if revision {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), model.NodeRevision)
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return node.Run(ctx, node.Options{Version: cmd.Root().Version, Log: slog.New(slog.NewTextHandler(cmd.OutOrStdout(), nil))})
		},
	}
	c.Flags().BoolVar(&revision, "revision", false, "print the revision of node images that this agent suits, and exit")
	return c
}
