package backupcmd

import (
	"cmp"
	"context"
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

var deletedObjectColumns = []kit.Column[types.Deleted]{
	{"ID", func(d types.Deleted) string { return d.ID }},
	{"Name", func(d types.Deleted) string { return d.Name }},
	{"Object", func(d types.Deleted) string { return strings.TrimPrefix(d.Object, "persistent-") }},
	{"Project", func(d types.Deleted) string { return d.Project }},
	{"Size", func(d types.Deleted) string { return kit.GigabytesText(d.SizeGB) }},
	{"Deleted", func(d types.Deleted) string { return kit.TimeText(d.DeletedTime) }},
	{"By", func(d types.Deleted) string { return d.DeletedBy }},
	{"Kept until", keptUntilText},
}

var recentlyDeleted = kit.Resource[types.Deleted, client.Deleted]{
	Noun: "deleted", Short: "Restore or purge deleted clusters, VMs and disks", Example: "db",
	Client:     func(c *client.Client) client.Deleted { return c.Deleted },
	Ref:        func(d types.Deleted) kit.Ref { return kit.Ref{ID: d.ID, Name: d.Name} },
	OtherNames: claimNames,
	Columns:    deletedObjectColumns,
	Details:    deletedObjectColumns,
	Optional:   []kit.Column[types.Deleted]{{"Claim", func(d types.Deleted) string { return d.Claim }}},
	ForPeople:  []kit.Column[types.Deleted]{{"Comes back from", func(d types.Deleted) string { return d.Source }}},
	List:       func(c client.Deleted, ctx context.Context, _ string) ([]types.Deleted, error) { return c.List(ctx) },
	Get:        client.Deleted.Get,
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
	return kit.TimeText(d.KeptUntil)
}

func init() { kit.Register(kit.ForTenants, deletedCommand) }

func deletedCommand(s *kit.Session) *cobra.Command {
	return recentlyDeleted.Command(s, deletedList(s), deletedRestore(s), deletedPurge(s))
}

func deletedList(s *kit.Session) *cobra.Command {
	var tenant, project string
	c := &cobra.Command{
		Use: "list", Short: "List what was recently deleted", Args: kit.Args(0, 0),
		Long:    "List the clusters, VMs and disks that you can get back, in all your projects, and in deleted ones.",
		Example: "  pleiad deleted list\n  pleiad deleted list --project web",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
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
			return recentlyDeleted.PrintAll(ctx, s, found)
		}),
	}
	c.Flags().StringVarP(&tenant, "tenant", "t", "", "list only those of the tenant with this `NAME`")
	c.Flags().StringVarP(&project, "project", "p", "", "list only those of the project with this `NAME`")
	return c
}

func deletedRestore(s *kit.Session) *cobra.Command {
	var spec types.DeletedRestoreSpec
	var noWait bool
	c := recentlyDeleted.UnscopedCommand(s, "restore", "Restore a deleted cluster, VM or disk", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := recentlyDeleted.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if s.Scope.ProjectName != "" || s.Scope.TenantName != "" {
			project, err := s.Scope.Project(ctx)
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
			return kit.LeaveRunning(s, task, "Restoring "+name)
		}
		return finishRestore(ctx, s, found, task, name)
	})
	c.Long = `Create a deleted cluster, VM or disk again, with its data. It takes quota, and gets a new id.
It returns to the project that had it, unless an owner passes --project.`
	c.Example += "\n  pleiad deleted restore db --name db-old --project archive"
	c.Flags().StringVarP(&spec.Name, "name", "n", "", "new `NAME` (default: the one that it had)")
	s.Scope.AddFlags(c, kit.InProject)
	kit.NoWaitFlag(c, &noWait)
	return c
}

func finishRestore(ctx context.Context, s *kit.Session, was *types.Deleted, task *types.Task, name string) error {
	switch was.Object {
	case "cluster":
		s.Out.Say("Cluster %s comes back from %s", name, was.Source)
		return nouns.Clusters.Finish(ctx, s, task, name)
	case "vm":
		return nouns.VMs.Finish(ctx, s, task, name)
	}

	if err := nouns.Disks.Finish(ctx, s, task, name); err != nil {
		return err
	}
	if cluster, claim, _ := strings.Cut(was.Claim, "/"); strings.Contains(claim, "/") {
		s.Out.Say("To give the volume back to its cluster, run \"pleiad disk assign %s --cluster %s\"", task.Entity.ID, cluster)
	}
	return nil
}

func deletedPurge(s *kit.Session) *cobra.Command {
	const short = "Delete for good what a deletion has kept"
	return recentlyDeleted.UnscopedCommand(s, "purge", short, func(ctx context.Context, api *client.Client, args []string) error {
		found, err := recentlyDeleted.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}

		purge := kit.Destructive{Action: "purge " + found.String() + " for good", Send: func(api *client.Client) (*types.Task, error) {
			return api.Deleted.Purge(ctx, found.ID)
		}}
		task, err := purge.After(ctx, s, api, s.Prompt.Confirm)
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
}

func UndoText(d types.Deployment) string {
	switch {
	case d.UndoDays == 0:
		return "off"
	case d.UndoLimitGB == 0:
		return model.Count(d.UndoDays, "day")
	}
	return model.Count(d.UndoDays, "day") + ", up to " + kit.GigabytesText(d.UndoLimitGB) + " for each tenant"
}
