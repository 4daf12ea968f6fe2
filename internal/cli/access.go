package cli

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// limitsUsage describes flags such as --limits.
const limitsUsage = "`LIMITS` as KEY VALUE UNIT, comma separated"

// exampleLimits is the value of --limits in examples.
const exampleLimits = "'vm.memory 64 GB, vm.cpu 32 COUNT'"

// limited is the client of a noun whose objects have a quota.
type limited interface {
	Quota(ctx context.Context, id string) (*types.Quota, error)
	SetQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
	UpdateQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
	ExcludeQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
}

// quotaCommand returns the commands for the quota of a noun's objects.
func quotaCommand[T any, C limited](s *session, r resource[T, C]) *cobra.Command {
	show := r.objectCommand(s, "show", "Show the quota of "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		quota, err := r.client(api).Quota(ctx, found.ID)
		if err != nil {
			return err
		}
		if r.noun == tenants.noun {
			if shown, err := showTickets(ctx, s, api, found); shown || err != nil {
				return err
			}
		}
		if s.out.format.structured() {
			return s.out.printDocument(quota)
		}
		return printList(s.out, []column[types.QuotaLineItem]{
			{"Limit", func(l types.QuotaLineItem) string { return l.Key }},
			{"Value", func(l types.QuotaLineItem) string { return amountText(l.Value, l.Unit) }},
			{"Used", func(l types.QuotaLineItem) string { return amountText(quota.Items[l.Key].Usage, l.Unit) }},
		}, types.LimitLines(quota.Items), nil)
	})
	show.Example = "  pleiad " + r.noun + " quota show " + r.example
	change := func(name, short string, send func(limited, context.Context, string, map[string]types.QuotaStatus) (*types.Task, error)) *cobra.Command {
		var limits string
		c := r.objectCommand(s, name, short+" "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
			if err := s.prompt.ask(limitsQuestion(&limits)); err != nil {
				return err
			}
			items, err := parseLimits(limits)
			if err != nil {
				return err
			}
			return r.change(ctx, s, args[0], func(id string) (*types.Task, error) { return send(r.client(api), ctx, id, items) })
		})
		c.Example = "  pleiad " + r.noun + " quota " + name + " " + r.example + " --limits " + exampleLimits
		c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
		return c
	}
	return groupCommand("quota", "Manage the quota of "+r.one(), show,
		change("set", "Replace all limits of", limited.SetQuota),
		change("update", "Change some limits of", limited.UpdateQuota),
		change("exclude", "Remove limits from", limited.ExcludeQuota))
}

func limitsQuestion(limits *string) question {
	return question{flag: "limits", prompt: "Limits, such as " + strings.Trim(exampleLimits, "'"), value: limits, missing: "--limits is required, such as --limits " + exampleLimits}
}

// parseLimits parses --limits and returns the limits by key.
func parseLimits(text string) (map[string]types.QuotaStatus, error) {
	lines, err := parseLines("limits", text)
	if err != nil {
		return nil, err
	}
	items := map[string]types.QuotaStatus{}
	for _, l := range lines {
		items[l.Key] = types.QuotaStatus{Unit: string(l.Unit), Limit: l.Value}
	}
	return items, nil
}

func amountText(value float64, unit types.Unit) string {
	return strconv.FormatFloat(value, 'f', -1, 64) + " " + string(unit)
}

// bound is the client of a noun whose objects have role bindings.
type bound interface {
	RoleBindings(ctx context.Context, id string) ([]types.RoleBinding, error)
	ChangeRoleBinding(ctx context.Context, id string, d types.RoleBindingDelta) (*types.Task, error)
}

// iamCommand returns the commands for the role bindings of a noun's objects.
func iamCommand[T any, C bound](s *session, r resource[T, C]) *cobra.Command {
	show := r.objectCommand(s, "show", "List the role bindings of "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		bindings, err := r.client(api).RoleBindings(ctx, found.ID)
		if err != nil {
			return err
		}
		return printList(s.out, bindingColumns, bindings, nil)
	})
	show.Example = "  pleiad " + r.noun + " iam show " + r.example
	change := func(name, short, action string) *cobra.Command {
		var principal, role string
		c := r.objectCommand(s, name, short+" "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
			if err := s.prompt.ask(question{flag: "principal", prompt: "User or group", value: &principal},
				question{flag: "role", prompt: "Role (owner, contributor, viewer)", value: &role}); err != nil {
				return err
			}
			role, err := keywordOf("--role", role, roleNames...)
			if err != nil {
				return err
			}
			return r.change(ctx, s, args[0], func(id string) (*types.Task, error) {
				return r.client(api).ChangeRoleBinding(ctx, id, types.RoleBindingDelta{Principal: principal, Action: action, Role: types.Role(role)})
			})
		})
		c.Example = "  pleiad " + r.noun + " iam " + name + " " + r.example + " --principal ada --role viewer"
		c.Flags().StringVarP(&principal, "principal", "p", "", "`NAME` of a user or group")
		c.Flags().StringVarP(&role, "role", "r", "", "`ROLE`: owner, contributor or viewer")
		must(c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(roleNames, cobra.ShellCompDirectiveNoFileComp)))
		return c
	}
	iam := groupCommand("iam", "Manage the role bindings of "+r.one(), show,
		change("add", "Add a role on", "ADD"),
		change("remove", "Remove a role on", "REMOVE"))
	iam.Long = "Manage the role bindings of " + r.one() + ". See also \"pleiad access\"."
	return iam
}

var roleNames = []string{string(types.RoleOwner), string(types.RoleContributor), string(types.RoleViewer)}

// grouped is the client of a noun whose objects have security groups.
type grouped interface {
	SetSecurityGroups(ctx context.Context, id string, groups []string) (*types.Task, error)
}

// securityGroupsUsage describes flags that set security groups.
const securityGroupsUsage = "security `GROUPS`, comma separated; they own a tenant, or contribute to a project"

// securityGroupsCommand returns the command that sets the security groups of an object.
func securityGroupsCommand[T any, C grouped](s *session, r resource[T, C]) *cobra.Command {
	c := r.objectCommand(s, "set-security-groups", "Set the security groups of "+r.one(), func(ctx context.Context, api *client.Client, args []string) error {
		return r.change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return r.client(api).SetSecurityGroups(ctx, id, splitList(args[1]))
		})
	})
	c.Use, c.Args, c.Aliases = "set-security-groups ID|NAME GROUPS", args(2, 2), []string{"set_security_groups"}
	c.Long = "Set the security groups of " + r.one() + ", comma separated.\n" +
		"They are owners of a tenant, and contributors to a project."
	c.Example += " admins,developers"
	return c
}
