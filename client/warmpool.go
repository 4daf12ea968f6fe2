package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// WarmPools is the client for pools of warm clusters.
type WarmPools struct {
	objects[types.WarmPool]
	c *Client
}

// List lists all warm pools.
func (w WarmPools) List(ctx context.Context) ([]types.WarmPool, error) {
	return all[types.WarmPool](ctx, w.c, at("warm-pools"))
}

// Create creates a warm pool, which fills in the background.
func (w WarmPools) Create(ctx context.Context, spec types.WarmPoolCreateSpec) (*types.Task, error) {
	return w.c.create(ctx, at("warm-pools"), spec)
}

// Resize changes how many clusters a pool keeps ready.
func (w WarmPools) Resize(ctx context.Context, id string, op types.WarmPoolResizeOperation) (*types.Task, error) {
	return w.c.create(ctx, at("warm-pools", id, "resize"), op)
}

// Clusters lists the clusters in a pool.
func (w WarmPools) Clusters(ctx context.Context, id string) ([]types.Cluster, error) {
	return all[types.Cluster](ctx, w.c, at("warm-pools", id, "clusters"))
}
