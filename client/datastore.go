package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Datastores is the client for datastores.
type Datastores struct {
	reader[types.Datastore]
	c *Client
}

// List lists all datastores.
func (d Datastores) List(ctx context.Context) ([]types.Datastore, error) {
	return all[types.Datastore](ctx, d.c, at("datastores"))
}
