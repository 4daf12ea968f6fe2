package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// ResourceTickets is the client for resource tickets.
type ResourceTickets struct {
	objects[types.ResourceTicket]
	c *Client
}

// List lists a tenant's resource tickets.
func (r ResourceTickets) List(ctx context.Context, tenantID string) ([]types.ResourceTicket, error) {
	return all[types.ResourceTicket](ctx, r.c, at("tenants", tenantID, "resource-tickets"))
}

// Create creates a resource ticket for a tenant.
func (r ResourceTickets) Create(ctx context.Context, tenantID string, spec types.ResourceTicketCreateSpec) (*types.Task, error) {
	return r.c.create(ctx, at("tenants", tenantID, "resource-tickets"), spec)
}

// Update replaces all limits of a resource ticket.
func (r ResourceTickets) Update(ctx context.Context, id string, spec types.LimitsSpec) (*types.Task, error) {
	return r.c.update(ctx, at("resource-tickets", id), spec)
}
