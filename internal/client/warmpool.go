package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// WarmPools is the client for pools of warm clusters.
type WarmPools struct {
	objects[model.WarmPool]
	c *Client
}

// List lists all warm pools.
func (w WarmPools) List(ctx context.Context) ([]model.WarmPool, error) {
	return all[model.WarmPool](ctx, w.c, at("warm-pools"))
}

// Create creates a warm pool, which fills in the background.
func (w WarmPools) Create(ctx context.Context, spec model.WarmPoolCreateSpec) (*model.Task, error) {
	return w.c.create(ctx, at("warm-pools"), spec)
}

// Resize changes how many clusters a pool keeps ready.
func (w WarmPools) Resize(ctx context.Context, id string, op model.WarmPoolResizeOperation) (*model.Task, error) {
	return w.c.create(ctx, at("warm-pools", id, "resize"), op)
}

// Clusters lists the clusters in a pool.
func (w WarmPools) Clusters(ctx context.Context, id string) ([]model.Cluster, error) {
	return all[model.Cluster](ctx, w.c, at("warm-pools", id, "clusters"))
}
