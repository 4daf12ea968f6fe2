package accesscmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/tenantcmd"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

const objectHelp = "OBJECT is system, or NOUN/NAME for a tenant, project, cluster, vm or image."

var grantColumns = []kit.Column[types.Grant]{
	{"Principal", func(g types.Grant) string { return g.Principal }},
	{"Roles", func(g types.Grant) string { return tenantcmd.RolesText(g.RoleBinding) }},
	{"From", func(g types.Grant) string {
		if g.SecurityGroup {
			return g.From + " (security group)"
		}
		if g.WhileMember {
			return g.From + " (creator)"
		}
		return g.From
	}},
}

// guarded is an object that has role bindings.
type guarded struct {
	types.Entity
	client tenantcmd.Bound
}

// cutObject splits NOUN/NAME, and returns the noun in lower case.
func cutObject(object string) (noun, name string, named bool) {
	noun, name, named = strings.Cut(object, "/")
	return strings.ToLower(noun), name, named
}

func findGuarded(ctx context.Context, s *kit.Session, api *client.Client, object string) (guarded, error) {
	switch noun, name, named := cutObject(object); {
	case noun == "system" && !named:
		return guarded{types.Entity{Kind: policy.System, ID: "default"}, api.Deployments}, nil
	case name == "":
	case noun == kit.Tenants.Noun:
		return resolveGuarded(ctx, s, api, kit.Tenants, name)
	case noun == kit.Projects.Noun:
		return resolveGuarded(ctx, s, api, kit.Projects, name)
	case noun == nouns.Clusters.Noun:
		return resolveGuarded(ctx, s, api, nouns.Clusters, name)
	case noun == nouns.VMs.Noun:
		return resolveGuarded(ctx, s, api, nouns.VMs, name)
	case noun == nouns.Images.Noun:
		return resolveGuarded(ctx, s, api, nouns.Images, name)
	}
	return guarded{}, kit.Usagef("%q is not an object. %s", object, objectHelp)
}

func resolveGuarded[T any, C tenantcmd.Bound](
	ctx context.Context, s *kit.Session, api *client.Client, r kit.Resource[T, C], name string,
) (guarded, error) {
	found, err := r.Resolve(ctx, s, name)
	return guarded{types.Entity{Kind: r.Noun, ID: found.ID}, r.Client(api)}, err
}

// guardedCommand returns a command whose last argument is an object.
func guardedCommand(
	s *kit.Session, use, short, example string, run func(context.Context, *client.Client, guarded, []string) error,
) *cobra.Command {
	n := strings.Count(use, " ")
	c := &cobra.Command{
		Use: use, Short: short, Long: short + ".\n\n" + objectHelp, Args: kit.Args(n, n), Example: "  pleiad " + example,
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			g, err := findGuarded(ctx, s, api, args[n-1])
			if err != nil {
				return err
			}
			return run(ctx, api, g, args)
		}),
	}
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

func init() { kit.Register(kit.ForTenants, accessCommand) }

func accessCommand(s *kit.Session) *cobra.Command {
	type sender func(context.Context, *client.Client, guarded, string, types.Role) (*types.Task, error)
	change := func(name, short string, send sender) *cobra.Command {
		c := guardedCommand(s, name+" PRINCIPAL ROLE OBJECT", short, "access "+name+` 'corp\developers' contributor project/web`,
			func(ctx context.Context, api *client.Client, g guarded, args []string) error {
				task, err := send(ctx, api, g, args[0], types.Role(strings.ToLower(args[1])))
				if err != nil {
					return err
				}
				return s.Tasks.Finish(ctx, task, args[2])
			})
		c.Long += `
ROLE is owner, contributor or viewer; on the system, administrator, operator or auditor.
PRINCIPAL is the name of a local user, PROVIDER:USER, PROVIDER\GROUP, or the principal of a
service account. "pleiad auth whoami" shows users their own.`
		return c
	}
	list := guardedCommand(s, "list OBJECT", "List who has a role on an object", "access list project/web",
		func(ctx context.Context, api *client.Client, g guarded, _ []string) error {
			access, err := api.Auth.Access(ctx, g.Entity)
			if err != nil {
				return err
			}
			if len(access.Hidden) > 0 {
				fmt.Fprintf(s.Env.Stderr, "Roles on %s also apply, but you may not view them.\n", strings.Join(access.Hidden, ", "))
			}
			return kit.PrintList(s.Out, grantColumns, access.Grants, nil)
		})
	list.Long += "\nThe list includes security groups, and roles on the objects that contain it."
	return kit.GroupCommand("access", "Manage who has which role", list,
		change("grant", "Grant a role on an object and everything in it", grantRole), change("revoke", "Revoke a role on an object", revokeRole))
}

