package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Datastores is the client for datastores.
type Datastores struct {
	reader[model.Datastore]
	c *Client
}

// List lists all datastores.
func (d Datastores) List(ctx context.Context) ([]model.Datastore, error) {
	return all[model.Datastore](ctx, d.c, at("datastores"))
}
