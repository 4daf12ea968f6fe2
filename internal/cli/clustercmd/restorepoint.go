package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/model"
)

// LeftByDeletedProject returns the backups that a deleted project of the current tenant has left under the name of a
// backup or a cluster, oldest first. It returns none if the current project has a backup or a cluster of that name.
func LeftByDeletedProject(ctx context.Context, s *kit.Session, name string) ([]types.ClusterBackup, error) {
	api, err := s.Conn.API()
	if err != nil {
		return nil, err
	}
	isOther := func(b types.ClusterBackup) bool {
		return !strings.EqualFold(b.Name, name) && b.ClusterName != name && b.ClusterID != name
	}

	// The caller's own search reports why one of these lists fails.
	own, _ := nouns.ClusterBackups.ListAll(ctx, s)
	running, _ := nouns.Clusters.ListAll(ctx, s)
	if len(slices.DeleteFunc(own, isOther)) > 0 || len(kit.WithName(running, name, nouns.Clusters.Names)) > 0 {
		return nil, nil
	}
	tenant, _ := s.Scope.Tenant(ctx)
	existing, _ := api.Projects.List(ctx, tenant.ID)
	left, _ := api.Backups.OfDeletedClusters(ctx, client.Filter{Field: "tenantId", Value: tenant.ID})

	left = slices.DeleteFunc(left, func(b types.ClusterBackup) bool {
		return isOther(b) || slices.ContainsFunc(existing, func(p types.Project) bool { return p.ID == b.ProjectID })
	})
	if slices.ContainsFunc(left, func(b types.ClusterBackup) bool { return b.ClusterID != left[0].ClusterID }) {
		return nil, fmt.Errorf("several deleted clusters have backups under the name %q; pass an id from \"pleiad cluster backup list --deleted\"", name)
	}
	slices.SortFunc(left, func(a, b types.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	return left, nil
}

const RestoreTimeHelp = "`TIME` to restore to, such as '2027-01-31 08:00:00+01', '10m ago' or latest"

// fillBackup lets a new cluster start from what --from-backup names. The backup has the default of the type.
func fillBackup(ctx context.Context, s *kit.Session, c *cobra.Command, name string, spec *types.ClusterCreateSpec) error {
	timed := c.Flags().Changed("time")
	switch {
	case name == "" && timed:
		return kit.Usagef("--time needs --from-backup, with a backup or its cluster")
	case name == "":
		return nil
	}

	left, err := LeftByDeletedProject(ctx, s, name)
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
		spec.BackupID, err = nouns.ClusterBackups.OptionalID(ctx, s, name)
		return err
	}

	b, target, err := FindRestorePoint(ctx, s, c, name, left)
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
		return target, kit.WithAction(kit.Usagef("--%s", cause.Message), cause.Action)
	}
	return target, nil
}

// FindRestorePoint returns the backup that a user names, and the command's --time. With a time, the
// user can name a cluster instead. own are its backups if its project is deleted.
func FindRestorePoint(
	ctx context.Context, s *kit.Session, c *cobra.Command, name string, own []types.ClusterBackup,
) (b *types.ClusterBackup, target model.RestoreTarget, err error) {
	if c.Flags().Changed("time") {
		if target, err = restoreTarget(c); err != nil {
			return nil, target, err
		}
		if len(own) == 0 {
			own, _ = BackupsOf(ctx, s, name) // the id of a backup needs no project
		}
		if len(own) > 0 {
			return chooseBackup(ctx, s, own, target)
		}
	}
	if b, err = nouns.ClusterBackups.Find(ctx, s, name); err != nil {
		return nil, target, cmp.Or(clusterInPlaceOfBackup(ctx, s, name), err)
	}
	return b, target, nil
}

// clusterInPlaceOfBackup explains why a cluster's name does not select a backup. It returns nil for other names.
func clusterInPlaceOfBackup(ctx context.Context, s *kit.Session, name string) error {
	own, listErr := BackupsOf(ctx, s, name)
	if len(own) > 0 {
		return fmt.Errorf("%s is a cluster; pass the id of a backup from \"pleiad cluster backup list\", or --time if the cluster saves its changes", name)
	}
	if _, err := nouns.Clusters.Resolve(ctx, s, name); err == nil && listErr == nil {
		return fmt.Errorf("cluster %s has no backup; take one with \"pleiad cluster backup create %[1]s\"", name)
	}
	return nil
}

