package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

func backupRestore(s *kit.Session) *cobra.Command {
	var op types.ClusterRestoreOperation
	var flags restoreFlags
	var namespace string
	c := nouns.ClusterBackups.ObjectCommand(s, "restore", "Restore a cluster from a backup, or to a point in time", nil)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		isPartial := c.Flags().Changed("namespace") || c.Flags().Changed("volume")
		if isPartial && namespace+flags.spec.Part == "" {
			return kit.Usagef("--namespace and --volume need a name")
		}
		if !isPartial && (c.Flags().Changed("name") || c.Flags().Changed("cluster")) {
			return kit.Usagef("--name and --cluster need --namespace or --volume; for a copy of the whole cluster, use \"pleiad cluster create --from-backup\"")
		}

		b, target, err := clustercmd.FindRestorePoint(ctx, s, c, args[0], nil)
		if err != nil {
			return err
		}
		if isPartial {
			return flags.restorePart(ctx, s, api, b, namespace)
		}

		op.BackupID, op.Time, op.SkipLastBackup = b.ID, target.String(), flags.spec.SkipLastBackup
		task, err := kit.Destructive{Action: restoreEffect(b, target), Send: func(api *client.Client) (*types.Task, error) {
			return api.Backups.RestoreWith(ctx, b.ClusterID, op)
		}}.After(ctx, s, api, s.Prompt.ConfirmDataLoss)
		if errors.Is(err, types.ErrorOf(types.CodeClusterNotFound)) {
			source := strings.TrimSuffix(args[0]+" --time "+target.String(), " --time ")
			return fmt.Errorf("cluster %s was deleted; create a new one with \"pleiad cluster create --from-backup %s\"", b.ClusterName, source)
		} else if err != nil {
			return err
		}

		if err := clustercmd.ClusterTask(ctx, s, task, "Restoring", b.ClusterName, flags.noWait); err != nil || flags.noWait {
			return err
		}
		return clustercmd.AwaitVolumes(ctx, s, b.ClusterID, op.ReplaceVolumes)
	})
	c.Long = `Return a cluster to the state in one of its backups. A cluster that works is backed up first, so that
you can undo this. It keeps its address and its credentials. With --time, name the cluster, and the
server chooses the backup.

In Kubernetes, new nodes replace the control plane and the workers that joined or received a
volume after the backup. Other types, such as databases, load the backup into their running nodes.

Volumes that are gone come back, and the others keep their contents unless you pass --replace-volumes.
--namespace and --volume restore only that, and leave the nodes alone.

To restore into a new cluster, use "pleiad cluster create --from-backup".`
	c.Example = `  pleiad cluster backup restore before-upgrade
  pleiad cluster backup restore before-upgrade --namespace shop --name shop-copy
  pleiad cluster backup restore db --time 2027-01-31T08:00:00Z`
	c.Flags().String("time", "", clustercmd.RestoreTimeHelp)
	c.Flags().BoolVar(&flags.spec.SkipLastBackup, "skip-last-backup", false, "do not back up the cluster's present state first")
	c.Flags().BoolVar(&op.ReplaceVolumes, "replace-volumes", false, "also replace the contents of the volumes that still exist")
	c.Flags().StringVar(&namespace, "namespace", "", "restore only the namespace with this `NAME`, with its volumes")
	c.Flags().StringVarP(&flags.spec.Name, "name", "n", "", "restore the namespace or the volume as a copy with this `NAME`")
	flags.addVolumeFlags(s, c)
	c.MarkFlagsMutuallyExclusive("namespace", "volume", "replace-volumes", "time")
	kit.NoWaitFlag(c, &flags.noWait)
	return c
}

func restoreEffect(b *types.ClusterBackup, target model.RestoreTarget) string {
	if target.Latest {
		return fmt.Sprintf("replace the data of cluster %s with its last saved state", b.ClusterName)
	}
	effect := fmt.Sprintf("discard all changes to cluster %s since %s", b.ClusterName, kit.TimeText(cmp.Or(target.Time, b.CreatedTime)))
	if b.Type == types.Kubernetes {
		effect += ", and replace its control plane nodes and the workers that have joined or received a volume since"
	}
	return effect
}

func backupTimes(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "times", "List the times to which a cluster can be restored", func(ctx context.Context, _ *client.Client, args []string) error {
		backups, err := clustercmd.BackupsOf(ctx, s, args[0])
		if err == nil && len(backups) == 0 {
			backups, err = clustercmd.LeftByDeletedProject(ctx, s, args[0])
		}
		if err == nil && len(backups) == 0 {
			_, err = nouns.Clusters.Find(ctx, s, args[0])
		}
		if err != nil {
			return err
		}
		periods := clustercmd.PeriodsOf(backups)
		if len(periods) == 0 && s.Out.Format == kit.FormatTable {
			_, _ = fmt.Fprintln(s.Env.Stderr, "No changes are saved. That needs a type such as POSTGRESQL, the schedule, and a first backup.")
		}
		return kit.PrintList(s.Out, []kit.Column[clustercmd.Period]{
			{"From", clustercmd.Period.FromText},
			{"Until", clustercmd.Period.UntilText},
			{"Cluster ID", func(p clustercmd.Period) string { return p.ClusterID }},
		}, periods, nil)
	})
	c.Use, c.Example = "times CLUSTER", "  pleiad cluster backup times db"
	return c
}
