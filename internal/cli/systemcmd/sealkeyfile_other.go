//go:build !linux

package systemcmd

import (
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

func sealKeyAdd(*kit.Session) *cobra.Command {
	return kit.LinuxOnly("add", "Add a key to a server's key file")
}

func sealKeyRetire(*kit.Session) *cobra.Command {
	return kit.LinuxOnly("retire", "Remove a key from a server's key file")
}
