package kindcmd

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/imagecmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/nodeimage"
)

func kindTry(s *kit.Session) *cobra.Command {
	var options nodeimage.Options
	var flags clustercmd.ClusterFlags
	t := &trial{Session: s}
	c := &cobra.Command{
		Use: "try DIRECTORY", Short: "Build a kind and run it on real nodes", Args: kit.Args(1, 1),
		Long: `Check a kind's folder, build and upload its image, and create a cluster from it. Run the
command again after each edit: it replaces the cluster and the image of the last try.
It asks before it deletes a cluster that may have data.

The build needs root. With sudo, the rest uses your own login, which must be an operator's.`,
		Example:           "  sudo pleiad kind try ./broker\n  sudo pleiad kind try ./broker --upgrade",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs),
		RunE: func(c *cobra.Command, args []string) error {
			k, err := checkKind(s, args[0], func(simulation.Stage) {}, renderedFiles{})
			if err != nil {
				return err
			}
			if options.Kind, err = filepath.Abs(args[0]); err != nil { // a bare word could name a kind that ships
				return err
			}
			image, size, err := buildTemporary(s, c, options)
			if err != nil {
				return err
			}
			defer func() { _ = image.Close() }()
			if _, err := s.BecomeCaller(); err != nil {
				return err
			}
			if err := t.describe(c, &flags, convert.To[types.ClusterKind](k.Describe())); err != nil {
				return err
			}
			return t.run(c.Context(), image, size)
		},
	}
	f := c.Flags()
	f.StringVarP(&t.spec.Name, "name", "n", "", "`NAME` of the cluster (default: try-TYPE)")
	f.BoolVar(&t.upgrade, "upgrade", false, "upgrade a cluster that has been ready, and keep its data")
	f.StringSliceVar(&flags.Shape.Roles, "role", nil, "number of nodes in a role as `NAME=COUNT`; may be repeated")
	f.StringArrayVar(&flags.Shape.Values, "set", nil, "setting as `NAME=VALUE`; may be repeated")
	f.StringVarP(&t.spec.VMFlavor, "vm-flavor", "v", "", "`FLAVOR` of all nodes")
	f.IntVar(&t.spec.DataDiskGB, "data-disk-size", 0, "size of the data disks in `GB` (default: that of the role)")
	f.StringVarP(&flags.Subnet, "subnet-id", "w", "", "`ID|NAME` of the nodes' subnet (default: the default subnet)")
	f.StringSliceVar(&options.Formats, "format", nil, "`FORMATS` that your hosts need: any of lxd, qcow2 and ova (default lxd)")
	flagvalue.Define(f, "format", "keyword lxd|qcow2|ova")
	f.StringArrayVar(&options.Sources, "source", nil, "`SOURCE` of the recipe, as for \"image build\" (repeatable)")
	f.StringArrayVar(&options.UpstreamMirrors, "upstream-mirror", nil, "`MIRROR` of Maven or conda, as for \"image build\" (repeatable)")
	f.StringVar(&options.Mirror, "mirror", "", "`URL` of a Debian mirror (default: the apt sources of this machine)")
	f.StringVar(&options.CacheDir, "cache-dir", "", "`DIRECTORY` for intermediate results")
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

// buildTemporary returns an open image that has no name any more, because only root could remove it.
func buildTemporary(s *kit.Session, c *cobra.Command, options nodeimage.Options) (*os.File, int64, error) {
	dir, err := os.MkdirTemp("/var/tmp", "pleiad-try-") // /tmp may be in memory
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	options.Output = filepath.Join(dir, "image.tar")
	result, err := imagecmd.BuildImage(s, c, options)
	if err != nil {
		return nil, 0, err
	}
	image, err := os.Open(result.Path)
	return image, result.Size, err
}
