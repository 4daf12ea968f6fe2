package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Replicas is the client for the servers of the installation.
type Replicas struct {
	reader[model.Replica]
	c *Client
}

// List lists the servers of the installation.
func (r Replicas) List(ctx context.Context) ([]model.Replica, error) {
	return all[model.Replica](ctx, r.c, at("replicas"))
}
