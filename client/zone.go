package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Zones is the client for availability zones.
type Zones struct {
	objects[types.Zone]
	c *Client
}

// List lists all availability zones.
func (z Zones) List(ctx context.Context) ([]types.Zone, error) {
	return all[types.Zone](ctx, z.c, at("availabilityzones"))
}

// Create creates an availability zone.
func (z Zones) Create(ctx context.Context, spec types.ZoneCreateSpec) (*types.Task, error) {
	return z.c.create(ctx, at("availabilityzones"), spec)
}
