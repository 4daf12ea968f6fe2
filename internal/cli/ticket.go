package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

var tickets = resource[types.ResourceTicket, client.ResourceTickets]{
	noun: "resource-ticket", short: "Manage the resources that tenants may use", example: "gold", scope: inTenant,
	client: func(c *client.Client) client.ResourceTickets { return c.ResourceTickets },
	ref:    func(t types.ResourceTicket) ref { return ref{t.ID, t.Name} },
	columns: []column[types.ResourceTicket]{
		{"ID", func(t types.ResourceTicket) string { return t.ID }},
		{"Name", func(t types.ResourceTicket) string { return t.Name }},
		{"Limits", func(t types.ResourceTicket) string { return quotaText(t.Limits) }},
	},
	details: []column[types.ResourceTicket]{
		{"ID", func(t types.ResourceTicket) string { return t.ID }},
		{"Name", func(t types.ResourceTicket) string { return t.Name }},
		{"Tenant ID", func(t types.ResourceTicket) string { return t.TenantID }},
		{"Used", func(t types.ResourceTicket) string { return usageText(t.Limits, t.Usage) }},
	},
	scripted: map[string]func(types.ResourceTicket) string{
		"Limits": func(v types.ResourceTicket) string { return scriptedQuota(v.Limits) },
	},
	list:   client.ResourceTickets.List,
	get:    client.ResourceTickets.Get,
	remove: client.ResourceTickets.Delete,
	tasks:  client.ResourceTickets.Tasks,
}

func init() { register(forOperators, ticketCommand) }

func ticketCommand(s *session) *cobra.Command {
	return tickets.command(s, ticketCreate(s), ticketUpdate(s))
}

func ticketCreate(s *session) *cobra.Command {
	var name, limits string
	c := &cobra.Command{
		Use: "create", Short: "Grant resources to a tenant", Args: args(0, 0),
		Example: "  pleiad resource-ticket create --name gold --limits " + exampleLimits + " --tenant acme",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			tenant, err := s.scope.tenant(ctx)
			if err != nil {
				return err
			}
			if err := s.prompt.ask(question{flag: "name", prompt: "Resource ticket name", value: &name}, limitsQuestion(&limits)); err != nil {
				return err
			}
			lines, err := parseLines("limits", limits)
			if err != nil {
				return err
			}
			task, err := api.ResourceTickets.Create(ctx, tenant.ID, types.ResourceTicketCreateSpec{Name: name, Limits: lines})
			if err != nil {
				return err
			}
			return tickets.finish(ctx, s, task, name)
		}),
	}
	c.Flags().StringVarP(&name, "name", "n", "", "`NAME` of the resource ticket")
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
	s.scope.addFlags(c, inTenant)
	return c
}

func ticketUpdate(s *session) *cobra.Command {
	var limits string
	c := tickets.objectCommand(s, "update", "Change the limits of a resource ticket", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := tickets.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.ask(limitsQuestion(&limits)); err != nil {
			return err
		}
		lines, err := parseLines("limits", limits)
		if err != nil {
			return err
		}
		task, err := api.ResourceTickets.Update(ctx, found.ID, types.LimitsSpec{Limits: lines})
		if err != nil {
			return err
		}
		return tickets.finish(ctx, s, task, found.Name)
	})
	c.Long = `Change the limits of a resource ticket. --limits replaces all limits. No limit can be lower
than what projects have reserved.`
	c.Example += " --limits " + exampleLimits
	c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
	return c
}

// showTickets prints the quota of a tenant that has several tickets. Output for scripts has room only for one.
func showTickets(ctx context.Context, s *session, api *client.Client, tenant ref) (shown bool, _ error) {
	all, err := api.ResourceTickets.List(ctx, tenant.ID)
	switch {
	case err != nil || len(all) < 2:
		return false, err
	case s.out.format != formatTable:
		fmt.Fprintf(s.env.Stderr, "Warning: the tenant has %d resource tickets; \"pleiad resource-ticket list --tenant %s\" shows them all\n", len(all), cmp.Or(tenant.Name, tenant.ID))
		return false, nil
	}
	return true, printList(s.out, []column[types.ResourceTicket]{
		{"Resource ticket", func(t types.ResourceTicket) string { return t.Name }},
		{"Limits", func(t types.ResourceTicket) string { return quotaText(t.Limits) }},
		{"Used", func(t types.ResourceTicket) string { return quotaText(t.Usage) }},
	}, all, nil)
}

// parseLines parses --limits or --cost.
func parseLines(flag, text string) ([]types.QuotaLineItem, error) {
	lines, err := quota.ParseTriples("--"+flag, text)
	if err != nil {
		return nil, usageError{Err: errors.New(model.AsError(err).Message)}
	}
	return convert.To[[]types.QuotaLineItem](lines), nil
}
