package backupcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var dataBackupColumns = []kit.Column[types.DataBackup]{
	{"ID", func(b types.DataBackup) string { return b.ID }},
	{"Name", func(b types.DataBackup) string { return b.Name }},
	{"Of", func(b types.DataBackup) string { return b.SourceName }},
	{"State", func(b types.DataBackup) string { return string(b.State) }},
	{"Created", func(b types.DataBackup) string { return kit.TimeText(b.CreatedTime) }},
	{"Size", func(b types.DataBackup) string { return kit.BytesText(b.Size) }},
	{"Added", func(b types.DataBackup) string { return kit.BytesText(b.AddedSize) }},
	{"Scheduled", func(b types.DataBackup) string { return strconv.FormatBool(b.Scheduled) }},
}

var partColumns = []kit.Column[types.BackupPart]{
	{"Part", func(p types.BackupPart) string { return p.Name }},
	{"Role", func(p types.BackupPart) string { return p.Role }},
	{"Capacity", func(p types.BackupPart) string { return kit.GigabytesText(p.CapacityGB) }},
	{"Size", func(p types.BackupPart) string { return kit.BytesText(p.Size) }},
	{"Consistency", func(p types.BackupPart) string { return p.Consistency }},
	{"Snapshot", func(p types.BackupPart) string { return cmp.Or(fmt.Sprintf("%.8s", p.Snapshot), "not saved") }},
}

var (
	vmBackups   = dataBackupsOf("vm", "Back up and restore VMs")
	diskBackups = dataBackupsOf("disk", "Back up and restore disks, and the volumes of clusters")
)

// dataBackupsOf returns the backups that the command vm or disk manages.
func dataBackupsOf(command, short string) kit.Resource[types.DataBackup, client.DataBackups] {
	return kit.Resource[types.DataBackup, client.DataBackups]{
		Noun: command + " backup", Short: short, Example: "monday", Scope: kit.InProject,
		Loss:    func() string { return "for good" },
		Client:  func(c *client.Client) client.DataBackups { return c.DataBackups },
		Ref:     func(b types.DataBackup) kit.Ref { return kit.Ref{ID: b.ID, Name: b.Name} },
		Columns: dataBackupColumns,
		Details: append(slices.Clip(dataBackupColumns),
			kit.Column[types.DataBackup]{"Repository", func(b types.DataBackup) string { return b.RepositoryID }}),
		Optional: []kit.Column[types.DataBackup]{
			{"Deletion protection", func(b types.DataBackup) string { return kit.OnText(b.DeletionProtection) }},
		},
		List: func(c client.DataBackups, ctx context.Context, projectID string) ([]types.DataBackup, error) {
			all, err := c.List(ctx, client.Filter{Field: "projectId", Value: projectID})
			return slices.DeleteFunc(all, func(b types.DataBackup) bool { return (b.SourceKind == "vm") != (command == "vm") }), err
		},
		Get:     client.DataBackups.Get,
		Remove:  client.DataBackups.Delete,
		Protect: client.DataBackups.Protect,
	}
}

// backedUp describes the backup commands of VMs or of disks.
type backedUp[T, C any] struct {
	source   kit.Resource[T, C]
	backups  kit.Resource[types.DataBackup, client.DataBackups]
	schedule func(T) types.DataSchedule

	create     func(client.DataBackups, context.Context, string, types.DataBackupCreateSpec) (*types.Task, error)
	reschedule func(client.DataBackups, context.Context, string, types.DataSchedule) (*types.Task, error)
	// about explains create.
	about string
}

func init() {
	kit.RegisterBelow("vm", vmBackupCommand)
	kit.RegisterBelow("disk", diskBackupCommand)
}

