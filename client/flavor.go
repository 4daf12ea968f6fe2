package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Flavors is the client for flavors.
type Flavors struct {
	objects[types.Flavor]
	c *Client
}

// List lists all flavors.
func (f Flavors) List(ctx context.Context) ([]types.Flavor, error) {
	return all[types.Flavor](ctx, f.c, at("flavors"))
}

// Create creates a flavor.
func (f Flavors) Create(ctx context.Context, spec types.FlavorCreateSpec) (*types.Task, error) {
	return f.c.create(ctx, at("flavors"), spec)
}
