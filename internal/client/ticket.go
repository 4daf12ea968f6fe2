package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// ResourceTickets is the client for resource tickets.
type ResourceTickets struct {
	objects[model.ResourceTicket]
	c *Client
}

// List lists a tenant's resource tickets.
func (r ResourceTickets) List(ctx context.Context, tenantID string) ([]model.ResourceTicket, error) {
	return all[model.ResourceTicket](ctx, r.c, at("tenants", tenantID, "resource-tickets"))
}

// Create creates a resource ticket for a tenant.
func (r ResourceTickets) Create(ctx context.Context, tenantID string, spec model.ResourceTicketCreateSpec) (*model.Task, error) {
	return r.c.create(ctx, at("tenants", tenantID, "resource-tickets"), spec)
}

// Update replaces all limits of a resource ticket.
func (r ResourceTickets) Update(ctx context.Context, id string, spec model.LimitsSpec) (*model.Task, error) {
	return r.c.update(ctx, at("resource-tickets", id), spec)
}