func vmBackupCommand(s *kit.Session) *cobra.Command {
	return backedUp[types.VM, client.VMs]{
		source: nouns.VMs, backups: vmBackups, schedule: func(v types.VM) types.DataSchedule { return v.BackupSchedule },
		create: client.DataBackups.CreateOfVM, reschedule: client.DataBackups.ScheduleVM,
		about: `Back up a VM with its ephemeral disks, and the persistent disks that are attached to it. It keeps
running, except on vSphere, where you must stop it first.`,
	}.command(s, vmRestore(s))
}

func diskBackupCommand(s *kit.Session) *cobra.Command {
	return backedUp[types.Disk, client.Disks]{
		source: nouns.Disks, backups: diskBackups, schedule: func(d types.Disk) types.DataSchedule { return d.BackupSchedule },
		create: client.DataBackups.CreateOfDisk, reschedule: client.DataBackups.ScheduleDisk,
		about: `Back up a persistent disk, or one volume of a cluster. The backups of a cluster already have all
its volumes.`,
	}.command(s, diskRestore(s))
}

func (b backedUp[T, C]) command(s *kit.Session, restore *cobra.Command) *cobra.Command {
	c := b.backups.Command(s, b.createCommand(s), b.listCommand(s), b.showCommand(s), restore, b.scheduleCommand(s))
	c.Use = "backup"
	return c
}

// sourceCommand returns one whose argument is the VM or the disk.
func (b backedUp[T, C]) sourceCommand(s *kit.Session, name, short, flags string) *cobra.Command {
	c := b.source.ObjectCommand(s, name, short, nil)
	c.Use = name + " " + strings.ToUpper(b.source.Noun)
	c.Example = strings.TrimRight(fmt.Sprintf("  pleiad %s %s %s %s", b.backups.Noun, name, b.source.Example, flags), " ")
	return c
}

func (b backedUp[T, C]) createCommand(s *kit.Session) *cobra.Command {
	var spec types.DataBackupCreateSpec
	var noWait bool

	c := b.sourceCommand(s, "create", "Back up "+b.source.One(), "--name monday")
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := b.source.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		task, err := b.create(api.DataBackups, ctx, found.ID, spec)
		if err != nil {
			return err
		}
		if noWait {
			return kit.LeaveRunning(s, task, "Backing up "+found.String())
		}
		return b.backups.Finish(ctx, s, task, spec.Name)
	})

	c.Long = b.about + "\n\nOnly what has changed since the last backup is stored. The backup stays until you delete it."
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the backup (default: that of the "+b.source.Text()+", and the time)")
	kit.ProtectionFlag(c.Flags(), &spec.DeletionProtection, "backup")
	kit.NoWaitFlag(c, &noWait)
	return c
}

func (b backedUp[T, C]) listCommand(s *kit.Session) *cobra.Command {
	var deleted bool

	c := b.sourceCommand(s, "list", "List the backups of a project or "+b.source.One(), "")
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) (err error) {
		var found []types.DataBackup
		if deleted {
			found, err = b.backups.List(api.DataBackups, ctx, "")
			found = slices.DeleteFunc(found, func(b types.DataBackup) bool { return b.SourceDeletedTime == 0 })
		} else {
			found, err = b.backups.ListAll(ctx, s)
		}
		if err != nil {
			return err
		}

		if len(args) > 0 { // it may have been deleted, so do not look it up
			found = slices.DeleteFunc(found, func(b types.DataBackup) bool { return !isBackupOf(b, args[0]) })
		}
		return b.backups.PrintAll(ctx, s, found)
	})

	c.Use, c.Args = "list ["+strings.ToUpper(b.source.Noun)+"]", kit.Args(0, 1)
	c.Flags().BoolVar(&deleted, "deleted", false, "list the backups of deleted "+b.source.Text()+"s in all projects, also in deleted ones")
	c.MarkFlagsMutuallyExclusive("deleted", "project")
	return c
}

func isBackupOf(b types.DataBackup, name string) bool {
	hasVolume := slices.ContainsFunc(b.Parts, func(p types.BackupPart) bool {
		return p.Role == types.PartVolume && (p.DiskID == name || p.Name == name || b.SourceName+"/"+p.Name == name)
	})
	return hasVolume || b.SourceID == kit.CanonicalID(name) || strings.EqualFold(b.SourceName, name)
}

