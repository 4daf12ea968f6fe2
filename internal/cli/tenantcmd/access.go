package tenantcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// limitsUsage describes flags such as --limits.
const limitsUsage = "`LIMITS` as KEY VALUE UNIT, comma separated"

// limited is the client of a noun whose objects have a quota.
type limited interface {
	Quota(ctx context.Context, id string) (*types.Quota, error)
	SetQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
	UpdateQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
	ExcludeQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error)
}

// quotaCommand returns the commands for the quota of a noun's objects.
func quotaCommand[T any, C limited](s *kit.Session, r kit.Resource[T, C]) *cobra.Command {
	show := r.ObjectCommand(s, "show", "Show the quota of "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		quota, err := r.Client(api).Quota(ctx, found.ID)
		if err != nil {
			return err
		}
		if r.Noun == kit.Tenants.Noun {
			if shown, err := showTickets(ctx, s, api, found); shown || err != nil {
				return err
			}
		}
		if s.Out.Format.Structured() {
			return s.Out.PrintDocument(quota)
		}
		return kit.PrintList(s.Out, []kit.Column[types.QuotaLineItem]{
			{"Limit", func(l types.QuotaLineItem) string { return l.Key }},
			{"Value", func(l types.QuotaLineItem) string { return kit.AmountText(l.Value, l.Unit) }},
			{"Used", func(l types.QuotaLineItem) string { return kit.AmountText(quota.Items[l.Key].Usage, l.Unit) }},
		}, types.LimitLines(quota.Items), nil)
	})
	show.Example = "  pleiad " + r.Noun + " quota show " + r.Example
	change := func(name, short string, send func(limited, context.Context, string, map[string]types.QuotaStatus) (*types.Task, error)) *cobra.Command {
		var limits string
		c := r.ObjectCommand(s, name, short+" "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
			if err := s.Prompt.Ask(limitsQuestion(&limits)); err != nil {
				return err
			}
			items, err := parseLimits(limits)
			if err != nil {
				return err
			}
			return r.Change(ctx, s, args[0], func(id string) (*types.Task, error) { return send(r.Client(api), ctx, id, items) })
		})
		c.Example = "  pleiad " + r.Noun + " quota " + name + " " + r.Example + " --limits " + kit.ExampleLimits
		c.Flags().StringVarP(&limits, "limits", "l", "", limitsUsage)
		return c
	}
	return kit.GroupCommand("quota", "Manage the quota of "+r.One(), show,
		change("set", "Replace all limits of", limited.SetQuota),
		change("update", "Change some limits of", limited.UpdateQuota),
		change("exclude", "Remove limits from", limited.ExcludeQuota))
}

func limitsQuestion(limits *string) kit.Question {
	return kit.Question{Flag: "limits", Prompt: "Limits, such as " + strings.Trim(kit.ExampleLimits, "'"), Value: limits, Missing: "--limits is required, such as --limits " + kit.ExampleLimits}
}

// parseLimits parses --limits and returns the limits by key.
func parseLimits(text string) (map[string]types.QuotaStatus, error) {
	lines, err := ParseLines("limits", text)
	if err != nil {
		return nil, err
	}
	items := map[string]types.QuotaStatus{}
	for _, l := range lines {
		items[l.Key] = types.QuotaStatus{Unit: string(l.Unit), Limit: l.Value}
	}
	return items, nil
}

// Bound is the client of a noun whose objects have role bindings.
type Bound interface {
	RoleBindings(ctx context.Context, id string) ([]types.RoleBinding, error)
	ChangeRoleBinding(ctx context.Context, id string, d types.RoleBindingDelta) (*types.Task, error)
}

// IAMCommand returns the commands for the role bindings of a noun's objects.
func IAMCommand[T any, C Bound](s *kit.Session, r kit.Resource[T, C]) *cobra.Command {
	show := r.ObjectCommand(s, "show", "List the role bindings of "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		found, err := r.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		bindings, err := r.Client(api).RoleBindings(ctx, found.ID)
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, bindingColumns, bindings, nil)
	})
	show.Example = "  pleiad " + r.Noun + " iam show " + r.Example
	change := func(name, short, action string) *cobra.Command {
		var principal, role string
		c := r.ObjectCommand(s, name, short+" "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
			if err := s.Prompt.Ask(kit.Question{Flag: "principal", Prompt: "User or group", Value: &principal},
				kit.Question{Flag: "role", Prompt: "Role (owner, contributor, viewer)", Value: &role}); err != nil {
				return err
			}
			role, err := kit.KeywordOf("--role", role, roleNames...)
			if err != nil {
				return err
			}
			return r.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
				return r.Client(api).ChangeRoleBinding(
					ctx, id, types.RoleBindingDelta{Principal: principal, Action: action, Role: types.Role(role)},
				)
			})
		})
		c.Example = "  pleiad " + r.Noun + " iam " + name + " " + r.Example + " --principal ada --role viewer"
		c.Flags().StringVarP(&principal, "principal", "p", "", "`NAME` of a user or group")
		c.Flags().StringVarP(&role, "role", "r", "", "`ROLE`: owner, contributor or viewer")
		kit.Must(c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(roleNames, cobra.ShellCompDirectiveNoFileComp)))
		return c
	}
	iam := kit.GroupCommand("iam", "Manage the role bindings of "+r.One(), show,
		change("add", "Add a role on", "ADD"),
		change("remove", "Remove a role on", "REMOVE"))
	iam.Long = "Manage the role bindings of " + r.One() + ". See also \"pleiad access\"."
	return iam
}

var roleNames = []string{string(types.RoleOwner), string(types.RoleContributor), string(types.RoleViewer)}

// Grouped is the client of a noun whose objects have security groups.
type Grouped interface {
	SetSecurityGroups(ctx context.Context, id string, groups []string) (*types.Task, error)
}

// securityGroupsUsage describes flags that set security groups.
const securityGroupsUsage = "security `GROUPS`, comma separated; they own a tenant, or contribute to a project"

// securityGroupsCommand returns the command that sets the security groups of an object.
func securityGroupsCommand[T any, C Grouped](s *kit.Session, r kit.Resource[T, C]) *cobra.Command {
	c := r.ObjectCommand(s, "set-security-groups", "Set the security groups of "+r.One(), func(ctx context.Context, api *client.Client, args []string) error {
		return r.Change(ctx, s, args[0], func(id string) (*types.Task, error) {
			return r.Client(api).SetSecurityGroups(ctx, id, kit.SplitList(args[1]))
		})
	})
	c.Use, c.Args, c.Aliases = "set-security-groups ID|NAME GROUPS", kit.Args(2, 2), []string{"set_security_groups"}
	c.Long = "Set the security groups of " + r.One() + ", comma separated.\n" +
		"They are owners of a tenant, and contributors to a project."
	c.Example += " admins,developers"
	return c
}

var bindingColumns = []kit.Column[types.RoleBinding]{
	{"Principal", func(b types.RoleBinding) string { return b.Principal }},
	{"Roles", RolesText},
}

func RolesText(b types.RoleBinding) string {
	return kit.Joined(b.Roles, ",", func(r types.Role) string { return string(r) })
}
