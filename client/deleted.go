package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Deleted is the client for the clusters, VMs and disks whose deletion can be undone. Each has the id that the object had.
type Deleted struct {
	reader[types.Deleted]
	c *Client
}

// List lists those that the caller may see. The filters are tenantId, projectId, object and name.
func (d Deleted) List(ctx context.Context, filters ...Filter) ([]types.Deleted, error) {
	return all[types.Deleted](ctx, d.c, at("deleted"), filters...)
}

// Restore undoes a deletion. The task's entity is the new object.
func (d Deleted) Restore(ctx context.Context, id string, spec types.DeletedRestoreSpec) (*types.Task, error) {
	return d.c.create(ctx, at("deleted", id, "restore"), spec)
}

// Purge deletes for good what a deletion has kept.
func (d Deleted) Purge(ctx context.Context, id string) (*types.Task, error) {
	return d.c.remove(ctx, at("deleted", id))
}
