//go:build !linux

package main

import (
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

// commands returns the commands that do not talk to a server.
func commands() []*cobra.Command {
	return []*cobra.Command{
		kit.LinuxOnly("server", "Run a server"),
		kit.LinuxOnly("restore", "Restore a backup"),
		kit.LinuxOnly("store", "Manage a server's store without logging in"),
		kit.LinuxOnly("devbox", "Run a complete installation on this machine"),
	}
}
