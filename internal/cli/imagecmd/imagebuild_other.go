//go:build !linux

package imagecmd

import (
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

func imageBuild(*kit.Session) *cobra.Command { return kit.LinuxOnly("build", "Build a node image") }

func nodeManifest(string, string) (archive.Manifest, error) {
	return archive.Manifest{}, kit.NeedsLinux("--cluster-type")
}
