package kit

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client/types"
)

func protectionCommands[T, C any](s *Session, r Resource[T, C]) []*cobra.Command {
	command := func(name, short string, on bool) *cobra.Command {
		return r.Action(s, name, short, func(c C, ctx context.Context, id string) (*types.Task, error) { return r.Protect(c, ctx, id, on) })
	}
	return []*cobra.Command{
		command("protect", "Refuse to delete "+r.One(), true),
		command("unprotect", "Remove the deletion protection of "+r.One(), false),
	}
}

// ProtectionFlag is for the command that creates an object.
func ProtectionFlag(f *pflag.FlagSet, on *bool, noun string) {
	f.BoolVar(on, "deletion-protection", false, "refuse to delete the "+noun)
}

func OnText(on bool) string {
	if on {
		return "on"
	}
	return ""
}
