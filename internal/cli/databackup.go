package cli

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
)

var dataBackupColumns = []column[types.DataBackup]{
	{"ID", func(b types.DataBackup) string { return b.ID }},
	{"Name", func(b types.DataBackup) string { return b.Name }},
	{"Of", func(b types.DataBackup) string { return b.SourceName }},
	{"State", func(b types.DataBackup) string { return string(b.State) }},
	{"Created", func(b types.DataBackup) string { return timeText(b.CreatedTime) }},
	{"Size", func(b types.DataBackup) string { return bytesText(b.Size) }},
	{"Added", func(b types.DataBackup) string { return bytesText(b.AddedSize) }},
	{"Scheduled", func(b types.DataBackup) string { return strconv.FormatBool(b.Scheduled) }},
}

var partColumns = []column[types.BackupPart]{
	{"Part", func(p types.BackupPart) string { return p.Name }},
	{"Role", func(p types.BackupPart) string { return p.Role }},
	{"Capacity", func(p types.BackupPart) string { return gigabytesText(p.CapacityGB) }},
	{"Size", func(p types.BackupPart) string { return bytesText(p.Size) }},
	{"Consistency", func(p types.BackupPart) string { return p.Consistency }},
	{"Snapshot", func(p types.BackupPart) string { return cmp.Or(fmt.Sprintf("%.8s", p.Snapshot), "not saved") }},
}

var (
	vmBackups   = dataBackupsOf("vm", "Back up and restore VMs")
	diskBackups = dataBackupsOf("disk", "Back up and restore disks, and the volumes of clusters")
)

// dataBackupsOf returns the backups that the command vm or disk manages.
func dataBackupsOf(command, short string) resource[types.DataBackup, client.DataBackups] {
	return resource[types.DataBackup, client.DataBackups]{
		noun: command + " backup", short: short, example: "monday", scope: inProject,
		loss:    func() string { return "for good" },
		client:  func(c *client.Client) client.DataBackups { return c.DataBackups },
		ref:     func(b types.DataBackup) ref { return ref{b.ID, b.Name} },
		columns: dataBackupColumns,
		details: append(slices.Clip(dataBackupColumns),
			column[types.DataBackup]{"Repository", func(b types.DataBackup) string { return b.RepositoryID }}),
		optional: []column[types.DataBackup]{
			{"Deletion protection", func(b types.DataBackup) string { return onText(b.DeletionProtection) }},
		},
		list: func(c client.DataBackups, ctx context.Context, projectID string) ([]types.DataBackup, error) {
			all, err := c.List(ctx, client.Filter{Field: "projectId", Value: projectID})
			return slices.DeleteFunc(all, func(b types.DataBackup) bool { return (b.SourceKind == "vm") != (command == "vm") }), err
		},
		get:     client.DataBackups.Get,
		remove:  client.DataBackups.Delete,
		protect: client.DataBackups.Protect,
	}
}

// backedUp describes the backup commands of VMs or of disks.
type backedUp[T, C any] struct {
	source   resource[T, C]
	backups  resource[types.DataBackup, client.DataBackups]
	schedule func(T) types.DataSchedule

	create     func(client.DataBackups, context.Context, string, types.DataBackupCreateSpec) (*types.Task, error)
	reschedule func(client.DataBackups, context.Context, string, types.DataSchedule) (*types.Task, error)
	// about explains create.
	about string
}

func vmBackupCommand(s *session) *cobra.Command {
	return backedUp[types.VM, client.VMs]{
		source: vms, backups: vmBackups, schedule: func(v types.VM) types.DataSchedule { return v.BackupSchedule },
		create: client.DataBackups.CreateOfVM, reschedule: client.DataBackups.ScheduleVM,
		about: `Back up a VM with its ephemeral disks, and the persistent disks that are attached to it. It keeps
running, except on vSphere, where you must stop it first.`,
	}.command(s, vmRestore(s))
}

func diskBackupCommand(s *session) *cobra.Command {
	return backedUp[types.Disk, client.Disks]{
		source: disks, backups: diskBackups, schedule: func(d types.Disk) types.DataSchedule { return d.BackupSchedule },
		create: client.DataBackups.CreateOfDisk, reschedule: client.DataBackups.ScheduleDisk,
		about: `Back up a persistent disk, or one volume of a cluster. The backups of a cluster already have all
its volumes.`,
	}.command(s, diskRestore(s))
}

func (b backedUp[T, C]) command(s *session, restore *cobra.Command) *cobra.Command {
	c := b.backups.command(s, b.createCommand(s), b.listCommand(s), b.showCommand(s), restore, b.scheduleCommand(s))
	c.Use = "backup"
	return c
}

// sourceCommand returns one whose argument is the VM or the disk.
func (b backedUp[T, C]) sourceCommand(s *session, name, short, flags string) *cobra.Command {
	c := b.source.objectCommand(s, name, short, nil)
	c.Use = name + " " + strings.ToUpper(b.source.noun)
	c.Example = strings.TrimRight(fmt.Sprintf("  pleiad %s %s %s %s", b.backups.noun, name, b.source.example, flags), " ")
	return c
}

