package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

const restoreTimeHelp = "`TIME` to restore to, such as '2027-01-31 08:00:00+01', '10m ago' or latest"

func backupRestore(s *session) *cobra.Command {
	var op types.ClusterRestoreOperation
	var flags restoreFlags
	var namespace string
	c := clusterBackups.objectCommand(s, "restore", "Restore a cluster from a backup, or to a point in time", nil)
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		isPartial := c.Flags().Changed("namespace") || c.Flags().Changed("volume")
		if isPartial && namespace+flags.spec.Part == "" {
			return usagef("--namespace and --volume need a name")
		}
		if !isPartial && (c.Flags().Changed("name") || c.Flags().Changed("cluster")) {
			return usagef("--name and --cluster need --namespace or --volume; for a copy of the whole cluster, use \"pleiad cluster create --from-backup\"")
		}

		b, target, err := findRestorePoint(ctx, s, c, args[0], nil)
		if err != nil {
			return err
		}
		if isPartial {
			return flags.restorePart(ctx, s, api, b, namespace)
		}

		op.BackupID, op.Time, op.SkipLastBackup = b.ID, target.String(), flags.spec.SkipLastBackup
		task, err := destructive{restoreEffect(b, target), func(api *client.Client) (*types.Task, error) {
			return api.Backups.RestoreWith(ctx, b.ClusterID, op)
		}}.after(ctx, s, api, s.prompt.confirmDataLoss)
		if errors.Is(err, types.ErrorOf(types.CodeClusterNotFound)) {
			source := strings.TrimSuffix(args[0]+" --time "+target.String(), " --time ")
			return fmt.Errorf("cluster %s was deleted; create a new one with \"pleiad cluster create --from-backup %s\"", b.ClusterName, source)
		} else if err != nil {
			return err
		}

		if err := s.clusterTask(ctx, task, "Restoring", b.ClusterName, flags.noWait); err != nil || flags.noWait {
			return err
		}
		return awaitVolumes(ctx, s, b.ClusterID, op.ReplaceVolumes)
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
	c.Flags().String("time", "", restoreTimeHelp)
	c.Flags().BoolVar(&flags.spec.SkipLastBackup, "skip-last-backup", false, "do not back up the cluster's present state first")
	c.Flags().BoolVar(&op.ReplaceVolumes, "replace-volumes", false, "also replace the contents of the volumes that still exist")
	c.Flags().StringVar(&namespace, "namespace", "", "restore only the namespace with this `NAME`, with its volumes")
	c.Flags().StringVarP(&flags.spec.Name, "name", "n", "", "restore the namespace or the volume as a copy with this `NAME`")
	flags.addVolumeFlags(s, c)
	c.MarkFlagsMutuallyExclusive("namespace", "volume", "replace-volumes", "time")
	noWaitFlag(c, &flags.noWait)
	return c
}

func restoreEffect(b *types.ClusterBackup, target model.RestoreTarget) string {
	if target.Latest {
		return fmt.Sprintf("replace the data of cluster %s with its last saved state", b.ClusterName)
	}
	effect := fmt.Sprintf("discard all changes to cluster %s since %s", b.ClusterName, timeText(cmp.Or(target.Time, b.CreatedTime)))
	if b.Type == types.Kubernetes {
		effect += ", and replace its control plane nodes and the workers that have joined or received a volume since"
	}
	return effect
}

// fillBackup lets a new cluster start from what --from-backup names. The backup has the default of the type.
func fillBackup(ctx context.Context, s *session, c *cobra.Command, name string, spec *types.ClusterCreateSpec) error {
	timed := c.Flags().Changed("time")
	switch {
	case name == "" && timed:
		return usagef("--time needs --from-backup, with a backup or its cluster")
	case name == "":
		return nil
	}

	left, err := leftByDeletedProject(ctx, s, name)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(left, func(b types.ClusterBackup) bool { return strings.EqualFold(b.Name, name) }); i >= 0 {
		name, left = left[i].ID, nil
	}
	if len(left) > 0 && !timed {
		return fmt.Errorf("%s is a cluster of the deleted project %s; pass the id of a backup from \"pleiad cluster backup list --deleted\", or --time if the cluster saved its changes",
			name, left[0].ProjectName)
	}
	if spec.Type != "" && !timed {
		spec.BackupID, err = clusterBackups.optionalID(ctx, s, name)
		return err
	}

	b, target, err := findRestorePoint(ctx, s, c, name, left)
	if err != nil {
		return err
	}
	spec.BackupID, spec.RestoreTime, spec.Type = b.ID, target.String(), cmp.Or(spec.Type, string(b.Type))
	return nil
}

// restoreTarget reads the command's --time.
func restoreTarget(c *cobra.Command) (model.RestoreTarget, error) {
	target, err := model.ParseRestoreTarget(c.Flag("time").Value.String(), time.Now())
	if err != nil {
		cause := model.AsError(err)
		return target, withAction(usagef("--%s", cause.Message), cause.Action)
	}
	return target, nil
}

