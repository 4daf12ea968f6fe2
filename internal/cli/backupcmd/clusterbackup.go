package backupcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

func init() { kit.RegisterBelow("cluster", clusterBackupCommand) }

func clusterBackupCommand(s *kit.Session) *cobra.Command {
	c := nouns.ClusterBackups.Command(s,
		backupCreate(s), backupList(s), backupShow(s), backupTimes(s), backupRestore(s), backupDownload(s), backupSchedule(s),
		backupTest(s))
	c.Use = "backup"
	return c
}

func backupCreate(s *kit.Session) *cobra.Command {
	var spec types.ClusterBackupCreateSpec
	var noWait bool
	c := nouns.Clusters.ObjectCommand(s, "create", "Back up a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.Backups.Create(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		if noWait {
			return kit.LeaveRunning(s, task, "Backing up cluster "+found.Name)
		}
		return nouns.ClusterBackups.Finish(ctx, s, task, spec.Name)
	})
	c.Use, c.Example = "create CLUSTER", "  pleiad cluster backup create demo --name before-upgrade"
	c.Long = `Back up the data of a cluster. For a database, that is all its contents. For Kubernetes, it is
the objects and the contents of volumes. The backup stays until you delete it, even if you
delete the cluster.`
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the backup (default: the cluster's name and the time)")
	c.Flags().BoolVar(&spec.Incremental, "incremental", false, "save only the changes since the last full manual backup, if the type can")
	c.Flags().BoolVar(&spec.SkipVolumes, "skip-volumes", false, "leave out the contents of volumes")
	kit.ProtectionFlag(c.Flags(), &spec.DeletionProtection, "backup")
	kit.NoWaitFlag(c, &noWait)
	return c
}

func backupShow(s *kit.Session) *cobra.Command {
	return nouns.ClusterBackups.ObjectCommand(s, "show", "Show a cluster backup", func(ctx context.Context, api *client.Client, args []string) error {
		b, err := nouns.ClusterBackups.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := nouns.ClusterBackups.Print(ctx, s, *b); err != nil || s.Out.Format != kit.FormatTable {
			return err
		}

		data, err := api.DataBackups.Get(ctx, b.ID)
		if errors.Is(err, types.ErrorOf(types.CodeBackupNotFound)) || kit.IsOldServer(err) {
			return nil
		}
		if err != nil {
			return err
		}
		return printParts(s, data)
	})
}

func backupList(s *kit.Session) *cobra.Command {
	var deleted bool
	c := nouns.Clusters.ObjectCommand(s, "list", "List the backups of a project or a cluster", func(ctx context.Context, api *client.Client, args []string) (err error) {
		var found []types.ClusterBackup
		table := nouns.ClusterBackups
		if deleted {
			table.Columns, table.People.Columns = deletedColumns, nil
			table.Everywhere.Kind = "" // these columns have the project
			found, err = backupsOfDeleted(ctx, s, api)
		} else {
			found, err = nouns.ClusterBackups.ListAll(ctx, s)
		}
		if err != nil {
			return err
		}

		if len(args) > 0 { // the cluster may have been deleted, so do not look it up
			found = slices.DeleteFunc(found, func(b types.ClusterBackup) bool { return b.ClusterID != args[0] && b.ClusterName != args[0] })
		}
		return table.PrintAll(ctx, s, found)
	})
	c.Use, c.Args = "list [CLUSTER]", kit.Args(0, 1)
	c.Example = "  pleiad cluster backup list demo\n  pleiad cluster backup list --deleted"
	c.Flags().BoolVar(&deleted, "deleted", false, "list the backups of deleted clusters in all projects, also in deleted ones")
	s.Scope.AddEverywhereFlag(c)
	c.MarkFlagsMutuallyExclusive("deleted", "project")
	return c
}