func (b backedUp[T, C]) createCommand(s *session) *cobra.Command {
	var spec types.DataBackupCreateSpec
	var noWait bool

	c := b.sourceCommand(s, "create", "Back up "+b.source.one(), "--name monday")
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		found, err := b.source.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		task, err := b.create(api.DataBackups, ctx, found.ID, spec)
		if err != nil {
			return err
		}
		if noWait {
			return leaveRunning(s, task, "Backing up "+found.String())
		}
		return b.backups.finish(ctx, s, task, spec.Name)
	})

	c.Long = b.about + "\n\nOnly what has changed since the last backup is stored. The backup stays until you delete it."
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "`NAME` of the backup (default: that of the "+b.source.text()+", and the time)")
	protectionFlag(c.Flags(), &spec.DeletionProtection, "backup")
	noWaitFlag(c, &noWait)
	return c
}

func (b backedUp[T, C]) listCommand(s *session) *cobra.Command {
	var deleted bool

	c := b.sourceCommand(s, "list", "List the backups of a project or "+b.source.one(), "")
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) (err error) {
		var found []types.DataBackup
		if deleted {
			found, err = b.backups.list(api.DataBackups, ctx, "")
			found = slices.DeleteFunc(found, func(b types.DataBackup) bool { return b.SourceDeletedTime == 0 })
		} else {
			found, err = b.backups.listAll(ctx, s)
		}
		if err != nil {
			return err
		}

		if len(args) > 0 { // it may have been deleted, so do not look it up
			found = slices.DeleteFunc(found, func(b types.DataBackup) bool { return !isBackupOf(b, args[0]) })
		}
		return b.backups.printAll(ctx, s, found)
	})

	c.Use, c.Args = "list ["+strings.ToUpper(b.source.noun)+"]", args(0, 1)
	c.Flags().BoolVar(&deleted, "deleted", false, "list the backups of deleted "+b.source.text()+"s in all projects, also in deleted ones")
	c.MarkFlagsMutuallyExclusive("deleted", "project")
	return c
}

func isBackupOf(b types.DataBackup, name string) bool {
	hasVolume := slices.ContainsFunc(b.Parts, func(p types.BackupPart) bool {
		return p.Role == types.PartVolume && (p.DiskID == name || p.Name == name || b.SourceName+"/"+p.Name == name)
	})
	return hasVolume || b.SourceID == canonicalID(name) || strings.EqualFold(b.SourceName, name)
}

func (b backedUp[T, C]) showCommand(s *session) *cobra.Command {
	return b.backups.objectCommand(s, "show", "Show a backup with its parts", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := b.backups.find(ctx, s, args[0])
		if err != nil {
			return err
		}

		if err := b.backups.print(ctx, s, *found); err != nil {
			return err
		}
		return printParts(s, found)
	})
}

// printParts follows the details of a backup, for people.
func printParts(s *session, b *types.DataBackup) error {
	if s.out.format != formatTable {
		return nil
	}

	s.out.say("")
	if err := printList(s.out, partColumns, b.Parts, nil); err != nil {
		return err
	}

	for _, warning := range b.Warnings {
		s.out.say("Warning: %s", errorText(&warning))
	}
	return nil
}

var dataScheduleColumns = []column[types.DataSchedule]{
	{"Enabled", func(d types.DataSchedule) string { return strconv.FormatBool(d.IsOn()) }},
	{"Every", func(d types.DataSchedule) string { return (time.Duration(d.IntervalMinutes) * time.Minute).String() }},
	{"Keep", func(d types.DataSchedule) string { return strconv.Itoa(d.Kept()) }},
}

func (b backedUp[T, C]) scheduleCommand(s *session) *cobra.Command {
	var flags scheduleFlags

	c := b.sourceCommand(s, "schedule", "Show or change when "+b.source.one()+" is backed up", "--every 24h --keep 7")
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		if err := flags.check(c.Flags().Changed); err != nil {
			return err
		}

		found, err := b.source.find(ctx, s, args[0])
		if err != nil {
			return err
		}

		source, schedule := b.source.ref(*found), flags.applyToData(b.schedule(*found))
		if schedule != b.schedule(*found) {
			d := destructive{"change the backup schedule of " + source.String(), func(api *client.Client) (*types.Task, error) {
				return b.reschedule(api.DataBackups, ctx, source.ID, schedule)
			}}
			if _, err := d.confirmingDataLoss(ctx, s, api); err != nil {
				return err
			}
		}
		return printObject(s.out, dataScheduleColumns, schedule)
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

// backupsText says how a VM or a disk is backed up, or nothing if it never was.
func backupsText(schedule types.DataSchedule, last types.BackupOutcome) string {
	var parts []string
	if schedule.IsOn() {
		parts = append(parts, "every "+(time.Duration(schedule.IntervalMinutes)*time.Minute).String())
	}

	if last.Error != nil {
		parts = append(parts, "the last has failed: "+last.Error.Message)
	} else if last.Time != 0 {
		parts = append(parts, "last at "+timeText(last.Time))
	}
	return strings.Join(parts, "; ")
}

func backupStorageKey(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "key", Short: "Print the key to the backups of VMs, disks and volumes", Args: args(0, 0),
		Long: `Print the key with which restic can read the backups of VMs, disks and volumes without Pleiad.
It never changes. Keep it outside Pleiad, as safe as the data itself.`,
		Example: "  (umask 077; pleiad backup-storage key > data.key)",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			key, err := api.DataBackups.Key(ctx)
			if err != nil {
				return err
			}

			if s.out.format.structured() {
				return s.out.printDocument(key)
			}
			_, err = fmt.Fprintln(s.env.Stdout, key.Key)
			return err
		}),
	}
}