// findRestorePoint returns the backup that a user names, and the command's --time. With a time, the
// user can name a cluster instead. own are its backups if its project is deleted.
func findRestorePoint(
	ctx context.Context, s *session, c *cobra.Command, name string, own []types.ClusterBackup,
) (b *types.ClusterBackup, target model.RestoreTarget, err error) {
	if c.Flags().Changed("time") {
		if target, err = restoreTarget(c); err != nil {
			return nil, target, err
		}
		if len(own) == 0 {
			own, _ = backupsOf(ctx, s, name) // the id of a backup needs no project
		}
		if len(own) > 0 {
			return chooseBackup(ctx, s, own, target)
		}
	}
	if b, err = clusterBackups.find(ctx, s, name); err != nil {
		return nil, target, cmp.Or(clusterInPlaceOfBackup(ctx, s, name), err)
	}
	return b, target, nil
}

// clusterInPlaceOfBackup explains why a cluster's name does not select a backup. It returns nil for other names.
func clusterInPlaceOfBackup(ctx context.Context, s *session, name string) error {
	own, listErr := backupsOf(ctx, s, name)
	if len(own) > 0 {
		return fmt.Errorf("%s is a cluster; pass the id of a backup from \"pleiad cluster backup list\", or --time if the cluster saves its changes", name)
	}
	if _, err := clusters.resolve(ctx, s, name); err == nil && listErr == nil {
		return fmt.Errorf("cluster %s has no backup; take one with \"pleiad cluster backup create %[1]s\"", name)
	}
	return nil
}

// backupsOf returns the backups of a cluster, oldest first. The cluster may have been deleted, so it is not looked up.
func backupsOf(ctx context.Context, s *session, cluster string) ([]types.ClusterBackup, error) {
	all, err := clusterBackups.listAll(ctx, s)
	slices.SortFunc(all, func(a, b types.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	return slices.DeleteFunc(all, func(b types.ClusterBackup) bool { return b.ClusterID != cluster && b.ClusterName != cluster }), err
}

// chooseBackup asks the server how to reach a target. Clusters that were deleted can have had the same name, so it
// asks about the one that had a backup last before then.
func chooseBackup(
	ctx context.Context, s *session, all []types.ClusterBackup, target model.RestoreTarget,
) (*types.ClusterBackup, model.RestoreTarget, error) {
	named := all[0]
	for _, b := range all {
		if b.State == types.StateReady && (target.Latest || b.ReceivedTime <= target.Time) {
			named = b
		}
	}

	api, err := s.conn.api()
	if err != nil {
		return nil, target, err
	}
	point, err := api.Backups.RestorePoint(ctx, named.ID, target.String())
	if err != nil {
		return nil, target, err
	}

	for _, w := range point.Warnings {
		_, _ = fmt.Fprintln(s.env.Stderr, "Warning:", oneLine(w.Error()))
	}
	switch point.Time {
	case target.String():
	case "":
		target = model.RestoreTarget{}
	default:
		target, err = model.ParseRestoreTarget(point.Time, time.Now())
	}
	return &point.Backup, target, err
}

// period is a span of time to which a cluster can be restored.
type period struct {
	ClusterID string `json:"clusterId"`
	From      int64  `json:"from"`
	Until     int64  `json:"until"`
}

// fromText returns the first whole second.
func (p period) fromText() string { return timeText(p.From + 999) }

func (p period) untilText() string { return timeText(max(p.Until, p.From+999)) }

func periodsOf(backups []types.ClusterBackup) (all []period) {
	last := ""
	for _, b := range backups {
		if b.RecoverableUntil == 0 {
			continue
		}
		if b.LogID != last || b.ReceivedTime > all[len(all)-1].Until { // a backup can be newer than the last mark
			all, last = append(all, period{ClusterID: b.ClusterID, From: b.ReceivedTime}), b.LogID
		}
		all[len(all)-1].Until = b.RecoverableUntil
	}
	return all
}

func backupTimes(s *session) *cobra.Command {
	c := clusters.objectCommand(s, "times", "List the times to which a cluster can be restored", func(ctx context.Context, _ *client.Client, args []string) error {
		backups, err := backupsOf(ctx, s, args[0])
		if err == nil && len(backups) == 0 {
			backups, err = leftByDeletedProject(ctx, s, args[0])
		}
		if err == nil && len(backups) == 0 {
			_, err = clusters.find(ctx, s, args[0])
		}
		if err != nil {
			return err
		}
		periods := periodsOf(backups)
		if len(periods) == 0 && s.out.format == formatTable {
			_, _ = fmt.Fprintln(s.env.Stderr, "No changes are saved. That needs a type such as POSTGRESQL, the schedule, and a first backup.")
		}
		return printList(s.out, []column[period]{
			{"From", period.fromText},
			{"Until", period.untilText},
			{"Cluster ID", func(p period) string { return p.ClusterID }},
		}, periods, nil)
	})
	c.Use, c.Example = "times CLUSTER", "  pleiad cluster backup times db"
	return c
}
