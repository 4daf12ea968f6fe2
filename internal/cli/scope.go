package cli

import (
	"context"
	"errors"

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
}

// addFlags adds --tenant and --project to a command that works in one.
func (r *scopeResolver) addFlags(c *cobra.Command, in scope) {
	flagGroup(c, scopeFlags, func(f *pflag.FlagSet) {
		if in >= inTenant {
			f.StringVarP(&r.tenantName, "tenant", "t", "", "`NAME` of the tenant (default: the one that is set)")
		}
		if in >= inProject {
			f.StringVarP(&r.projectName, "project", "p", "", "`NAME` of the project (default: the one that is set)")
		}
	})
}

// tenant returns the tenant given by --tenant, or the current one.
func (r *scopeResolver) tenant(ctx context.Context) (ref, error) {
	api, err := r.conn.api()
	if err != nil {
		return ref{}, err
	}
	c, err := r.config.load()
	if err != nil {
		return ref{}, err
	}
	if r.tenantName == "" {
		if c.Tenant == nil {
			return ref{}, errors.New("no tenant is set; set one with \"pleiad tenant set NAME\", or use --tenant")
		}
		return *c.Tenant, nil
	}
	all, err := api.Tenants.List(ctx)
	if err != nil {
		return ref{}, err
	}
	return tenants.pick(r.tenantName, all)
}

// project returns the project given by --project, or the current one.
func (r *scopeResolver) project(ctx context.Context) (ref, error) {
	c, err := r.config.load()
	if err != nil {
		return ref{}, err
	}
	if r.projectName == "" {
		if c.Project == nil || r.tenantName != "" {
			return ref{}, errors.New("no project is set; set one with \"pleiad project set NAME\", or use --project")
		}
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
	return projects.pick(r.projectName, all)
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