// BackupsOf returns the backups of a cluster, oldest first. The cluster may have been deleted, so it is not looked up.
func BackupsOf(ctx context.Context, s *kit.Session, cluster string) ([]types.ClusterBackup, error) {
	all, err := nouns.ClusterBackups.ListAll(ctx, s)
	slices.SortFunc(all, func(a, b types.ClusterBackup) int { return cmp.Compare(a.ID, b.ID) })
	return slices.DeleteFunc(all, func(b types.ClusterBackup) bool { return b.ClusterID != cluster && b.ClusterName != cluster }), err
}

// chooseBackup asks the server how to reach a target. Clusters that were deleted can have had the same name, so it
// asks about the one that had a backup last before then.
func chooseBackup(
	ctx context.Context, s *kit.Session, all []types.ClusterBackup, target model.RestoreTarget,
) (*types.ClusterBackup, model.RestoreTarget, error) {
	named := all[0]
	for _, b := range all {
		if b.State == types.StateReady && (target.Latest || b.ReceivedTime <= target.Time) {
			named = b
		}
	}

	api, err := s.Conn.API()
	if err != nil {
		return nil, target, err
	}
	point, err := api.Backups.RestorePoint(ctx, named.ID, target.String())
	if err != nil {
		return nil, target, err
	}

	for _, w := range point.Warnings {
		_, _ = fmt.Fprintln(s.Env.Stderr, "Warning:", kit.OneLine(w.Error()))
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

// Period is a span of time to which a cluster can be restored.
type Period struct {
	ClusterID string `json:"clusterId"`
	From      int64  `json:"from"`
	Until     int64  `json:"until"`
}

// FromText returns the first whole second.
func (p Period) FromText() string { return kit.TimeText(p.From + 999) }

func (p Period) UntilText() string { return kit.TimeText(max(p.Until, p.From+999)) }

func PeriodsOf(backups []types.ClusterBackup) (all []Period) {
	last := ""
	for _, b := range backups {
		if b.RecoverableUntil == 0 {
			continue
		}
		if b.LogID != last || b.ReceivedTime > all[len(all)-1].Until { // a backup can be newer than the last mark
			all, last = append(all, Period{ClusterID: b.ClusterID, From: b.ReceivedTime}), b.LogID
		}
		all[len(all)-1].Until = b.RecoverableUntil
	}
	return all
}

// lastRestoreText is empty for a cluster that neither has tests nor has passed one.
func lastRestoreText(c types.Cluster) string {
	switch t := c.RestoreTests; {
	case t.PassedTime != 0:
		return fmt.Sprintf("last worked at %s, and took %s", kit.TimeText(t.PassedTime), time.Duration(t.PassedSeconds)*time.Second)
	case c.RestoreTestInterval() > 0:
		return "none has passed yet"
	}
	return ""
}

// AwaitVolumes follows the task that fills a cluster's volumes after its restore, if there is one. Unless they were
// required, a failure is a warning, because the cluster itself works.
func AwaitVolumes(ctx context.Context, s *kit.Session, clusterID string, required bool) error {
	api, err := s.Conn.API()
	if err != nil {
		return err
	}

	cl, err := api.Clusters.Get(ctx, clusterID)
	if err != nil || cl.VolumesTaskID == "" {
		return err
	}

	task, err := api.Tasks.Get(ctx, cl.VolumesTaskID)
	if err != nil {
		return err
	}

	if _, err = s.Tasks.Follow(ctx, *task, "the volumes of "+cl.Name); err == nil {
		s.Out.Say("Restored the volumes of cluster %s", cl.Name)
		return nil
	}

	err = fmt.Errorf("the volumes are not restored: %w; to try again, run \"pleiad disk backup restore %s --cluster %s\"", err, task.Entity.ID, cl.Name)
	if required || ctx.Err() != nil {
		return err
	}
	_, _ = fmt.Fprintln(s.Env.Stderr, "Warning:", kit.Printable(err.Error()))
	return nil
}
