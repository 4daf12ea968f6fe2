package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Flavors is the client for flavors.
type Flavors struct {
	objects[model.Flavor]
	c *Client
}

// List lists all flavors.
func (f Flavors) List(ctx context.Context) ([]model.Flavor, error) {
	return all[model.Flavor](ctx, f.c, at("flavors"))
}

// Create creates a flavor.
func (f Flavors) Create(ctx context.Context, spec model.FlavorCreateSpec) (*model.Task, error) {
	return f.c.create(ctx, at("flavors"), spec)
}
