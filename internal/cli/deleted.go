package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

var deletedObjectColumns = []column[types.Deleted]{
	{"ID", func(d types.Deleted) string { return d.ID }},
	{"Name", func(d types.Deleted) string { return d.Name }},
	{"Object", func(d types.Deleted) string { return strings.TrimPrefix(d.Object, "persistent-") }},
	{"Project", func(d types.Deleted) string { return d.Project }},
	{"Size", func(d types.Deleted) string { return gigabytesText(d.SizeGB) }},
	{"Deleted", func(d types.Deleted) string { return timeText(d.DeletedTime) }},
	{"By", func(d types.Deleted) string { return d.DeletedBy }},
	{"Kept until", keptUntilText},
}

var recentlyDeleted = resource[types.Deleted, client.Deleted]{
	noun: "deleted", short: "Restore or purge deleted clusters, VMs and disks", example: "db",
	client:     func(c *client.Client) client.Deleted { return c.Deleted },
	ref:        func(d types.Deleted) ref { return ref{d.ID, d.Name} },
	otherNames: claimNames,
	columns:    deletedObjectColumns,
	details:    deletedObjectColumns,
	optional:   []column[types.Deleted]{{"Claim", func(d types.Deleted) string { return d.Claim }}},
	forPeople:  []column[types.Deleted]{{"Comes back from", func(d types.Deleted) string { return d.Source }}},
	list:       func(c client.Deleted, ctx context.Context, _ string) ([]types.Deleted, error) { return c.List(ctx) },
	get:        client.Deleted.Get,
}

func claimNames(d types.Deleted) []string {
	if d.Claim == "" {
		return nil
	}
	return []string{d.Claim}
}

func keptUntilText(d types.Deleted) string {
	if d.Object == "cluster" && d.KeptUntil <= time.Now().UnixMilli() {
		return "its data disks go"
	}
	return timeText(d.KeptUntil)
}

func init() { register(forTenants, deletedCommand) }

func deletedCommand(s *session) *cobra.Command {
	return recentlyDeleted.command(s, deletedList(s), deletedRestore(s), deletedPurge(s))
}

func deletedList(s *session) *cobra.Command {
	var tenant, project string
	c := &cobra.Command{
		Use: "list", Short: "List what was recently deleted", Args: args(0, 0),
		Long:    "List the clusters, VMs and disks that you can get back, in all your projects, and in deleted ones.",
		Example: "  pleiad deleted list\n  pleiad deleted list --project web",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			found, err := api.Deleted.List(ctx)
			if err != nil {
				return err
			}

			differs := func(wanted, name string) bool { return wanted != "" && !strings.EqualFold(wanted, name) }
			found = slices.DeleteFunc(found, func(d types.Deleted) bool { // both may have been deleted, so do not look them up
				inTenant, inProject, _ := strings.Cut(d.Project, "/")
				return differs(tenant, inTenant) && tenant != d.TenantID || differs(project, inProject) && project != d.ProjectID
			})
			slices.SortStableFunc(found, func(a, b types.Deleted) int { return cmp.Compare(a.DeletedTime, b.DeletedTime) })
			return recentlyDeleted.printAll(ctx, s, found)
		}),
	}
	c.Flags().StringVarP(&tenant, "tenant", "t", "", "list only those of the tenant with this `NAME`")
	c.Flags().StringVarP(&project, "project", "p", "", "list only those of the project with this `NAME`")
	return c
}

func deletedRestore(s *session) *cobra.Command {
	var spec types.DeletedRestoreSpec
	var noWait bool
	c := recentlyDeleted.unscopedCommand(s, "restore", "Restore a deleted cluster, VM or disk", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := recentlyDeleted.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if s.scope.projectName != "" || s.scope.tenantName != "" {
			project, err := s.scope.project(ctx)
			if err != nil {
				return err
			}
			spec.ProjectID = project.ID
		}

		task, err := api.Deleted.Restore(ctx, found.ID, spec)
		if err != nil {
			return err
		}

		name := cmp.Or(spec.Name, found.Name)
		if noWait {
			return leaveRunning(s, task, "Restoring "+name)
		}
		return finishRestore(ctx, s, found, task, name)
	})
	c.Long = `Create a deleted cluster, VM or disk again, with its data. It takes quota, and gets a new id.
It returns to the project that had it, unless an owner passes --project.`
	c.Example += "\n  pleiad deleted restore db --name db-old --project archive"
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "new `NAME` (default: the one that it had)")
	s.scope.addFlags(c, inProject)
	noWaitFlag(c, &noWait)
	return c
}

func finishRestore(ctx context.Context, s *session, was *types.Deleted, task *types.Task, name string) error {
	switch was.Object {
	case "cluster":
		s.out.say("Cluster %s comes back from %s", name, was.Source)
		return clusters.finish(ctx, s, task, name)
	case "vm":
		return vms.finish(ctx, s, task, name)
	}

	if err := disks.finish(ctx, s, task, name); err != nil {
		return err
	}
	if cluster, claim, _ := strings.Cut(was.Claim, "/"); strings.Contains(claim, "/") {
		s.out.say("To give the volume back to its cluster, run \"pleiad disk assign %s --cluster %s\"", task.Entity.ID, cluster)
	}
	return nil
}

func deletedPurge(s *session) *cobra.Command {
	const short = "Delete for good what a deletion has kept"
	return recentlyDeleted.unscopedCommand(s, "purge", short, func(ctx context.Context, api *client.Client, args []string) error {
		found, err := recentlyDeleted.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		purge := destructive{"purge " + found.String() + " for good", func(api *client.Client) (*types.Task, error) {
			return api.Deleted.Purge(ctx, found.ID)
		}}
		task, err := purge.after(ctx, s, api, s.prompt.confirm)
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
}

func undoText(d types.Deployment) string {
	switch {
	case d.UndoDays == 0:
		return "off"
	case d.UndoLimitGB == 0:
		return model.Count(d.UndoDays, "day")
	}
	return model.Count(d.UndoDays, "day") + ", up to " + gigabytesText(d.UndoLimitGB) + " for each tenant"
}
