package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Projects is the client for projects.
type Projects struct {
	objects[types.Project]
	securityGroups
	quotas
	roles
	c *Client
}

// List lists a tenant's projects.
func (p Projects) List(ctx context.Context, tenantID string) ([]types.Project, error) {
	return all[types.Project](ctx, p.c, at("tenants", tenantID, "projects"))
}

// Create creates a project for a tenant.
func (p Projects) Create(ctx context.Context, tenantID string, spec types.ProjectCreateSpec) (*types.Task, error) {
	return p.c.create(ctx, at("tenants", tenantID, "projects"), spec)
}

// Update changes how much of its resource ticket a project reserves.
func (p Projects) Update(ctx context.Context, id string, spec types.LimitsSpec) (*types.Task, error) {
	return p.c.update(ctx, at("projects", id), spec)
}

// DockerCredential creates a short-lived client certificate for a project's Docker endpoint.
func (p Projects) DockerCredential(ctx context.Context, id string) (*types.ClusterCredential, error) {
	return post[types.ClusterCredential](ctx, p.c, at("projects", id, "docker", "credentials"), nil)
}
