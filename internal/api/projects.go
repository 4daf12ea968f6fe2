package api

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/model"
)

// Projects is the service that manages projects.
type Projects interface {
	CreateProject(ctx context.Context, tenantID string, spec model.ProjectCreateSpec) (*model.Task, error)
	UpdateProject(ctx context.Context, id string, spec model.LimitsSpec) (*model.Task, error)
	DeleteProject(ctx context.Context, id string) (*model.Task, error)
	SetProjectGroups(ctx context.Context, id string, groups []string) (*model.Task, error)
	// SetProjectQuota replaces the limits of a project with the result of change.
	SetProjectQuota(ctx context.Context, operation, id string, change func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error)
}

var projects = &noun[model.Project]{
	description: description{tag: "tenants", kind: "project", path: "/v1/projects", notFound: model.CodeProjectNotFound},
	source:      projectSource,
	head:        func(v *model.Project) head { return headOf(&v.Meta) },
	place:       func(v *model.Project) place { return place{projectID: v.ID} },
	filters: map[string]func(*model.Project) []string{
		"name":     value(func(v *model.Project) string { return v.Name }),
		"tenantId": value(func(v *model.Project) string { return v.TenantID }),
	},
	complete: func(v *model.Project) {
		orEmpty(&v.ResourceTicket.Limits)
		orEmpty(&v.ResourceTicket.Usage)
	},
	relate: relateProject,
	outline: func(v *model.Project) *model.Project {
		return &model.Project{Meta: model.Meta{ID: v.ID, Name: v.Name}, TenantID: v.TenantID}
	},
}

func projectRoutes(s *server) {
	n := projects
	listIn(s, n.op("listProjects", "GET /v1/tenants/{id}/projects", "List the projects of a tenant"), tenants, "tenantId", n, "name")
	change(s, n.op("createProject", "POST /v1/tenants/{id}/projects", "Create a project with a share of a resource ticket"), tenants, s.Projects.CreateProject)
	change(s, projects.op("setDefaultProtection", "PUT /v1/projects/{id}/default_protection",
		"Decide whether a project's new clusters, VMs and disks get deletion protection"), projects, s.Protection.SetProjectDefault)
	get(s, n.op("getProject", "GET /v1/projects/{id}", "Show a project"), n)
	change(s, n.op("updateProject", "PATCH /v1/projects/{id}", "Change a project's share of its resource ticket"), n, s.Projects.UpdateProject)
	act(s, n.op("deleteProject", "DELETE /v1/projects/{id}", "Delete an empty project and return its quota"), n, s.Projects.DeleteProject)
	change(s, withStatusOK(n.op("setProjectSecurityGroups", "POST /v1/projects/{id}/set_security_groups", "Replace the security groups of a project")), n, names(s.Projects.SetProjectGroups))
	projectRuleRoutes(s)
	usageHoursRoutes(s)
	quotaRoutes(s, "Project", n, func(p model.Project) *model.Quota { return p.Quota }, s.Projects.SetProjectQuota)
	roleRoutes(s, "Project", n, func(p model.Project) []model.RoleBinding { return p.RoleBindings })
	listIn(s, n.op("listProjectTasks", "GET /v1/projects/{id}/tasks", "List the tasks of a project"), n, "projectId", tasks, "state", "kind")
}

// relateProject adds the quota, the warnings about it and the inherited groups of a project.
func relateProject(ctx context.Context, from objects, p *model.Project) error {
	p.Quota = model.QuotaOf(p.ResourceTicket.Limits, p.ResourceTicket.Usage)
	tenant, err := tenants.source(from).Get(ctx, p.TenantID)
	if errors.Is(err, ErrNotFound) { // should not happen, but must not break the list of projects
		tenant, err = &model.Tenant{}, nil
	}
	if err != nil {
		return err
	}
	if p.Warnings, err = limitWarnings(ctx, from, p.ResourceTicket.Limits); err != nil {
		return err
	}
	return inheritGroups(ctx, from, &p.SecurityGroups, tenant.SecurityGroups)
}
