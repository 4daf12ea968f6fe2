package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

var backupColumns = []column[types.ClusterBackup]{
	{"ID", func(b types.ClusterBackup) string { return b.ID }},
	{"Name", func(b types.ClusterBackup) string { return b.Name }},
	{"Cluster", func(b types.ClusterBackup) string { return b.ClusterName }},
	{"State", func(b types.ClusterBackup) string { return string(b.State) }},
	{"Created", func(b types.ClusterBackup) string { return timeText(b.CreatedTime) }},
	{"Size", func(b types.ClusterBackup) string { return bytesText(b.Size) }},
	{"Scheduled", func(b types.ClusterBackup) string { return strconv.FormatBool(b.Scheduled) }},
}

var clusterBackups = resource[types.ClusterBackup, client.Backups]{
	noun: "cluster backup", short: "Back up and restore clusters", example: "before-upgrade", scope: inProject,
	loss:    func() string { return "for good" },
	client:  func(c *client.Client) client.Backups { return c.Backups },
	ref:     func(b types.ClusterBackup) ref { return ref{b.ID, b.Name} },
	columns: backupColumns,
	details: slices.Concat(backupColumns, []column[types.ClusterBackup]{
		{"Cluster ID", func(b types.ClusterBackup) string { return b.ClusterID }},
		{"Version", func(b types.ClusterBackup) string { return b.Version }},
		{"Pools", func(b types.ClusterBackup) string {
			return joined(b.Pools, ", ", func(p types.Pool) string { return fmt.Sprintf("%s (%d)", p.Name, p.Count) })
		}},
		{"Stored on", func(b types.ClusterBackup) string {
			if b.BucketID != "" {
				return "S3-compatible storage"
			}
			return model.Count(len(b.Replicas), "server")
		}},
	}),
	optional: []column[types.ClusterBackup]{
		{"Increment of", func(b types.ClusterBackup) string { return b.BaseID }},
		{"Deletion protection", func(v types.ClusterBackup) string { return onText(v.DeletionProtection) }},
	},
	forPeople:  append([]column[types.ClusterBackup]{{"Expires", expiryText}}, originalColumns...),
	people:     backupListing,
	everywhere: everywhere[types.ClusterBackup]{kindBackup, func(v types.ClusterBackup) string { return v.ProjectID }},
	list:       client.Backups.List,
	get:        client.Backups.Get,
	remove:     client.Backups.Delete,
	protect:    client.Backups.Protect,
}

func clusterBackupCommand(s *session) *cobra.Command {
	c := clusterBackups.command(s,
		backupCreate(s), backupList(s), backupShow(s), backupTimes(s), backupRestore(s), backupDownload(s), backupSchedule(s),
		backupTest(s))
	c.Use = "backup"
	return c
}

func backupCreate(s *session) *cobra.Command {
	var spec types.ClusterBackupCreateSpec
	var noWait bool
	c := clusters.objectCommand(s, "create", "Back up a cluster", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		task, err := api.Backups.Create(ctx, found.ID, spec)
		if err != nil {
			return err
		}
		if noWait {
			return leaveRunning(s, task, "Backing up cluster "+found.Name)
		}
		return clusterBackups.finish(ctx, s, task, spec.Name)
	})
	c.Use, c.Example = "create CLUSTER", "  pleiad cluster backup create demo --name before-upgrade"
	c.Long = `Back up the data of a cluster. For a database, that is all its contents. For Kubernetes, it is
the objects and the contents of volumes. The backup stays until you delete it, even if you
delete the cluster.`
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the backup (default: the cluster's name and the time)")
	c.Flags().BoolVar(&spec.Incremental, "incremental", false, "save only the changes since the last full manual backup, if the type can")
	c.Flags().BoolVar(&spec.SkipVolumes, "skip-volumes", false, "leave out the contents of volumes")
	protectionFlag(c.Flags(), &spec.DeletionProtection, "backup")
	noWaitFlag(c, &noWait)
	return c
}

func backupShow(s *session) *cobra.Command {
	return clusterBackups.objectCommand(s, "show", "Show a cluster backup", func(ctx context.Context, api *client.Client, args []string) error {
		b, err := clusterBackups.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := clusterBackups.print(ctx, s, *b); err != nil || s.out.format != formatTable {
			return err
		}

		data, err := api.DataBackups.Get(ctx, b.ID)
		if errors.Is(err, types.ErrorOf(types.CodeBackupNotFound)) || isOldServer(err) {
			return nil
		}
		if err != nil {
			return err
		}
		return printParts(s, data)
	})
}

func backupList(s *session) *cobra.Command {
	var deleted bool
	c := clusters.objectCommand(s, "list", "List the backups of a project or a cluster", func(ctx context.Context, api *client.Client, args []string) (err error) {
		var found []types.ClusterBackup
		table := clusterBackups
		if deleted {
			table.columns, table.people.columns = deletedColumns, nil
			table.everywhere.kind = "" // these columns have the project
			found, err = backupsOfDeleted(ctx, s, api)
		} else {
			found, err = clusterBackups.listAll(ctx, s)
		}
		if err != nil {
			return err
		}

		if len(args) > 0 { // the cluster may have been deleted, so do not look it up
			found = slices.DeleteFunc(found, func(b types.ClusterBackup) bool { return b.ClusterID != args[0] && b.ClusterName != args[0] })
		}
		return table.printAll(ctx, s, found)
	})
	c.Use, c.Args = "list [CLUSTER]", args(0, 1)
	c.Example = "  pleiad cluster backup list demo\n  pleiad cluster backup list --deleted"
	c.Flags().BoolVar(&deleted, "deleted", false, "list the backups of deleted clusters in all projects, also in deleted ones")
	s.scope.addEverywhereFlag(c)
	c.MarkFlagsMutuallyExclusive("deleted", "project")
	return c
}
