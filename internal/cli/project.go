package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

var projects = resource[types.Project, client.Projects]{
	noun: "project", short: "Manage a tenant's projects", example: "web", scope: inTenant,
	client: func(c *client.Client) client.Projects { return c.Projects },
	ref:    func(p types.Project) ref { return ref{p.ID, p.Name} },
	columns: []column[types.Project]{
		{"ID", func(p types.Project) string { return p.ID }},
		{"Name", func(p types.Project) string { return p.Name }},
		{"Limits", func(p types.Project) string { return quotaText(p.ResourceTicket.Limits) }},
		{"Usage", func(p types.Project) string { return quotaText(p.ResourceTicket.Usage) }},
	},
	details: []column[types.Project]{
		{"ID", func(p types.Project) string { return p.ID }},
		{"Name", func(p types.Project) string { return p.Name }},
		{"Tenant ID", func(p types.Project) string { return p.TenantID }},
		{"Resource ticket", func(p types.Project) string { return p.ResourceTicket.TenantTicketName }},
		{"Security groups", func(p types.Project) string { return groupsText(p.SecurityGroups) }},
		{"Used", func(p types.Project) string { return usageText(p.ResourceTicket.Limits, p.ResourceTicket.Usage) }},
	},
	forPeople: []column[types.Project]{{"Default protection", func(v types.Project) string { return onText(v.DefaultDeletionProtection) }}},
	scripted: map[string]func(types.Project) string{
		"Limits": func(v types.Project) string { return scriptedQuota(v.ResourceTicket.Limits) },
		"Usage":  func(v types.Project) string { return scriptedQuota(v.ResourceTicket.Usage) },
	},
	people:     projectListing,
	everywhere: everywhere[types.Project]{kindProject, func(v types.Project) string { return v.ID }},
	list:       client.Projects.List,
	get:        client.Projects.Get,
	remove:     client.Projects.Delete,
	tasks:      client.Projects.Tasks,
}

func init() { register(forTenants, projectCommand) }

func projectCommand(s *session) *cobra.Command {
	return projects.command(s, projectCreate(s), projectUpdate(s), projectSet(s), currentCommand(s, "project", func(c *config) *ref { return c.Project }),
		securityGroupsCommand(s, projects), quotaCommand(s, projects), iamCommand(s, projects), projectDockerEnv(s),
		projectDefaultProtection(s), projectRules(s))
}

func projectCreate(s *session) *cobra.Command {
	var name, ticket, groups string
	var r reservation
	c := &cobra.Command{
		Use: "create [NAME]", Short: "Create a project", Args: args(0, 1),
		Long:    "Create a project. It reserves a part of the tenant's quota: a percentage, or exact limits.\nA tenant with several quotas has a resource ticket for each.",
		Example: "  pleiad project create web --percent 50\n  pleiad project create web --resource-ticket gold --limits " + exampleLimits,
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			if len(args) == 1 {
				name = args[0]
			}
			tenant, err := s.scope.tenant(ctx)
			if err != nil {
				return err
			}
			err = s.prompt.ask(
				question{flag: "name", prompt: "Project name", value: &name},
				question{flag: "resource-ticket", prompt: "Resource ticket name", value: &ticket, fallback: types.QuotaTicket})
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
				SecurityGroups: splitList(groups),
			})
			if err != nil {
				return err
			}
			return projects.finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the project")
	c.Flags().StringVarP(&ticket, "resource-ticket", "r", "", "`NAME` of the resource ticket to reserve from (default "+types.QuotaTicket+")")
	r.addFlags(c)
	c.Flags().StringVarP(&groups, "security-groups", "g", "", securityGroupsUsage)
	refuse(c, "Pleiad has no routers", "default-router-private-ip-cidr/c")
	s.scope.addFlags(c, inTenant)
	return c
}

func projectUpdate(s *session) *cobra.Command {
	var r reservation
	c := projects.objectCommand(s, "update", "Change the limits of a project", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := projects.find(ctx, s, args[0])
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
		return projects.finish(ctx, s, task, found.Name)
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
func (r *reservation) lines(s *session) ([]types.QuotaLineItem, error) {
	switch {
	case r.limits != "" && r.percent != 0:
		return nil, usagef("--limits and --percent exclude each other")
	case r.percent != 0:
		return []types.QuotaLineItem{{Key: quota.KeyPercent, Value: r.percent, Unit: types.UnitCount}}, nil
	}
	q := limitsQuestion(&r.limits)
	q.missing = "--percent or --limits is required, such as --percent 100 or --limits " + exampleLimits
	if err := s.prompt.ask(q); err != nil {
		return nil, err
	}
	return parseLines("limits", r.limits)
}

func projectSet(s *session) *cobra.Command {
	c := projects.objectCommand(s, "set", "Set the current project", func(ctx context.Context, api *client.Client, args []string) error {
		s.scope.projectName = args[0]
		if err := s.scope.check(); err != nil {
			return err
		}
		p, err := projects.find(ctx, s, s.scope.projectName)
		if err != nil {
			return err
		}
		tenant, err := api.Tenants.Get(ctx, p.TenantID)
		if err != nil {
			return err
		}
		err = s.config.remember(func(c *config) {
			c.Tenant, c.Project = &ref{tenant.ID, tenant.Name}, &ref{p.ID, p.Name}
		})
		if err == nil {
			s.out.say("Project set to '%s'", p.Name)
		}
		return err
	})
	c.Example += "\n  pleiad project set acme/web"
	c.Long = "Set the current project and its tenant. Commands use them unless you give --project or --tenant."
	return c
}
