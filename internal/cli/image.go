package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

var images = resource[types.Image, client.Images]{
	noun: "image", short: "Manage the images that VMs start from", example: "kubernetes-v1.37.1",
	client: func(c *client.Client) client.Images { return c.Images },
	ref:    func(i types.Image) ref { return ref{i.ID, i.Name} },
	columns: []column[types.Image]{
		{"ID", func(i types.Image) string { return i.ID }},
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Size(Byte)", func(i types.Image) string { return strconv.FormatInt(i.Size, 10) }},
		{"Replication_type", func(i types.Image) string { return i.ReplicationType }},
		{"ReplicationProgress", func(i types.Image) string { return i.ReplicationProgress }},
		{"SeedingProgress", func(i types.Image) string { return i.SeedingProgress }},
	},
	details: []column[types.Image]{
		{"ID", func(i types.Image) string { return i.ID }},
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Size(Byte)", func(i types.Image) string { return strconv.FormatInt(i.Size, 10) }},
		{"Replication_type", func(i types.Image) string { return i.ReplicationType }},
		{"ReplicationProgress", func(i types.Image) string { return i.ReplicationProgress }},
		{"SeedingProgress", func(i types.Image) string { return i.SeedingProgress }},
		{"SHA-256", func(i types.Image) string { return i.SHA256 }},
		{"Node image", func(i types.Image) string {
			if i.Node == nil {
				return ""
			}
			return fmt.Sprintf("%s %s, %s", i.Node.ClusterType, i.Node.Version, i.Node.Architecture)
		}},
		{"File on servers", func(i types.Image) string { return strings.Join(i.Replicas, " ") }},
		{"Failed copies", failedCopies},
		{"Conditions", func(i types.Image) string { return conditionsText(i.Conditions) }},
	},
	optional: []column[types.Image]{{"Outdated by", func(i types.Image) string { return newerText(i.NewerImage) }}},
	forPeople: []column[types.Image]{
		{"Format", func(i types.Image) string { return strings.Join(i.Formats, ", ") }},
	},
	people: imageListing,
	list:   all(client.Images.List),
	get:    client.Images.Get,
	remove: client.Images.Delete,
	tasks:  client.Images.Tasks,
}

// failedCopies says why hosts did not accept an image.
func failedCopies(i types.Image) string {
	var failures []string
	for _, id := range slices.Sorted(maps.Keys(i.Hosts)) {
		if err := i.Hosts[id].Error; err != nil {
			failures = append(failures, fmt.Sprintf("host %s: %s", id, err.Message))
		}
	}
	return strings.Join(failures, "; ")
}

func init() { register(forOperators, imageCommand) }

func imageCommand(s *session) *cobra.Command {
	return images.command(s, imageCreate(s), imageBuild(s), imageRollOut(s), imageSBOM(s), iamCommand(s, images))
}

func imageCreate(s *session) *cobra.Command {
	var name, replication, scope string
	var from imageSource
	c := &cobra.Command{
		Use: "create [FILE]", Short: "Upload an image, or register a vSphere template", Args: args(0, 1),
		Long: `Upload an image, or register a template that vCenter already has.

FILE is an archive from "pleiad image build", an LXD image, a qcow2 or raw disk, an OVA or a
stream-optimized VMDK. It may be compressed with gzip, xz, zstd or bzip2.

To use your own disk, OVA or template for cluster nodes, install the package from
"pleiad image build --format deb" in it, and give its type and version here.`,
		Example: `  pleiad image create kubernetes-v1.37.1.tar --name kubernetes-v1.37.1 --image-replication EAGER
  pleiad image create --template /DC/vm/golden --cluster-type kubernetes --version v1.37.1`,
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			if !strings.EqualFold(scope, "infrastructure") {
				return usagef("--scope must be infrastructure: all projects share uploaded images")
			}
			if len(args) == 1 {
				from.file = args[0]
			}
			if err := from.validate(); err != nil {
				return err
			}
			err := s.prompt.ask(
				question{flag: "name", prompt: "Image name", value: &name, fallback: nameAfter(cmp.Or(from.file, from.template))},
				question{flag: "image-replication", prompt: "Image replication type (EAGER or ON_DEMAND)", value: &replication, fallback: "EAGER"})
			if err != nil {
				return err
			}
			task, err := from.upload(ctx, s, func(body io.Reader) (*types.Task, error) {
				return api.Images.Create(ctx, name, replication, body)
			})
			if err != nil {
				return err
			}
			if err := images.finish(ctx, s, task, name); err != nil {
				return err
			}
			s.sayIfDefault(ctx, api, task.Entity.ID)
			return nil
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the image (default: name of the file or template)")
	addReplicationFlag(c, &replication)
	c.Flags().StringVar(&from.template, "template", "", "name or inventory `PATH` of a vCenter template, instead of a file")
	c.Flags().StringVar(&from.clusterType, "cluster-type", "", "`TYPE` of cluster whose package your own image has, or the folder of that kind")
	c.Flags().StringVar(&from.version, "version", "", "`VERSION` of that package")
	c.Flags().StringVarP(&scope, "scope", "s", "infrastructure", "`SCOPE` of the image, as in Photon")
	must(c.Flags().MarkHidden("scope"))
	refuse(c, "All projects share uploaded images", "project/p")
	return c
}

// sayIfDefault tells a person that new clusters use an image. If they do not, the upload's task has a warning.
func (s *session) sayIfDefault(ctx context.Context, api *client.Client, imageID string) {
	deployment, err := theDeployment(ctx, api)
	if err != nil {
		s.log.logger().Warn("cannot read the images of new clusters", "error", err)
		return
	}
	for _, c := range deployment.ClusterConfigurations {
		if c.ImageID == imageID {
			s.out.say("New %s clusters use this image.", c.Type)
		}
	}
}

// nameAfter returns the default name of an image or a disc.
func nameAfter(path string) string { return imagefile.NameOf(filepath.Base(path)) }

// addReplicationFlag adds the flag that says when hosts get an image.
func addReplicationFlag(c *cobra.Command, replication *string) {
	c.Flags().StringVarP(replication, "image-replication", "i", "", "when hosts get a copy: `EAGER` (all hosts at once) or ON_DEMAND (default EAGER)")
	must(c.RegisterFlagCompletionFunc("image-replication", cobra.FixedCompletions([]string{"EAGER", "ON_DEMAND"}, cobra.ShellCompDirectiveNoFileComp)))
}

// upload streams a file to the server and shows the progress.
func (s *session) upload(path string, send func(io.Reader) (*types.Task, error)) (*types.Task, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	m, done := s.progress.newMeter(f, "Uploading "+filepath.Base(path), info.Size())
	defer done()
	return send(m)
}
