package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// scheduleFlags are those of "cluster backup schedule".
type scheduleFlags struct {
	every, retention time.Duration
	keep             int
	on, off          bool
}

func backupSchedule(s *session) *cobra.Command {
	var flags scheduleFlags
	c := clusters.objectCommand(s, "schedule", "Show or change when a cluster is backed up", nil)
	c.Use = "schedule CLUSTER"
	c.Example = `  pleiad cluster backup schedule demo --every 6h --keep 28
  pleiad cluster backup schedule db --retention 168h`
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		if err := flags.check(c.Flags().Changed); err != nil {
			return err
		}
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}

		schedule := flags.applyTo(found.BackupSchedule)
		if slices.ContainsFunc([]string{"every", "keep", "retention", "on", "off"}, c.Flags().Changed) {
			if found, err = setSchedule(ctx, s, api, found, schedule); err != nil {
				return err
			}
		}
		return printObject(s.out, scheduleColumns(ctx, s, api, found), schedule)
	})

	f := c.Flags()
	f.DurationVar(&flags.every, "every", 0, "`DURATION` between backups, 5m to 168h")
	f.IntVar(&flags.keep, "keep", 0, "`NUMBER` of scheduled backups to keep, 1 to 200")
	f.DurationVar(&flags.retention, "retention", 0, "`DURATION` for which the change log is kept, so that a restore can reach any time in it")
	f.BoolVar(&flags.off, "off", false, "take no scheduled backups, and do not rebuild a lost control plane automatically")
	f.BoolVar(&flags.on, "on", false, "undo --off")
	return c
}

func (f scheduleFlags) check(changed func(flag string) bool) error {
	wholeMinutes := func(d time.Duration) bool { return d > 0 && d%time.Minute == 0 }
	switch {
	case f.on && f.off:
		return usagef("--on and --off exclude each other")
	case changed("every") && !wholeMinutes(f.every):
		return usagef("--every must be a positive number of whole minutes (was %s)", f.every)
	case changed("retention") && !wholeMinutes(f.retention):
		return usagef("--retention must be a positive number of whole minutes (was %s)", f.retention)
	case changed("keep") && f.keep < 1:
		return usagef("--keep must be 1 or more (was %d)", f.keep)
	}
	return nil
}

func (f scheduleFlags) applyTo(was types.BackupSchedule) types.BackupSchedule {
	return types.BackupSchedule{
		Disabled:         f.off || was.Disabled && !f.on,
		IntervalMinutes:  int(cmp.Or(f.every, was.Interval()).Minutes()),
		Keep:             cmp.Or(f.keep, was.Kept()),
		RetentionMinutes: cmp.Or(int(f.retention.Minutes()), was.RetentionMinutes),
	}
}

// setSchedule asks before it shortens a change log, and returns the changed cluster.
func setSchedule(
	ctx context.Context, s *session, api *client.Client, cl *types.Cluster, schedule types.BackupSchedule,
) (*types.Cluster, error) {
	if err := confirmShorterLog(ctx, s, api, cl, schedule); err != nil {
		return nil, err
	}
	if _, err := api.Backups.SetSchedule(ctx, cl.ID, schedule); err != nil {
		return nil, err
	}
	return api.Clusters.Get(ctx, cl.ID)
}

func confirmShorterLog(ctx context.Context, s *session, api *client.Client, cl *types.Cluster, schedule types.BackupSchedule) error {
	retention := time.Duration(schedule.RetentionMinutes) * time.Minute
	if retention == 0 || retention >= cl.LogRetention() {
		return nil
	}
	backups, err := api.Backups.OfCluster(ctx, cl.ID)
	if err != nil {
		return err
	}

	horizon := time.Now().Add(-retention).UnixMilli()
	reachesBeyond := func(b types.ClusterBackup) bool { return b.RecoverableUntil != 0 && b.ReceivedTime < horizon }
	if !slices.ContainsFunc(backups, reachesBeyond) {
		return nil
	}
	return s.prompt.confirmDataLoss(fmt.Sprintf("give up restoring cluster %s to the times before %s", cl.Name, timeText(horizon)))
}

// scheduleColumns adds the change log's retention for people, if the cluster has one.
func scheduleColumns(ctx context.Context, s *session, api *client.Client, cl *types.Cluster) []column[types.BackupSchedule] {
	columns := []column[types.BackupSchedule]{
		{"Enabled", func(b types.BackupSchedule) string { return strconv.FormatBool(!b.Disabled) }},
		{"Every", func(b types.BackupSchedule) string { return b.Interval().String() }},
		{"Keep", func(b types.BackupSchedule) string { return strconv.Itoa(b.Keep) }},
	}
	if s.out.format != formatTable {
		return columns
	}

	if k, err := kindOf(ctx, api, cl); err != nil || !k.Has(types.FeatureChangeLog) {
		return columns
	}
	return append(columns, column[types.BackupSchedule]{"Retention", func(types.BackupSchedule) string {
		return cl.LogRetention().String() + " of changes"
	}})
}
