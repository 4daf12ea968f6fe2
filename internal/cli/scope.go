package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// scope is what the objects of a noun belong to.
type scope int

const (
	inSystem scope = iota
	inTenant
	inProject
)

// scopeResolver finds the tenant and the project that a command works in.
type scopeResolver struct {
	config *contextFile
	conn   *connection

	tenantName, projectName string // from --tenant and --project
	everywhere              bool   // from --all-projects
}

// addEverywhereFlag adds --all-projects to a list.
func (r *scopeResolver) addEverywhereFlag(c *cobra.Command) {
	flagGroup(c, scopeFlags, func(f *pflag.FlagSet) {
		f.BoolVarP(&r.everywhere, "all-projects", "A", false, "cover all projects that you may see, in all tenants")
	})
}

// check refuses flags that contradict each other, and splits --project TENANT/PROJECT.
func (r *scopeResolver) check() error {
	if r.everywhere && r.tenantName+r.projectName != "" {
		return usagef("--all-projects excludes --tenant and --project")
	}

	tenant, project, isPath := strings.Cut(r.projectName, "/")
	switch {
	case !isPath:
	case tenant == "" || project == "":
		return usagef("--project must be NAME or TENANT/NAME (was %q)", r.projectName)
	case r.tenantName != "" && !strings.EqualFold(r.tenantName, tenant):
		return usagef("--tenant is %q, but --project names the tenant %q", r.tenantName, tenant)
	default:
		r.tenantName, r.projectName = tenant, project
	}
	return nil
}

// addFlags adds --tenant and --project to a command that works in one.
func (r *scopeResolver) addFlags(c *cobra.Command, in scope) {
	flagGroup(c, scopeFlags, func(f *pflag.FlagSet) {
		if in >= inTenant {
			f.StringVarP(&r.tenantName, "tenant", "t", "", "`NAME` of the tenant (default: the one that is set)")
		}
		if in >= inProject {
			f.StringVarP(&r.projectName, "project", "p", "", "`NAME` of the project, or TENANT/NAME (default: the one that is set)")
		}
	})
}

// tenant returns the tenant given by --tenant, else the current one, else the only one.
func (r *scopeResolver) tenant(ctx context.Context) (ref, error) {
	api, err := r.conn.api()
	if err != nil {
		return ref{}, err
	}
	c, err := r.config.load()
	if err != nil {
		return ref{}, err
	}
	if r.tenantName == "" && c.Tenant != nil {
		return *c.Tenant, nil
	}
	all, err := api.Tenants.List(ctx)
	if err != nil {
		return ref{}, err
	}
	return tenants.choose(r.tenantName, all)
}

// project returns the project given by --project, else the current one, else the only one.
func (r *scopeResolver) project(ctx context.Context) (ref, error) {
	c, err := r.config.load()
	if err != nil {
		return ref{}, err
	}
	if r.projectName == "" && r.tenantName == "" && c.Project != nil {
		return *c.Project, nil
	}
	tenant, err := r.tenant(ctx)
	if err != nil {
		return ref{}, err
	}
	api, err := r.conn.api()
	if err != nil {
		return ref{}, err
	}
	all, err := api.Projects.List(ctx, tenant.ID)
	if err != nil {
		return ref{}, err
	}
	return projects.choose(r.projectName, all)
}

// creationFlags are the flags that a first tenant and a first project need.
var creationFlags = map[string]string{"tenant": "--limits " + exampleLimits, "project": "--percent 100"}

// choose is like pick. Without a name, it returns the only tenant or project that the user can see.
func (r resource[T, C]) choose(wanted string, all []T) (ref, error) {
	const maxChoices = 10
	switch {
	case wanted != "":
		return r.pick(wanted, all)
	case len(all) == 1:
		return r.ref(all[0]), nil
	case len(all) == 0:
		return ref{}, withAction(fmt.Errorf("no %s is set, and %w", r.noun, errNoneVisible),
			fmt.Sprintf("create one with \"pleiad %s create NAME %s\", or ask an owner to give you a role with \"pleiad access grant\"", r.noun, creationFlags[r.noun]))
	}
	choices := joined(all[:min(len(all), maxChoices)], ", ", func(v T) string { return r.ref(v).Name })
	if len(all) > maxChoices {
		choices += ", …"
	}
	return ref{}, fmt.Errorf("no %s is set; choose one of %s with \"pleiad %[1]s set NAME\", or use --%[1]s", r.noun, choices)
}

// owner returns the id of the project or else the tenant that the flags name, if any.
func (r *scopeResolver) owner(ctx context.Context) (tenantID, projectID string, err error) {
	var tenant, project ref
	if r.projectName != "" {
		project, err = r.project(ctx)
	} else if r.tenantName != "" {
		tenant, err = r.tenant(ctx)
	}
	return tenant.ID, project.ID, err
}

// path returns TENANT/PROJECT or TENANT for what the flags name, or "".
func (r *scopeResolver) path(ctx context.Context) (string, error) {
	if r.tenantName+r.projectName == "" {
		return "", nil
	}
	tenant, err := r.tenant(ctx)
	if err != nil || r.projectName == "" {
		return tenant.Name, err
	}
	project, err := r.project(ctx)
	return tenant.Name + "/" + project.Name, err
}