func grantRole(ctx context.Context, _ *client.Client, g guarded, principal string, role types.Role) (*types.Task, error) {
	return g.client.ChangeRoleBinding(ctx, g.ID, types.RoleBindingDelta{Principal: principal, Action: "ADD", Role: role, Verify: true})
}

// revokeRole removes the role binding and the security group that give a principal a role. It fails
// if there is neither, so that a misspelled revocation does not look like a success.
func revokeRole(ctx context.Context, api *client.Client, g guarded, principal string, role types.Role) (task *types.Task, err error) {
	access, err := api.Auth.Access(ctx, g.Entity)
	if err != nil {
		return nil, err
	}
	var isBound, isGroup bool
	var inheritedFrom string
	otherGroups := []string{}
	for _, grant := range access.Grants {
		switch matches := grant.Principal == principal && slices.Contains(grant.Roles, role); {
		case matches && grant.Inherited:
			inheritedFrom = grant.From
		case matches && grant.SecurityGroup:
			isGroup = true
		case matches:
			isBound = true
		case grant.SecurityGroup && !grant.Inherited:
			otherGroups = append(otherGroups, grant.Principal)
		}
	}
	if !isBound && !isGroup {
		if inheritedFrom != "" {
			return nil, fmt.Errorf("%s inherits the role %s from %s; revoke it there", principal, role, inheritedFrom)
		}
		return nil, fmt.Errorf("%s was not granted the role %s on this object; see \"pleiad access list\"", principal, role)
	}
	if groups, ok := g.client.(tenantcmd.Grouped); ok && isGroup {
		task, err = groups.SetSecurityGroups(ctx, g.ID, otherGroups)
	}
	if err == nil && isBound {
		task, err = g.client.ChangeRoleBinding(ctx, g.ID, types.RoleBindingDelta{Principal: principal, Action: "REMOVE", Role: role})
	}
	return task, err
}

// findAsked returns the object that can-i asks about. The permission to create an object is one
// on the object that will contain it.
func findAsked(ctx context.Context, s *kit.Session, api *client.Client, permission policy.Permission, object string) (types.Entity, error) {
	switch noun, name, named := cutObject(object); {
	case permission == policy.Create && slices.Contains([]string{nouns.Clusters.Noun, nouns.VMs.Noun, nouns.Disks.Noun}, noun):
		project, err := s.Scope.Project(ctx)
		return types.Entity{Kind: kit.Projects.Noun, ID: project.ID}, err
	case permission == policy.Create && noun == kit.Projects.Noun && !named:
		tenant, err := s.Scope.Tenant(ctx)
		return types.Entity{Kind: kit.Tenants.Noun, ID: tenant.ID}, err
	case noun == nouns.Disks.Noun && name != "":
		disk, err := nouns.Disks.Resolve(ctx, s, name)
		return types.Entity{Kind: "persistent-disk", ID: disk.ID}, err
	}
	g, err := findGuarded(ctx, s, api, object)
	return g.Entity, err
}

func authCanI(s *kit.Session) *cobra.Command {
	c := &cobra.Command{
		Use: "can-i PERMISSION OBJECT", Short: "Check whether you have a permission", Args: kit.Args(2, 2),
		Long: "Check whether you have a permission.\n\n" + objectHelp +
			"\nIt can also be disk/NAME or, after create, just project, cluster, vm or disk.",
		Example: "  pleiad auth can-i delete cluster/web\n  pleiad auth can-i create cluster",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			object, err := findAsked(ctx, s, api, policy.Permission(strings.ToLower(args[0])), args[1])
			if err != nil {
				return err
			}
			decision, err := api.Auth.CanI(ctx, args[0], object)
			switch {
			case err != nil:
			case !decision.Allowed:
				s.Out.Say("no")
				err = decision.Refusal
			case s.Out.Format.Structured():
				err = s.Out.PrintDocument(decision)
			default:
				s.Out.Say("yes")
			}
			return err
		}),
	}
	s.Scope.AddFlags(c, kit.InProject)
	c.Long += "\nPERMISSION is one of " + kit.Joined(policy.Permissions, ", ", func(p policy.Permission) string { return string(p) }) +
		".\nThe exit code is 0 for yes and 1 for no."
	return c
}