func (b backedUp[T, C]) showCommand(s *kit.Session) *cobra.Command {
	return b.backups.ObjectCommand(s, "show", "Show a backup with its parts", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := b.backups.Find(ctx, s, args[0])
		if err != nil {
			return err
		}

		if err := b.backups.Print(ctx, s, *found); err != nil {
			return err
		}
		return printParts(s, found)
	})
}

// printParts follows the details of a backup, for people.
func printParts(s *kit.Session, b *types.DataBackup) error {
	if s.Out.Format != kit.FormatTable {
		return nil
	}

	s.Out.Say("")
	if err := kit.PrintList(s.Out, partColumns, b.Parts, nil); err != nil {
		return err
	}

	for _, warning := range b.Warnings {
		s.Out.Say("Warning: %s", kit.ErrorText(&warning))
	}
	return nil
}

var dataScheduleColumns = []kit.Column[types.DataSchedule]{
	{"Enabled", func(d types.DataSchedule) string { return strconv.FormatBool(d.IsOn()) }},
	{"Every", func(d types.DataSchedule) string { return (time.Duration(d.IntervalMinutes) * time.Minute).String() }},
	{"Keep", func(d types.DataSchedule) string { return strconv.Itoa(d.Kept()) }},
}

func (b backedUp[T, C]) scheduleCommand(s *kit.Session) *cobra.Command {
	var flags scheduleFlags

	c := b.sourceCommand(s, "schedule", "Show or change when "+b.source.One()+" is backed up", "--every 24h --keep 7")
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		if err := flags.check(c.Flags().Changed); err != nil {
			return err
		}

		found, err := b.source.Find(ctx, s, args[0])
		if err != nil {
			return err
		}

		source, schedule := b.source.Ref(*found), flags.applyToData(b.schedule(*found))
		if schedule != b.schedule(*found) {
			d := kit.Destructive{Action: "change the backup schedule of " + source.String(), Send: func(api *client.Client) (*types.Task, error) {
				return b.reschedule(api.DataBackups, ctx, source.ID, schedule)
			}}
			if _, err := d.ConfirmingDataLoss(ctx, s, api); err != nil {
				return err
			}
		}
		return kit.PrintObject(s.Out, dataScheduleColumns, schedule)
	})

	f := c.Flags()
	f.DurationVar(&flags.every, "every", 0, "`DURATION` between backups, 5m to 168h")
	f.IntVar(&flags.keep, "keep", 0, "`NUMBER` of scheduled backups to keep, 1 to 200 (default 7)")
	f.BoolVar(&flags.off, "off", false, "take no scheduled backups; those that exist stay")
	c.MarkFlagsMutuallyExclusive("off", "every")
	c.MarkFlagsMutuallyExclusive("off", "keep")
	return c
}

func (f scheduleFlags) applyToData(was types.DataSchedule) types.DataSchedule {
	if f.off {
		return types.DataSchedule{}
	}
	return types.DataSchedule{IntervalMinutes: cmp.Or(int(f.every.Minutes()), was.IntervalMinutes), Keep: cmp.Or(f.keep, was.Keep)}
}

func BackupStorageKey(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "key", Short: "Print the key to the backups of VMs, disks and volumes", Args: kit.Args(0, 0),
		Long: `Print the key with which restic can read the backups of VMs, disks and volumes without Pleiad.
It never changes. Keep it outside Pleiad, as safe as the data itself.`,
		Example: "  (umask 077; pleiad backup-storage key > data.key)",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			key, err := api.DataBackups.Key(ctx)
			if err != nil {
				return err
			}

			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(key)
			}
			_, err = fmt.Fprintln(s.Env.Stdout, key.Key)
			return err
		}),
	}
}
