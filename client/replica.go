package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Replicas is the client for the servers of the installation.
type Replicas struct {
	reader[types.Replica]
	c *Client
}

// List lists the servers of the installation.
func (r Replicas) List(ctx context.Context) ([]types.Replica, error) {
	return all[types.Replica](ctx, r.c, at("replicas"))
}
