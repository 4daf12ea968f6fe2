package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
)

const objectHelp = "OBJECT is system, or NOUN/NAME for a tenant, project, cluster, vm or image."

var bindingColumns = []column[model.RoleBinding]{
	{"Principal", func(b model.RoleBinding) string { return b.Principal }},
	{"Roles", func(b model.RoleBinding) string {
		return joined(b.Roles, ",", func(r model.Role) string { return string(r) })
	}},
}

// guarded is an object that has role bindings.
type guarded struct {
	model.Entity
	client bound
}

func findGuarded(ctx context.Context, s *session, api *client.Client, object string) (guarded, error) {
	switch noun, name, _ := strings.Cut(object, "/"); {
	case object == "system":
		return guarded{model.Entity{Kind: policy.System, ID: "default"}, api.Deployments}, nil
	case name == "":
	case noun == tenants.noun:
		return resolveGuarded(ctx, s, api, tenants, name)
	case noun == projects.noun:
		return resolveGuarded(ctx, s, api, projects, name)
	case noun == clusters.noun:
		return resolveGuarded(ctx, s, api, clusters, name)
	case noun == vms.noun:
		return resolveGuarded(ctx, s, api, vms, name)
	case noun == images.noun:
		return resolveGuarded(ctx, s, api, images, name)
	}
	return guarded{}, usagef("%q is not an object. %s", object, objectHelp)
}

func resolveGuarded[T any, C bound](ctx context.Context, s *session, api *client.Client, r resource[T, C], name string) (guarded, error) {
	found, err := r.resolve(ctx, s, name)
	return guarded{model.Entity{Kind: r.noun, ID: found.ID}, r.client(api)}, err
}

// guardedCommand returns a command whose last argument is an object.
func guardedCommand(s *session, use, short, example string, run func(context.Context, *client.Client, guarded, []string) error) *cobra.Command {
	n := strings.Count(use, " ")
	c := &cobra.Command{
		Use: use, Short: short, Long: short + ".\n\n" + objectHelp, Args: args(n, n), Example: "  pleiad " + example,
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			g, err := findGuarded(ctx, s, api, args[n-1])
			if err != nil {
				return err
			}
			return run(ctx, api, g, args)
		}),
	}
	s.scope.addFlags(c, inProject)
	return c
}

func init() { register(forTenants, accessCommand) }

func accessCommand(s *session) *cobra.Command {
	change := func(name, short, action string) *cobra.Command {
		c := guardedCommand(s, name+" PRINCIPAL ROLE OBJECT", short, "access "+name+` 'corp\developers' contributor project/web`,
			func(ctx context.Context, _ *client.Client, g guarded, args []string) error {
				d := model.RoleBindingDelta{Principal: args[0], Action: action, Role: model.Role(args[1])}
				if action == "REMOVE" {
					if err := requireBinding(ctx, g, d, args[2]); err != nil {
						return err
					}
				}
				task, err := g.client.ChangeRoleBinding(ctx, g.ID, d)
				if err != nil {
					return err
				}
				return s.tasks.finish(ctx, task, args[2])
			})
		c.Long += `
ROLE is owner, contributor or viewer; on the system, administrator, operator or auditor.
PRINCIPAL is the name of a local user, PROVIDER:USER, PROVIDER\GROUP, or the principal of a
service account. "pleiad auth whoami" shows users their own.`
		return c
	}
	list := guardedCommand(s, "list OBJECT", "List the role bindings of an object", "access list project/web",
		func(ctx context.Context, _ *client.Client, g guarded, _ []string) error {
			bindings, err := g.client.RoleBindings(ctx, g.ID)
			if err != nil {
				return err
			}
			return printList(s.out, bindingColumns, bindings, nil)
		})
	list.Long += "\nSecurity groups, and roles on the objects that contain it, apply in addition."
	return groupCommand("access", "Manage who has which role", list,
		change("grant", "Grant a role on an object and everything in it", "ADD"), change("revoke", "Revoke a role on an object", "REMOVE"))
}

// requireBinding keeps a misspelled revocation from looking like a success.
func requireBinding(ctx context.Context, g guarded, d model.RoleBindingDelta, object string) error {
	bindings, err := g.client.RoleBindings(ctx, g.ID)
	if err != nil || slices.ContainsFunc(bindings, func(b model.RoleBinding) bool { return b.Principal == d.Principal && slices.Contains(b.Roles, d.Role) }) {
		return err
	}
	return fmt.Errorf("%s was not granted the role %s on %s; see \"pleiad access list %[3]s\"", d.Principal, d.Role, object)
}

func authCanI(s *session) *cobra.Command {
	c := guardedCommand(s, "can-i PERMISSION OBJECT", "Check whether you have a permission", "auth can-i delete cluster/web",
		func(ctx context.Context, api *client.Client, g guarded, args []string) error {
			decision, err := api.Auth.CanI(ctx, args[0], g.Entity)
			switch {
			case err != nil:
			case !decision.Allowed:
				s.out.say("no")
				err = decision.Refusal
			case s.out.format.structured():
				err = s.out.printDocument(decision)
			default:
				s.out.say("yes")
			}
			return err
		})
	c.Long += "\nPERMISSION is one of " + joined(policy.Permissions, ", ", func(p policy.Permission) string { return string(p) }) +
		".\nThe exit code is 0 for yes and 1 for no."
	return c
}
