package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var tenants = resource[types.Tenant, client.Tenants]{
	noun: "tenant", short: "Manage companies and departments", example: "acme",
	client: func(c *client.Client) client.Tenants { return c.Tenants },
	ref:    func(t types.Tenant) ref { return ref{t.ID, t.Name} },
	columns: []column[types.Tenant]{
		{"ID", func(t types.Tenant) string { return t.ID }},
		{"Name", func(t types.Tenant) string { return t.Name }},
		{"Security groups", func(t types.Tenant) string { return groupsText(t.SecurityGroups) }},
	},
	optional: []column[types.Tenant]{{"Address limit", func(t types.Tenant) string { return t.AddressLimit }}},
	list:     all(client.Tenants.List),
	get:      client.Tenants.Get,
	remove:   client.Tenants.Delete,
	tasks:    client.Tenants.Tasks,
}

func init() { register(forOperators, tenantCommand) }

func tenantCommand(s *session) *cobra.Command {
	return tenants.command(s, tenantCreate(s), tenantSet(s), currentCommand(s, "tenant", func(c *config) *ref { return c.Tenant }),
		securityGroupsCommand(s, tenants), quotaCommand(s, tenants), iamCommand(s, tenants), tenantAddresses(s), tenantSetAddressLimit(s))
}

func tenantCreate(s *session) *cobra.Command {
	var name, groups, limits string
	c := &cobra.Command{
		Use: "create [NAME]", Short: "Create a tenant", Args: args(0, 1),
		Example: "  pleiad tenant create acme --limits " + exampleLimits,
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			if len(args) == 1 {
				name = args[0]
			}
			if err := s.prompt.ask(question{flag: "name", prompt: "Tenant name", value: &name}); err != nil {
				return err
			}
			spec := types.TenantCreateSpec{Name: name, SecurityGroups: splitList(groups)}
			if limits != "" {
				items, err := parseLimits(limits)
				if err != nil {
					return err
				}
				spec.Quota = &types.Quota{Items: items}
			}
			task, err := api.Tenants.Create(ctx, spec)
			if err != nil {
				return err
			}
			return tenants.finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the tenant")
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage+"; creates a resource ticket named "+types.QuotaTicket)
	c.Flags().StringVarP(&groups, "security-groups", "s", "", securityGroupsUsage)
	return c
}

func tenantSet(s *session) *cobra.Command {
	c := tenants.objectCommand(s, "set", "Set the current tenant", func(ctx context.Context, _ *client.Client, args []string) error {
		t, err := tenants.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		err = s.config.remember(func(c *config) {
			if c.Tenant == nil || c.Tenant.ID != t.ID {
				c.Project = nil
			}
			c.Tenant = &ref{t.ID, t.Name}
		})
		if err == nil {
			s.out.say("Tenant set to '%s'", t.Name)
		}
		return err
	})
	c.Long = "Set the current tenant. Commands use it unless you give --tenant."
	return c
}

// currentCommand returns the command that shows the current tenant or project.
func currentCommand(s *session, noun string, current func(*config) *ref) *cobra.Command {
	return &cobra.Command{
		Use: "get", Short: "Show the current " + noun, Args: args(0, 0),
		RunE: func(*cobra.Command, []string) error {
			c, err := s.config.load()
			if err != nil {
				return err
			}
			r := current(c)
			if r == nil {
				return fmt.Errorf("no %s is set; set one with \"pleiad %s set NAME\"", noun, noun)
			}
			return printObject(s.out, []column[ref]{
				{"ID", func(r ref) string { return r.ID }},
				{"Name", func(r ref) string { return r.Name }},
			}, *r)
		},
	}
}
