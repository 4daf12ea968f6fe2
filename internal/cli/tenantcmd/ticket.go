package tenantcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

var tickets = kit.Resource[types.ResourceTicket, client.ResourceTickets]{
	Noun: "resource-ticket", Short: "Manage the resources that tenants may use", Example: "gold", Scope: kit.InTenant,
	Client: func(c *client.Client) client.ResourceTickets { return c.ResourceTickets },
	Ref:    func(t types.ResourceTicket) kit.Ref { return kit.Ref{ID: t.ID, Name: t.Name} },
	Columns: []kit.Column[types.ResourceTicket]{
		{"ID", func(t types.ResourceTicket) string { return t.ID }},
		{"Name", func(t types.ResourceTicket) string { return t.Name }},
		{"Limits", func(t types.ResourceTicket) string { return kit.QuotaText(t.Limits) }},
	},
	Details: []kit.Column[types.ResourceTicket]{
		{"ID", func(t types.ResourceTicket) string { return t.ID }},
		{"Name", func(t types.ResourceTicket) string { return t.Name }},
		{"Tenant ID", func(t types.ResourceTicket) string { return t.TenantID }},
		{"Used", func(t types.ResourceTicket) string { return kit.UsageText(t.Limits, t.Usage) }},
	},
	Scripted: map[string]func(types.ResourceTicket) string{
		"Limits": func(v types.ResourceTicket) string { return kit.ScriptedQuota(v.Limits) },
	},
	List:   client.ResourceTickets.List,
	Get:    client.ResourceTickets.Get,
	Remove: client.ResourceTickets.Delete,
	Tasks:  client.ResourceTickets.Tasks,
}

func init() { kit.Register(kit.ForOperators, ticketCommand) }

func ticketCommand(s *kit.Session) *cobra.Command {
	return tickets.Command(s, ticketCreate(s), ticketUpdate(s))
}

func ticketCreate(s *kit.Session) *cobra.Command {
	var name, limits string
	c := &cobra.Command{
		Use: "create", Short: "Grant resources to a tenant", Args: kit.Args(0, 0),
		Example: "  pleiad resource-ticket create --name gold --limits " + kit.ExampleLimits + " --tenant acme",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			tenant, err := s.Scope.Tenant(ctx)
			if err != nil {
				return err
			}
			if err := s.Prompt.Ask(kit.Question{Flag: "name", Prompt: "Resource ticket name", Value: &name}, limitsQuestion(&limits)); err != nil {
				return err
			}
			lines, err := ParseLines("limits", limits)
			if err != nil {
				return err
			}
			task, err := api.ResourceTickets.Create(ctx, tenant.ID, types.ResourceTicketCreateSpec{Name: name, Limits: lines})
			if err != nil {
				return err
			}
			return tickets.Finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the resource ticket")
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
	s.Scope.AddFlags(c, kit.InTenant)
	return c
}

func ticketUpdate(s *kit.Session) *cobra.Command {
	var limits string
	c := tickets.ObjectCommand(s, "update", "Change the limits of a resource ticket", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := tickets.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Ask(limitsQuestion(&limits)); err != nil {
			return err
		}
		lines, err := ParseLines("limits", limits)
		if err != nil {
			return err
		}
		task, err := api.ResourceTickets.Update(ctx, found.ID, types.LimitsSpec{Limits: lines})
		if err != nil {
			return err
		}
		return tickets.Finish(ctx, s, task, found.Name)
	})
	c.Long = `Change the limits of a resource ticket. --limits replaces all limits. No limit can be lower
than what projects have reserved.`
	c.Example += " --limits " + kit.ExampleLimits
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
	return c
}

// showTickets prints the quota of a tenant that has several tickets. Output for scripts has room only for one.
func showTickets(ctx context.Context, s *kit.Session, api *client.Client, tenant kit.Ref) (shown bool, _ error) {
	all, err := api.ResourceTickets.List(ctx, tenant.ID)
	switch {
	case err != nil || len(all) < 2:
		return false, err
	case s.Out.Format != kit.FormatTable:
		_, _ = fmt.Fprintf(s.Env.Stderr, "Warning: the tenant has %d resource tickets; \"pleiad resource-ticket list --tenant %s\" shows them all\n", len(all), cmp.Or(tenant.Name, tenant.ID))
		return false, nil
	}
	return true, kit.PrintList(s.Out, []kit.Column[types.ResourceTicket]{
		{"Resource ticket", func(t types.ResourceTicket) string { return t.Name }},
		{"Limits", func(t types.ResourceTicket) string { return kit.QuotaText(t.Limits) }},
		{"Used", func(t types.ResourceTicket) string { return kit.QuotaText(t.Usage) }},
	}, all, nil)
}

// ParseLines parses --limits or --cost.
func ParseLines(flag, text string) ([]types.QuotaLineItem, error) {
	lines, err := quota.ParseTriples("--"+flag, text)
	if err != nil {
		return nil, kit.UsageError{Err: errors.New(model.AsError(err).Message)}
	}
	return convert.To[[]types.QuotaLineItem](lines), nil
}
