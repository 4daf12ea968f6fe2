package tenantcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

func init() { kit.Register(kit.ForTenants, projectCommand) }

func projectCommand(s *kit.Session) *cobra.Command {
	return kit.Projects.Command(s, projectCreate(s), projectUpdate(s), projectSet(s), currentCommand(
		s, "project", func(c *kit.Config) *kit.Ref { return c.Project },
	),
		securityGroupsCommand(s, kit.Projects), quotaCommand(s, kit.Projects), IAMCommand(s, kit.Projects),
		projectDefaultProtection(s), projectRules(s))
}

func projectCreate(s *kit.Session) *cobra.Command {
	var name, ticket, groups string
	var r reservation
	c := &cobra.Command{
		Use: "create [NAME]", Short: "Create a project", Args: kit.Args(0, 1),
		Long:    "Create a project. It reserves a part of the tenant's quota: a percentage, or exact limits.\nA tenant with several quotas has a resource ticket for each.",
		Example: "  pleiad project create web --percent 50\n  pleiad project create web --resource-ticket gold --limits " + kit.ExampleLimits,
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if len(args) == 1 {
				name = args[0]
			}
			tenant, err := s.Scope.Tenant(ctx)
			if err != nil {
				return err
			}
			err = s.Prompt.Ask(
				kit.Question{Flag: "name", Prompt: "Project name", Value: &name},
				kit.Question{Flag: "resource-ticket", Prompt: "Resource ticket name", Value: &ticket, Fallback: types.QuotaTicket})
			if err != nil {
				return err
			}
			lines, err := r.lines(s)
			if err != nil {
				return err
			}
			task, err := api.Projects.Create(ctx, tenant.ID, types.ProjectCreateSpec{
				Name:           name,
				ResourceTicket: types.ResourceTicketReservation{Name: ticket, Limits: lines},
				SecurityGroups: kit.SplitList(groups),
			})
			if err != nil {
				return err
			}
			return kit.Projects.Finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the project")
	c.Flags().StringVarP(&ticket, "resource-ticket", "r", "", "`NAME` of the resource ticket to reserve from (default "+types.QuotaTicket+")")
	r.addFlags(c)
	c.Flags().StringVarP(&groups, "security-groups", "g", "", securityGroupsUsage)
	kit.Refuse(c, "Pleiad has no routers", "default-router-private-ip-cidr/c")
	s.Scope.AddFlags(c, kit.InTenant)
	return c
}

func projectUpdate(s *kit.Session) *cobra.Command {
	var r reservation
	c := kit.Projects.ObjectCommand(s, "update", "Change the limits of a project", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := kit.Projects.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		lines, err := r.lines(s)
		if err != nil {
			return err
		}
		task, err := api.Projects.Update(ctx, found.ID, types.LimitsSpec{Limits: lines})
		if err != nil {
			return err
		}
		return kit.Projects.Finish(ctx, s, task, found.Name)
	})
	c.Long = `Change how much of its resource ticket a project reserves. --limits replaces all limits. No
limit can be lower than what the project uses.`
	c.Example += " --percent 60"
	r.addFlags(c)
	return c
}

// reservation is the part of a resource ticket that a project reserves: limits or a percentage.
type reservation struct {
	limits  string
	percent float64
}

func (r *reservation) addFlags(c *cobra.Command) {
	c.Flags().StringVarP(&r.limits, "limits", "l", "", limitsUsage)
	c.Flags().Float64VarP(&r.percent, "percent", "p", 0, "`PERCENT` of the resource ticket, instead of limits")
}

// lines returns the reservation. It prompts for one if no flags were given.
func (r *reservation) lines(s *kit.Session) ([]types.QuotaLineItem, error) {
	switch {
	case r.limits != "" && r.percent != 0:
		return nil, kit.Usagef("--limits and --percent exclude each other")
	case r.percent != 0:
		return []types.QuotaLineItem{{Key: quota.KeyPercent, Value: r.percent, Unit: types.UnitCount}}, nil
	}
	q := limitsQuestion(&r.limits)
	q.Missing = "--percent or --limits is required, such as --percent 100 or --limits " + kit.ExampleLimits
	if err := s.Prompt.Ask(q); err != nil {
		return nil, err
	}
	return ParseLines("limits", r.limits)
}

func projectSet(s *kit.Session) *cobra.Command {
	c := kit.Projects.ObjectCommand(s, "set", "Set the current project", func(ctx context.Context, api *client.Client, args []string) error {
		s.Scope.ProjectName = args[0]
		if err := s.Scope.Check(); err != nil {
			return err
		}
		p, err := kit.Projects.Find(ctx, s, s.Scope.ProjectName)
		if err != nil {
			return err
		}
		tenant, err := api.Tenants.Get(ctx, p.TenantID)
		if err != nil {
			return err
		}
		err = s.Config.Remember(func(c *kit.Config) {
			c.Tenant, c.Project = &kit.Ref{ID: tenant.ID, Name: tenant.Name}, &kit.Ref{ID: p.ID, Name: p.Name}
		})
		if err == nil {
			s.Out.Say("Project set to '%s'", p.Name)
		}
		return err
	})
	c.Example += "\n  pleiad project set acme/web"
	c.Long = "Set the current project and its tenant. Commands use them unless you give --project or --tenant."
	return c
}

func projectDefaultProtection(s *kit.Session) *cobra.Command {
	const short = "Choose whether a project protects its new clusters, VMs and disks"
	c := kit.Projects.ObjectCommand(s, "default-protection", short, func(ctx context.Context, api *client.Client, args []string) error {
		word, err := input.Keyword(args[1], "on", "off")
		if err != nil {
			return kit.Usagef("the last argument: %w", err)
		}
		return kit.Projects.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return api.Projects.SetDefaultProtection(ctx, id, word == "on")
		})
	})

	c.Use, c.Args = "default-protection ID|NAME on|off", kit.Args(2, 2)
	c.Long = short + ".\nExisting ones do not change."
	c.Example += " on"
	return c
}
