package tenantcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForOperators, tenantCommand) }

func tenantCommand(s *kit.Session) *cobra.Command {
	return kit.Tenants.Command(s, tenantCreate(s), tenantSet(s), currentCommand(s, "tenant", func(c *kit.Config) *kit.Ref { return c.Tenant }),
		securityGroupsCommand(s, kit.Tenants), quotaCommand(s, kit.Tenants), IAMCommand(s, kit.Tenants),
		tenantAddresses(s), tenantSetAddressLimit(s))
}

func tenantCreate(s *kit.Session) *cobra.Command {
	var name, groups, limits string
	c := &cobra.Command{
		Use: "create [NAME]", Short: "Create a tenant", Args: kit.Args(0, 1),
		Example: "  pleiad tenant create acme --limits " + kit.ExampleLimits,
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if len(args) == 1 {
				name = args[0]
			}
			if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Tenant name", Value: &name}); err != nil {
				return err
			}
			spec := types.TenantCreateSpec{Name: name, SecurityGroups: kit.SplitList(groups)}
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
			return kit.Tenants.Finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the tenant")
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage+"; creates a resource ticket named "+types.QuotaTicket)
	c.Flags().StringVarP(&groups, "security-groups", "s", "", securityGroupsUsage)
	return c
}

func tenantSet(s *kit.Session) *cobra.Command {
	c := kit.Tenants.ObjectCommand(s, "set", "Set the current tenant", func(ctx context.Context, _ *client.Client, args []string) error {
		t, err := kit.Tenants.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		err = s.Config.Remember(func(c *kit.Config) {
			if c.Tenant == nil || c.Tenant.ID != t.ID {
				c.Project = nil
			}
			c.Tenant = &kit.Ref{ID: t.ID, Name: t.Name}
		})
		if err == nil {
			s.Out.Say("Tenant set to '%s'", t.Name)
		}
		return err
	})
	c.Long = "Set the current tenant. Commands use it unless you give --tenant."
	return c
}

// currentCommand returns the command that shows the current tenant or project.
func currentCommand(s *kit.Session, noun string, current func(*kit.Config) *kit.Ref) *cobra.Command {
	return &cobra.Command{
		Use: "get", Short: "Show the current " + noun, Args: kit.Args(0, 0),
		RunE: func(*cobra.Command, []string) error {
			c, err := s.Config.Load()
			if err != nil {
				return err
			}
			r := current(c)
			if r == nil {
				return fmt.Errorf("no %s is set; set one with \"pleiad %s set NAME\"", noun, noun)
			}
			return kit.PrintObject(s.Out, []kit.Column[kit.Ref]{
				{"ID", func(r kit.Ref) string { return r.ID }},
				{"Name", func(r kit.Ref) string { return r.Name }},
			}, *r)
		},
	}
}
