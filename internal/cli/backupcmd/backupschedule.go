package backupcmd

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

// scheduleFlags are those of "cluster backup schedule".
type scheduleFlags struct {
	every, retention time.Duration
	keep             int
	on, off          bool
	skipVolumes      bool
	testEvery        time.Duration
	skipTests        bool
}

func backupSchedule(s *kit.Session) *cobra.Command {
	var flags scheduleFlags
	c := nouns.Clusters.ObjectCommand(s, "schedule", "Show or change when a cluster is backed up", nil)
	c.Use = "schedule CLUSTER"
	c.Example = `  pleiad cluster backup schedule demo --every 6h --keep 28
  pleiad cluster backup schedule db --retention 168h --test-every 24h`
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		if err := flags.check(c.Flags().Changed); err != nil {
			return err
		}
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}

		schedule := flags.applyTo(found.BackupSchedule)
		if c.Flags().Changed("skip-volumes") {
			schedule.SkipVolumes = flags.skipVolumes
		}
		if c.Flags().Changed("skip-tests") || c.Flags().Changed("test-every") {
			schedule.SkipTests = flags.skipTests
		}

		changing := []string{"every", "keep", "retention", "on", "off", "skip-volumes", "test-every", "skip-tests"}
		if slices.ContainsFunc(changing, c.Flags().Changed) {
			if found, err = setSchedule(ctx, s, api, found, schedule); err != nil {
				return err
			}
		}
		return kit.PrintObject(s.Out, scheduleColumns(ctx, s, api, found), schedule)
	})

	f := c.Flags()
	f.DurationVar(&flags.every, "every", 0, "`DURATION` between backups, 5m to 168h")
	f.IntVar(&flags.keep, "keep", 0, "`NUMBER` of scheduled backups to keep, 1 to 200")
	f.DurationVar(&flags.retention, "retention", 0, "`DURATION` for which the change log is kept, so that a restore can reach any time in it")
	f.BoolVar(&flags.off, "off", false, "take no scheduled backups, and do not rebuild a lost control plane automatically")
	f.BoolVar(&flags.skipVolumes, "skip-volumes", false, "leave out the contents of volumes; --skip-volumes=false includes them again")
	f.DurationVar(&flags.testEvery, "test-every", 0, "`DURATION` between restore tests, 5m to 90d")
	f.BoolVar(&flags.skipTests, "skip-tests", false, "run no scheduled restore tests")
	f.BoolVar(&flags.on, "on", false, "undo --off")
	return c
}

func (f scheduleFlags) check(changed func(flag string) bool) error {
	wholeMinutes := func(d time.Duration) bool { return d > 0 && d%time.Minute == 0 }
	switch {
	case f.on && f.off:
		return kit.Usagef("--on and --off exclude each other")
	case changed("every") && !wholeMinutes(f.every):
		return kit.Usagef("--every must be a positive number of whole minutes (was %s)", f.every)
	case changed("retention") && !wholeMinutes(f.retention):
		return kit.Usagef("--retention must be a positive number of whole minutes (was %s)", f.retention)
	case changed("test-every") && !wholeMinutes(f.testEvery):
		return kit.Usagef("--test-every must be a positive number of whole minutes (was %s); --skip-tests turns the tests off", f.testEvery)
	case changed("test-every") && f.skipTests:
		return kit.Usagef("--test-every and --skip-tests exclude each other")
	case changed("keep") && f.keep < 1:
		return kit.Usagef("--keep must be 1 or more (was %d)", f.keep)
	}
	return nil
}

func (f scheduleFlags) applyTo(was types.BackupSchedule) types.BackupSchedule {
	return types.BackupSchedule{
		Disabled:         f.off || was.Disabled && !f.on,
		IntervalMinutes:  int(cmp.Or(f.every, was.Interval()).Minutes()),
		Keep:             cmp.Or(f.keep, was.Kept()),
		RetentionMinutes: cmp.Or(int(f.retention.Minutes()), was.RetentionMinutes),
		SkipVolumes:      was.SkipVolumes,

		TestIntervalMinutes: cmp.Or(int(f.testEvery.Minutes()), was.TestIntervalMinutes),
		SkipTests:           was.SkipTests,
	}
}

// setSchedule returns the changed cluster.
func setSchedule(
	ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster, schedule types.BackupSchedule,
) (*types.Cluster, error) {
	d := kit.Destructive{Action: "change the backup schedule of cluster " + cl.Name, Send: func(api *client.Client) (*types.Task, error) {
		return api.Backups.SetSchedule(ctx, cl.ID, schedule)
	}}

	send := d.AskingIfNeeded
	if retention := time.Duration(schedule.RetentionMinutes) * time.Minute; retention != 0 && retention < cl.LogRetention() {
		d.Action = "give up restoring cluster " + cl.Name + " to the times before " + kit.TimeText(time.Now().Add(-retention).UnixMilli())
		send = d.ConfirmingDataLoss
	}

	if _, err := send(ctx, s, api); err != nil {
		return nil, err
	}
	return api.Clusters.Get(ctx, cl.ID)
}

// scheduleColumns adds the change log's retention and the restore tests for people, if the cluster has them.
func scheduleColumns(ctx context.Context, s *kit.Session, api *client.Client, cl *types.Cluster) []kit.Column[types.BackupSchedule] {
	columns := []kit.Column[types.BackupSchedule]{
		{"Enabled", func(b types.BackupSchedule) string { return strconv.FormatBool(!b.Disabled) }},
		{"Every", func(b types.BackupSchedule) string { return b.Interval().String() }},
		{"Keep", func(b types.BackupSchedule) string { return strconv.Itoa(b.Keep) }},
	}
	if s.Out.Format != kit.FormatTable {
		return columns
	}

	if cl.BackupSchedule.SkipVolumes {
		columns = append(columns, kit.Column[types.BackupSchedule]{"Volumes", func(types.BackupSchedule) string { return "left out" }})
	}

	k, err := clustercmd.KindOf(ctx, api, cl)
	if err != nil {
		return columns
	}

	if k.Has(types.FeatureChangeLog) {
		columns = append(columns, kit.Column[types.BackupSchedule]{"Retention", func(types.BackupSchedule) string {
			return cl.LogRetention().String() + " of changes"
		}})
	}
	if k.Has(types.FeatureRestoreTests) {
		columns = append(columns, kit.Column[types.BackupSchedule]{"Restore tests", func(types.BackupSchedule) string { return testScheduleText(cl) }})
	}
	return columns
}
