package imagecmd

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/tenantcmd"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

func init() { kit.Register(kit.ForOperators, imageCommand) }

func imageCommand(s *kit.Session) *cobra.Command {
	return nouns.Images.Command(s, imageCreate(s), imageBuild(s), imageSBOM(s), tenantcmd.IAMCommand(s, nouns.Images))
}

func imageCreate(s *kit.Session) *cobra.Command {
	var name, replication, scope string
	var from imageSource
	c := &cobra.Command{
		Use: "create [FILE]", Short: "Upload an image, or register a vSphere template", Args: kit.Args(0, 1),
		Long: `Upload an image, or register a template that vCenter already has.

FILE is an archive from "pleiad image build", an LXD image, a qcow2 or raw disk, an OVA or a
stream-optimized VMDK. It may be compressed with gzip, xz, zstd or bzip2.

To use your own disk, OVA or template for cluster nodes, install the package from
"pleiad image build --format deb" in it, and give its type and version here.`,
		Example: `  pleiad image create kubernetes-v1.37.1.tar --name kubernetes-v1.37.1 --image-replication EAGER
  pleiad image create --template /DC/vm/golden --cluster-type kubernetes --version v1.37.1`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if !strings.EqualFold(scope, "infrastructure") {
				return kit.Usagef("--scope must be infrastructure: all projects share uploaded images")
			}
			if len(args) == 1 {
				from.file = args[0]
			}
			if err := from.validate(); err != nil {
				return err
			}
			err := s.Prompt.Ask(
				kit.Question{Flag: "name", Prompt: "Image name", Value: &name, Fallback: NameAfter(cmp.Or(from.file, from.template))},
				kit.Question{Flag: "image-replication", Prompt: "Image replication type (EAGER or ON_DEMAND)", Value: &replication, Fallback: "EAGER"})
			if err != nil {
				return err
			}
			task, err := from.upload(ctx, s, func(body io.Reader) (*types.Task, error) {
				return api.Images.Create(ctx, name, replication, body)
			})
			if err != nil {
				return err
			}
			if err := nouns.Images.Finish(ctx, s, task, name); err != nil {
				return err
			}
			sayIfDefault(ctx, s, api, task.Entity.ID)
			return nil
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the image (default: name of the file or template)")
	AddReplicationFlag(c, &replication)
	c.Flags().StringVar(&from.template, "template", "", "name or inventory `PATH` of a vCenter template, instead of a file")
	c.Flags().StringVar(&from.clusterType, "cluster-type", "", "`TYPE` of cluster whose package your own image has, or the folder of that kind")
	c.Flags().StringVar(&from.version, "version", "", "`VERSION` of that package")
	c.Flags().StringVarP(&scope, "scope", "s", "infrastructure", "`SCOPE` of the image, as in Photon")
	kit.Must(c.Flags().MarkHidden("scope"))
	kit.Refuse(c, "All projects share uploaded images", "project/p")
	return c
}

// sayIfDefault tells a person that new clusters use an image. If they do not, the upload's task has a warning.
func sayIfDefault(ctx context.Context, s *kit.Session, api *client.Client, imageID string) {
	deployment, err := nouns.TheDeployment(ctx, api)
	if err != nil {
		s.Log.Logger().Warn("cannot read the images of new clusters", "error", err)
		return
	}
	for _, c := range deployment.ClusterConfigurations {
		if c.ImageID == imageID {
			s.Out.Say("New %s clusters use this image.", c.Type)
		}
	}
}

// NameAfter returns the default name of an image or a disc.
func NameAfter(path string) string { return imagefile.NameOf(filepath.Base(path)) }

// AddReplicationFlag adds the flag that says when hosts get an image.
func AddReplicationFlag(c *cobra.Command, replication *string) {
	c.Flags().StringVarP(replication, "image-replication", "i", "", "when hosts get a copy: `EAGER` (all hosts at once) or ON_DEMAND (default EAGER)")
	kit.Must(c.RegisterFlagCompletionFunc("image-replication", cobra.FixedCompletions([]string{"EAGER", "ON_DEMAND"}, cobra.ShellCompDirectiveNoFileComp)))
}

func imageSBOM(s *kit.Session) *cobra.Command {
	c := nouns.Images.ObjectCommand(s, "sbom", "Print the list of an image's software as CycloneDX", func(ctx context.Context, api *client.Client, args []string) error {
		img, err := nouns.Images.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		sbom, err := api.Images.SBOM(ctx, img.ID)
		if err != nil {
			return err
		}
		defer func() { _ = sbom.Close() }()
		_, err = io.Copy(s.Out.W, sbom)
		return err
	})
	c.Example += " > kubernetes.cdx.json"
	return c
}
