package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Tenants is the client for tenants.
type Tenants struct {
	objects[model.Tenant]
	securityGroups
	quotas
	roles
	c *Client
}

// List lists all tenants.
func (t Tenants) List(ctx context.Context) ([]model.Tenant, error) {
	return all[model.Tenant](ctx, t.c, at("tenants"))
}

// Create creates a tenant.
func (t Tenants) Create(ctx context.Context, spec model.TenantCreateSpec) (*model.Task, error) {
	return t.c.create(ctx, at("tenants"), spec)
}
