package cli

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
)

var disks = resource[types.Disk, client.Disks]{
	noun: "disk", short: "Manage persistent disks", example: "data", scope: inProject,
	client: func(c *client.Client) client.Disks { return c.Disks },
	ref:    func(d types.Disk) ref { return ref{d.ID, d.Name} },
	columns: []column[types.Disk]{
		{"ID", func(d types.Disk) string { return d.ID }},
		{"Name", func(d types.Disk) string { return d.Name }},
		{"State", func(d types.Disk) string { return string(d.State) }},
	},
	details: []column[types.Disk]{
		{"ID", func(d types.Disk) string { return d.ID }},
		{"Name", func(d types.Disk) string { return d.Name }},
		{"State", func(d types.Disk) string { return string(d.State) }},
		{"Capacity", func(d types.Disk) string { return strconv.Itoa(d.CapacityGB) + " GB" }},
		{"Flavor", func(d types.Disk) string { return d.Flavor }},
		{"VMs", func(d types.Disk) string { return strings.Join(d.VMs, ",") }},
		{"Host", func(d types.Disk) string { return d.Host }},
		{"Datastore", func(d types.Disk) string { return d.Datastore }},
		{"Tags", func(d types.Disk) string { return strings.Join(d.Tags, ",") }},
		{"Error", func(d types.Disk) string { return errorText(d.Error) }},
		{"Conditions", func(d types.Disk) string { return conditionsText(d.Conditions) }},
	},
	optional: []column[types.Disk]{
		{"Cluster", ownerText}, {"Claim", claimText}, {"Source", sourceText}, {"Protected", protectionText}, {"Set aside until", setAsideText},
		{"Deletion protection", func(v types.Disk) string { return onText(v.DeletionProtection) }},
	},
	forPeople:  []column[types.Disk]{{"Backups", func(d types.Disk) string { return backupsText(d.BackupSchedule, d.LastBackup) }}},
	otherNames: func(d types.Disk) []string { return strings.Fields(d.Claim) },
	outdated:   released,
	state:      func(d types.Disk) string { return string(d.State) },
	people:     diskListing,
	everywhere: everywhere[types.Disk]{kindDisk, func(v types.Disk) string { return v.ProjectID }},
	list:       client.Disks.List,
	get:        client.Disks.Get,
	remove:     client.Disks.Delete,
	protect:    client.Disks.Protect,
	tasks:      client.Disks.Tasks,
}

func init() { register(forTenants, diskCommand) }

func diskCommand(s *session) *cobra.Command {
	return disks.command(s,
		diskCreate(s), diskResize(s), diskSnapshot(s), diskClone(s), diskAssign(s), diskUnassign(s), diskBackupCommand(s))
}

func diskCreate(s *session) *cobra.Command {
	var spec types.DiskCreateSpec
	var capacity, affinities, tags string
	c := &cobra.Command{
		Use: "create", Short: "Create a persistent disk", Args: args(0, 0),
		Long:    "Create a persistent disk. Attach it to a VM with \"pleiad vm attach-disk\". It outlives the VM.",
		Example: "  pleiad disk create --name data --flavor ssd --capacityGB 20",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			project, err := s.scope.project(ctx)
			if err != nil {
				return err
			}
			err = s.prompt.ask(
				question{flag: "name", prompt: "Disk name", value: &spec.Name},
				question{flag: "flavor", prompt: "Disk flavor", value: &spec.Flavor},
				question{flag: "capacityGB", prompt: "Disk capacity in GB", value: &capacity})
			if err != nil {
				return err
			}
			gigabytes, err := input.Gigabytes(capacity)
			if err != nil {
				return usagef("--capacityGB: %w", err)
			}
			spec.Kind, spec.CapacityGB, spec.Tags = types.FlavorPersistentDisk, int(gigabytes), splitList(tags)
			if spec.Affinities, err = parseLocalities("affinities", affinities); err != nil {
				return err
			}
			task, err := api.Disks.Create(ctx, project.ID, spec)
			if err != nil {
				return err
			}
			return disks.finish(ctx, s, task, spec.Name)
		}),
	}
	f := c.Flags()
	f.StringVarP(&spec.Name, "name", "n", "", "`NAME` of the disk")
	f.StringVarP(&spec.Flavor, "flavor", "f", "", "`FLAVOR` of the disk, of kind persistent-disk")
	f.StringVarP(&capacity, "capacityGB", "c", "", "size in `GB`")
	f.StringVarP(&affinities, "affinities", "a", "", "what the disk must be close to, as `KIND:ID` pairs, comma separated; KIND is vm, datastore, host or availabilityZone")
	f.StringVarP(&tags, "tags", "s", "", "`TAGS`, comma separated")
	protectionFlag(f, &spec.DeletionProtection, "disk")
	s.scope.addFlags(c, inProject)
	return c
}
