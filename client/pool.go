package client

import (
	"context"
	"net/url"
	"strconv"

	"github.com/pleiad/pleiad/client/types"
)

// Pools is the client for the node pools of clusters.
type Pools struct{ c *Client }

// List lists a cluster's pools.
func (p Pools) List(ctx context.Context, clusterID string) ([]types.Pool, error) {
	return all[types.Pool](ctx, p.c, at("clusters", clusterID, "pools"))
}

// Create adds a pool to a cluster.
func (p Pools) Create(ctx context.Context, clusterID string, spec types.PoolCreateSpec) (*types.Task, error) {
	return p.c.create(ctx, at("clusters", clusterID, "pools"), spec)
}

// Resize changes the size of a pool, its range, or both.
func (p Pools) Resize(ctx context.Context, clusterID, name string, op types.PoolResizeOperation) (*types.Task, error) {
	return p.c.create(ctx, at("clusters", clusterID, "pools", name, "resize"), op)
}

// Delete drains and deletes a pool. With force, it ignores disruption budgets.
func (p Pools) Delete(ctx context.Context, clusterID, name string, force bool) (*types.Task, error) {
	return p.DeleteWith(ctx, clusterID, name, types.DrainOptions{Force: force})
}

// DeleteWith is like Delete, with all options for draining.
func (p Pools) DeleteWith(ctx context.Context, clusterID, name string, drain types.DrainOptions) (*types.Task, error) {
	return p.c.remove(ctx, at("clusters", clusterID, "pools", name)+drainQuery(drain))
}

// drainQuery returns the end of a URL with the options that are set.
func drainQuery(drain types.DrainOptions) string {
	query := url.Values{}
	if drain.Force {
		query.Set("force", "true")
	}
	if drain.TimeoutSeconds != 0 {
		query.Set("drainTimeoutSeconds", strconv.Itoa(drain.TimeoutSeconds))
	}
	if len(query) == 0 {
		return ""
	}
	return "?" + query.Encode()
}
