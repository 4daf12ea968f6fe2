package kit

import (
	"fmt"

	"github.com/spf13/cobra"
)

// LinuxOnly returns what other systems have in place of a command that needs Linux.
// It accepts any arguments and flags, so that it can always say why it does not work.
func LinuxOnly(name, short string) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short + " (needs Linux)", Args: cobra.ArbitraryArgs, DisableFlagParsing: true,
		RunE: func(c *cobra.Command, _ []string) error { return NeedsLinux(fmt.Sprintf("%q", c.CommandPath())) },
	}
}

// NeedsLinux returns the error for a command or a flag that other systems do not have.
func NeedsLinux(what string) error {
	return fmt.Errorf("%s needs Linux: on this system, pleiad is only the client of a server; run the command on a Linux machine", what)
}
