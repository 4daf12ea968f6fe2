//go:build !linux

package kindcmd

import (
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
)

func kindTry(*kit.Session) *cobra.Command {
	return kit.LinuxOnly("try", "Build a kind and run it on real nodes")
}
