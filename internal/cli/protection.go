package cli

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
)

func protectionCommands[T, C any](s *session, r resource[T, C]) []*cobra.Command {
	command := func(name, short string, on bool) *cobra.Command {
		return r.action(s, name, short, func(c C, ctx context.Context, id string) (*types.Task, error) { return r.protect(c, ctx, id, on) })
	}
	return []*cobra.Command{
		command("protect", "Refuse to delete "+r.one(), true),
		command("unprotect", "Remove the deletion protection of "+r.one(), false),
	}
}

// protectionFlag is for the command that creates an object.
func protectionFlag(f *pflag.FlagSet, on *bool, noun string) {
	f.BoolVar(on, "deletion-protection", false, "refuse to delete the "+noun)
}

func onText(on bool) string {
	if on {
		return "on"
	}
	return ""
}

func projectDefaultProtection(s *session) *cobra.Command {
	const short = "Choose whether a project protects its new clusters, VMs and disks"
	c := projects.objectCommand(s, "default-protection", short, func(ctx context.Context, api *client.Client, args []string) error {
		word, err := input.Keyword(args[1], "on", "off")
		if err != nil {
			return usagef("the last argument: %w", err)
		}
		return projects.change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.Projects.SetDefaultProtection(ctx, id, word == "on")
		})
	})

	c.Use, c.Args = "default-protection ID|NAME on|off", args(2, 2)
	c.Long = short + ".\nExisting ones do not change."
	c.Example += " on"
	return c
}
