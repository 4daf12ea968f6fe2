package kit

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
	InTenant
	InProject
)

// scopeResolver finds the tenant and the project that a command works in.
type scopeResolver struct {
	config *ContextFile
	conn   *connection

	TenantName, ProjectName string // from --tenant and --project
	everywhere              bool   // from --all-projects
}

// AddEverywhereFlag adds --all-projects to a list.
func (r *scopeResolver) AddEverywhereFlag(c *cobra.Command) {
	FlagGroup(c, ScopeFlags, func(f *pflag.FlagSet) {
		f.BoolVarP(&r.everywhere, "all-projects", "A", false, "cover all projects that you may see, in all tenants")
	})
}

// Check refuses flags that contradict each other, and splits --project TENANT/PROJECT.
func (r *scopeResolver) Check() error {
	if r.everywhere && r.TenantName+r.ProjectName != "" {
		return Usagef("--all-projects excludes --tenant and --project")
	}

	tenant, project, isPath := strings.Cut(r.ProjectName, "/")
	switch {
	case !isPath:
	case tenant == "" || project == "":
		return Usagef("--project must be NAME or TENANT/NAME (was %q)", r.ProjectName)
	case r.TenantName != "" && !strings.EqualFold(r.TenantName, tenant):
		return Usagef("--tenant is %q, but --project names the tenant %q", r.TenantName, tenant)
	default:
		r.TenantName, r.ProjectName = tenant, project
	}
	return nil
}

// AddFlags adds --tenant and --project to a command that works in one.
func (r *scopeResolver) AddFlags(c *cobra.Command, in scope) {
	FlagGroup(c, ScopeFlags, func(f *pflag.FlagSet) {
		if in >= InTenant {
			f.StringVarP(&r.TenantName, "tenant", "t", "", "`NAME` of the tenant (default: the one that is set)")
		}
		if in >= InProject {
			f.StringVarP(&r.ProjectName, "project", "p", "", "`NAME` of the project, or TENANT/NAME (default: the one that is set)")
		}
	})
}

// Tenant returns the tenant given by --tenant, else the current one, else the only one.
func (r *scopeResolver) Tenant(ctx context.Context) (Ref, error) {
	api, err := r.conn.API()
	if err != nil {
		return Ref{}, err
	}
	c, err := r.config.Load()
	if err != nil {
		return Ref{}, err
	}
	if r.TenantName == "" && c.Tenant != nil {
		return *c.Tenant, nil
	}
	all, err := api.Tenants.List(ctx)
	if err != nil {
		return Ref{}, err
	}
	return Tenants.choose(r.TenantName, all)
}

// Project returns the project given by --project, else the current one, else the only one.
func (r *scopeResolver) Project(ctx context.Context) (Ref, error) {
	c, err := r.config.Load()
	if err != nil {
		return Ref{}, err
	}
	if r.ProjectName == "" && r.TenantName == "" && c.Project != nil {
		return *c.Project, nil
	}
	tenant, err := r.Tenant(ctx)
	if err != nil {
		return Ref{}, err
	}
	api, err := r.conn.API()
	if err != nil {
		return Ref{}, err
	}
	all, err := api.Projects.List(ctx, tenant.ID)
	if err != nil {
		return Ref{}, err
	}
	return Projects.choose(r.ProjectName, all)
}

// creationFlags are the flags that a first tenant and a first project need.
var creationFlags = map[string]string{"tenant": "--limits " + ExampleLimits, "project": "--percent 100"}

// choose is like pick. Without a name, it returns the only tenant or project that the user can see.
func (r Resource[T, C]) choose(wanted string, all []T) (Ref, error) {
	const maxChoices = 10
	switch {
	case wanted != "":
		return r.pick(wanted, all)
	case len(all) == 1:
		return r.Ref(all[0]), nil
	case len(all) == 0:
		return Ref{}, WithAction(fmt.Errorf("no %s is set, and %w", r.Noun, errNoneVisible),
			fmt.Sprintf("create one with \"pleiad %s create NAME %s\", or ask an owner to give you a role with \"pleiad access grant\"", r.Noun, creationFlags[r.Noun]))
	}
	choices := Joined(all[:min(len(all), maxChoices)], ", ", func(v T) string { return r.Ref(v).Name })
	if len(all) > maxChoices {
		choices += ", …"
	}
	return Ref{}, fmt.Errorf("no %s is set; choose one of %s with \"pleiad %[1]s set NAME\", or use --%[1]s", r.Noun, choices)
}

// Owner returns the id of the project or else the tenant that the flags name, if any.
func (r *scopeResolver) Owner(ctx context.Context) (tenantID, projectID string, err error) {
	var tenant, project Ref
	if r.ProjectName != "" {
		project, err = r.Project(ctx)
	} else if r.TenantName != "" {
		tenant, err = r.Tenant(ctx)
	}
	return tenant.ID, project.ID, err
}

// Path returns TENANT/PROJECT or TENANT for what the flags name, or "".
func (r *scopeResolver) Path(ctx context.Context) (string, error) {
	if r.TenantName+r.ProjectName == "" {
		return "", nil
	}
	tenant, err := r.Tenant(ctx)
	if err != nil || r.ProjectName == "" {
		return tenant.Name, err
	}
	project, err := r.Project(ctx)
	return tenant.Name + "/" + project.Name, err
}
