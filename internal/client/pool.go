package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Pools is the client for the node pools of clusters.
type Pools struct{ c *Client }

// List lists a cluster's pools.
func (p Pools) List(ctx context.Context, clusterID string) ([]model.Pool, error) {
	return all[model.Pool](ctx, p.c, at("clusters", clusterID, "pools"))
}

// Create adds a pool to a cluster.
func (p Pools) Create(ctx context.Context, clusterID string, spec model.PoolCreateSpec) (*model.Task, error) {
	return p.c.create(ctx, at("clusters", clusterID, "pools"), spec)
}

// Resize changes the size of a pool, its range, or both.
func (p Pools) Resize(ctx context.Context, clusterID, name string, op model.PoolResizeOperation) (*model.Task, error) {
	return p.c.create(ctx, at("clusters", clusterID, "pools", name, "resize"), op)
}

// Delete drains and deletes a pool. With force, it ignores disruption budgets.
func (p Pools) Delete(ctx context.Context, clusterID, name string, force bool) (*model.Task, error) {
	path := at("clusters", clusterID, "pools", name)
	if force {
		path += "?force=true"
	}
	return p.c.remove(ctx, path)
}
