package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

func diskResize(s *session) *cobra.Command {
	var op types.DiskResizeOperation
	c := disks.action(s, "resize", "Enlarge a persistent disk", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		if op.CapacityGB == 0 {
			return nil, usagef("--capacityGB is required")
		}
		return d.Resize(ctx, id, op)
	})
	c.Example += " --capacityGB 50"
	c.Flags().IntVarP(&op.CapacityGB, "capacityGB", "c", 0, "new size in `GB`")
	return c
}

func diskSnapshot(s *session) *cobra.Command {
	c := diskCopy(s, "snapshot", "Take a snapshot of a persistent disk", &types.DiskCopySpec{Snapshot: true})
	c.Long = "Take a snapshot of a persistent disk. The snapshot is listed as a disk and uses quota like one.\nRestore it with \"pleiad disk clone\"."
	c.Example += " --name data-monday"
	return c
}

func diskClone(s *session) *cobra.Command {
	var spec types.DiskCopySpec
	c := diskCopy(s, "clone", "Create a disk from another disk or from a snapshot", &spec)
	c.Example += " --name data-test"
	c.Flags().IntVarP(&spec.CapacityGB, "capacityGB", "c", 0, "size in `GB` (default: that of the source)")
	return c
}

func diskCopy(s *session, name, short string, spec *types.DiskCopySpec) *cobra.Command {
	c := disks.objectCommand(s, name, short, func(ctx context.Context, api *client.Client, args []string) error {
		source, err := disks.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.ask(question{flag: "name", prompt: "Name of the " + name, value: &spec.Name}); err != nil {
			return err
		}
		task, err := api.Disks.Copy(ctx, source.ID, *spec)
		if err != nil {
			return err
		}
		return disks.finish(ctx, s, task, spec.Name)
	})
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the "+name)
	return c
}

func diskAssign(s *session) *cobra.Command {
	var cluster string
	c := disks.action(s, "assign", "Assign a disk to a cluster as a volume", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		if cluster == "" {
			return nil, usagef("--cluster is required")
		}
		to, err := clusters.resolve(ctx, s, cluster)
		if err != nil {
			return nil, err
		}
		return d.Assign(ctx, id, to.ID)
	})
	c.Example += " --cluster demo"
	c.Flags().StringVar(&cluster, "cluster", "", "id or name of the `CLUSTER`")
	clusters.completeFlag(s, c, "cluster")
	return c
}

func diskUnassign(s *session) *cobra.Command {
	c := disks.action(s, "unassign", "Take a disk from its cluster", func(d client.Disks, ctx context.Context, id string) (*types.Task, error) {
		return d.Assign(ctx, id, "")
	})
	c.Long = "Take a disk from its cluster, or end the protection of a disk that a cluster has left behind.\nAll contributors to the project can then attach and read it."
	return c
}

func protectionText(d types.Disk) string {
	switch {
	case !d.Protected:
		return ""
	case len(d.FormerOwners) == 0:
		return "for owners of the project"
	}
	return "for owners of the project, and " + strings.Join(d.FormerOwners, ", ")
}

func setAsideText(d types.Disk) string {
	if d.SetAsideUntil == 0 {
		return ""
	}
	return timeText(d.SetAsideUntil)
}

func ownerText(d types.Disk) string { return cmp.Or(d.ClusterName, d.ClusterID) }

func released(d types.Disk) bool { return d.Claim != "" && d.ClusterID == "" }

func claimText(d types.Disk) string {
	if released(d) {
		return d.Claim + " (released)"
	}
	return d.Claim
}

func sourceText(d types.Disk) string {
	switch {
	case d.SourceID == "":
		return ""
	case d.Snapshot:
		return "snapshot of " + d.SourceID
	}
	return "clone of " + d.SourceID
}

func clusterDelete(s *session) *cobra.Command {
	var keep bool
	var options types.ClusterDeleteOptions
	asking := clusters
	asking.remove = func(k client.Clusters, ctx context.Context, id string) (*types.Task, error) {
		return k.DeleteWith(ctx, id, options)
	}
	asking.askMore = func(ctx context.Context, id string) (err error) {
		if !keep && !options.Volumes {
			options.Volumes, err = askAboutVolumes(ctx, s, id)
		}
		return err
	}
	asking.loss = func() string {
		if options.Volumes {
			return "with its volumes and data disks"
		}
		return ""
	}
	c := asking.deleteCommand(s)
	c.Long = `Delete a cluster, after a last backup if its type has backups. If it has volumes, the command asks
whether to delete them too. In a script and with --yes, it keeps them unless you pass --delete-volumes.`
	c.Flags().BoolVar(&options.SkipLastBackup, "skip-last-backup", false, "do not back up the cluster first")
	c.Flags().BoolVar(&keep, "keep-volumes", false, "keep the cluster's volumes as disks of the project")
	c.Flags().BoolVar(&options.Volumes, "delete-volumes", false, "delete the cluster's volumes and their snapshots")
	c.MarkFlagsMutuallyExclusive("keep-volumes", "delete-volumes")
	return c
}

// askAboutVolumes reports whether the user wants to delete a cluster's volumes. It does not read
// from a pipe, because "yes | pleiad cluster delete" must not destroy data.
func askAboutVolumes(ctx context.Context, s *session, clusterID string) (bool, error) {
	volumes, err := describeVolumes(ctx, s, clusterID)
	if volumes == "" {
		return false, err
	}
	if s.prompt.assumeYes || !s.prompt.attended() {
		s.out.say("The project keeps %s; see \"pleiad disk list\".", volumes)
		return false, nil
	}
	ask := "Also delete " + volumes + " [y/n]? "
	return s.prompt.yesNo(ask, ask)
}

// describeVolumes returns "" if the cluster has no volumes.
func describeVolumes(ctx context.Context, s *session, clusterID string) (string, error) {
	api, err := s.conn.api()
	if err != nil {
		return "", err
	}
	cl, err := api.Clusters.Get(ctx, clusterID)
	if err != nil {
		return "", err
	}
	all, err := api.Disks.List(ctx, cl.ProjectID)
	if errors.Is(err, types.ErrorOf(types.CodeAccessForbidden)) { // the user has a role only on the cluster
		return "any volumes of the cluster", nil
	}
	count, size := 0, 0
	for _, d := range all {
		if d.ClusterID == clusterID {
			count, size = count+1, size+d.CapacityGB
		}
	}
	if count == 0 {
		return "", err
	}
	return fmt.Sprintf("the cluster's %s (%d GB)", model.Count(count, "volume"), size), nil
}
