package vmcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func diskResize(s *kit.Session) *cobra.Command {
	var op types.DiskResizeOperation
	c := nouns.Disks.Action(s, "resize", "Enlarge a persistent disk", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		if op.CapacityGB == 0 {
			return nil, kit.Usagef("--capacityGB is required")
		}
		return d.Resize(ctx, id, op)
	})
	c.Example += " --capacityGB 50"
	c.Flags().IntVarP(&op.CapacityGB, "capacityGB", "c", 0, "new size in `GB`")
	return c
}

func diskSnapshot(s *kit.Session) *cobra.Command {
	c := diskCopy(s, "snapshot", "Take a snapshot of a persistent disk", &types.DiskCopySpec{Snapshot: true})
	c.Long = "Take a snapshot of a persistent disk. The snapshot is listed as a disk and uses quota like one.\nRestore it with \"pleiad disk clone\"."
	c.Example += " --name data-monday"
	return c
}

func diskClone(s *kit.Session) *cobra.Command {
	var spec types.DiskCopySpec
	c := diskCopy(s, "clone", "Create a disk from another disk or from a snapshot", &spec)
	c.Example += " --name data-test"
	c.Flags().IntVarP(&spec.CapacityGB, "capacityGB", "c", 0, "size in `GB` (default: that of the source)")
	return c
}

func diskCopy(s *kit.Session, name, short string, spec *types.DiskCopySpec) *cobra.Command {
	c := nouns.Disks.ObjectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		source, err := nouns.Disks.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Name of the " + name, Value: &spec.Name}); err != nil {
			return err
		}
		task, err := api.Disks.Copy(ctx, source.ID, *spec)
		if err != nil {
			return err
		}
		return nouns.Disks.Finish(ctx, s, task, spec.Name)
	})
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the "+name)
	return c
}

func diskAssign(s *kit.Session) *cobra.Command {
	var cluster string
	c := nouns.Disks.Action(s, "assign", "Assign a disk to a cluster as a volume", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		if cluster == "" {
			return nil, kit.Usagef("--cluster is required")
		}
		to, err := nouns.Clusters.Resolve(ctx, s, cluster)
		if err != nil {
			return nil, err
		}
		return d.Assign(ctx, id, to.ID)
	})
	c.Example += " --cluster demo"
	c.Flags().StringVar(&cluster, "cluster", "", "id or name of the `CLUSTER`")
	nouns.Clusters.CompleteFlag(s, c, "cluster")
	return c
}

func diskUnassign(s *kit.Session) *cobra.Command {
	c := nouns.Disks.Action(s, "unassign", "Take a disk from its cluster", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		return d.Assign(ctx, id, "")
	})
	c.Long = "Take a disk from its cluster, or end the protection of a disk that a cluster has left behind.\nAll contributors to the project can then attach and read it."
	return c
}
