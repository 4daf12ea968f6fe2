package clustercmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

func clusterDelete(s *kit.Session) *cobra.Command {
	var keep bool
	var options types.ClusterDeleteOptions
	asking := nouns.Clusters
	asking.Remove = func(k client.Clusters, ctx context.Context, id string) (*types.Task, error) {
		return k.DeleteWith(ctx, id, options)
	}
	asking.AskMore = func(ctx context.Context, id string) (err error) {
		if !keep && !options.Volumes {
			options.Volumes, err = askAboutVolumes(ctx, s, id)
		}
		return err
	}
	asking.Loss = func() string {
		if options.Volumes {
			return "with its volumes and data disks"
		}
		return ""
	}
	c := asking.DeleteCommand(s)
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
func askAboutVolumes(ctx context.Context, s *kit.Session, clusterID string) (bool, error) {
	volumes, err := describeVolumes(ctx, s, clusterID)
	if volumes == "" {
		return false, err
	}
	if s.Prompt.AssumeYes || !s.Prompt.Attended() {
		s.Out.Say("The project keeps %s; see \"pleiad disk list\".", volumes)
		return false, nil
	}
	ask := "Also delete " + volumes + " [y/n]? "
	return s.Prompt.YesNo(ask, ask)
}

// describeVolumes returns "" if the cluster has no volumes.
func describeVolumes(ctx context.Context, s *kit.Session, clusterID string) (string, error) {
	api, err := s.Conn.API()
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
