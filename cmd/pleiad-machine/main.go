// Command pleiad-machine makes an operator's own machine available to Pleiad. See docs/hosts/machines.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/machined"
	"github.com/pleiad/pleiad/internal/node/machined/boot"
)

func main() {
	boot.Continue()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := newCommand(machined.This()).ExecuteContext(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, explain(err))
		os.Exit(1)
	}
}

func explain(err error) string {
	known, ok := errors.AsType[*model.Error](err)
	if !ok {
		return "Error: " + err.Error()
	}
	return strings.TrimSuffix(fmt.Sprintf("Error: %s\nNext: %s", known.Message, known.Action), "\nNext: ")
}

func newCommand(m *machined.Machine) *cobra.Command {
	root := &cobra.Command{
		Use: "pleiad-machine", Short: "Let Pleiad run a cluster node on this machine", Version: version.Number,
		SilenceErrors: true, SilenceUsage: true, CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.AddCommand(joinCommand(m), leaveCommand(m),
		forUnits("run", func(ctx context.Context) error { return m.Run(ctx, slog.New(slog.NewTextHandler(os.Stdout, nil))) }),
		forUnits("launch-node", m.Launch), forUnits("drop-addresses", machined.DropAddresses))
	for _, c := range root.Commands() {
		c.PreRunE = requireRoot
		c.Flags().VisitAll(func(f *pflag.Flag) { f.Value = flagvalue.Lenient(f) })
	}
	return root
}

// forUnits returns a command that only the package's systemd units use.
func forUnits(name string, run func(context.Context) error) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error { return run(c.Context()) }}
}

func requireRoot(*cobra.Command, []string) error {
	if os.Geteuid() != 0 {
		return model.Errorf(model.CodeAccessForbidden, "this command needs root").WithAction("run it with sudo")
	}
	return nil
}

func leaveCommand(m *machined.Machine) *cobra.Command {
	c := &cobra.Command{Use: "leave", Short: "Delete this machine's key and images, and stop calling the servers", Args: cobra.NoArgs}
	force := c.Flags().Bool("force", false, "also destroy the machine's node and its disks")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := m.CheckUnused(); err != nil && !*force {
			return err
		}
		reboot, err := m.Leave(c.Context())
		if err != nil {
			return err
		}
		text := "This machine has left. An operator removes it from the list with 'pleiad machine delete'.\n"
		if reboot {
			text += "Reboot it to remove the networks and firewall rules of its node.\n"
		}
		_, err = fmt.Fprint(c.OutOrStdout(), text)
		return err
	}
	return c
}
