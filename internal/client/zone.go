package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Zones is the client for availability zones.
type Zones struct {
	objects[model.Zone]
	c *Client
}

// List lists all availability zones.
func (z Zones) List(ctx context.Context) ([]model.Zone, error) {
	return all[model.Zone](ctx, z.c, at("availabilityzones"))
}

// Create creates an availability zone.
func (z Zones) Create(ctx context.Context, spec model.ZoneCreateSpec) (*model.Task, error) {
	return z.c.create(ctx, at("availabilityzones"), spec)
}
