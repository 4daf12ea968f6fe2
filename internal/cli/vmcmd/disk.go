package vmcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
)

func init() { kit.Register(kit.ForTenants, diskCommand) }

func diskCommand(s *kit.Session) *cobra.Command {
	return nouns.Disks.Command(s,
		diskCreate(s), diskResize(s), diskSnapshot(s), diskClone(s), diskAssign(s), diskUnassign(s))
}

func diskCreate(s *kit.Session) *cobra.Command {
	var spec types.DiskCreateSpec
	var capacity, affinities, tags string
	c := &cobra.Command{
		Use: "create", Short: "Create a persistent disk", Args: kit.Args(0, 0),
		Long:    "Create a persistent disk. Attach it to a VM with \"pleiad vm attach-disk\". It outlives the VM.",
		Example: "  pleiad disk create --name data --flavor ssd --capacityGB 20",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			project, err := s.Scope.Project(ctx)
			if err != nil {
				return err
			}
			err = s.Prompt.Ask(
				kit.Question{Flag: "name", Prompt: "Disk name", Value: &spec.Name},
				kit.Question{Flag: "flavor", Prompt: "Disk flavor", Value: &spec.Flavor},
				kit.Question{Flag: "capacityGB", Prompt: "Disk capacity in GB", Value: &capacity})
			if err != nil {
				return err
			}
			gigabytes, err := input.Gigabytes(capacity)
			if err != nil {
				return kit.Usagef("--capacityGB: %w", err)
			}
			spec.Kind, spec.CapacityGB, spec.Tags = types.FlavorPersistentDisk, int(gigabytes), kit.SplitList(tags)
			if spec.Affinities, err = ParseLocalities("affinities", affinities); err != nil {
				return err
			}
			task, err := api.Disks.Create(ctx, project.ID, spec)
			if err != nil {
				return err
			}
			return nouns.Disks.Finish(ctx, s, task, spec.Name)
		}),
	}
	f := c.Flags()
	f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the disk")
	f.StringVarP(&spec.Flavor, "flavor", "f", "", "`FLAVOR` of the disk, of kind persistent-disk")
	f.StringVarP(&capacity, "capacityGB", "c", "", "size in `GB`")
	f.StringVarP(&affinities, "affinities", "a", "", "what the disk must be close to, as `KIND:ID` pairs, comma separated; KIND is vm, datastore, host or availabilityZone")
	f.StringVarP(&tags, "tags", "s", "", "`TAGS`, comma separated")
	kit.ProtectionFlag(f, &spec.DeletionProtection, "disk")
	s.Scope.AddFlags(c, kit.InProject)
	return c
}
