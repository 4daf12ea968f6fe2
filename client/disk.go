package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Disks is the client for persistent disks.
type Disks struct {
	objects[types.Disk]
	c *Client
}

// List lists a project's persistent disks.
func (d Disks) List(ctx context.Context, projectID string) ([]types.Disk, error) {
	return all[types.Disk](ctx, d.c, at("projects", projectID, "disks"))
}

// Create creates a persistent disk in a project.
func (d Disks) Create(ctx context.Context, projectID string, spec types.DiskCreateSpec) (*types.Task, error) {
	return d.c.create(ctx, at("projects", projectID, "disks"), spec)
}

// Resize enlarges a persistent disk.
func (d Disks) Resize(ctx context.Context, id string, op types.DiskResizeOperation) (*types.Task, error) {
	return d.c.create(ctx, at("disks", id, "resize"), op)
}

// Copy creates a clone or a snapshot of a persistent disk.
func (d Disks) Copy(ctx context.Context, id string, spec types.DiskCopySpec) (*types.Task, error) {
	return d.c.create(ctx, at("disks", id, "copy"), spec)
}

// Assign makes a persistent disk a volume of a cluster, or of none if clusterID is empty.
func (d Disks) Assign(ctx context.Context, id, clusterID string) (*types.Task, error) {
	return d.c.create(ctx, at("disks", id, "assign"), types.DiskAssignOperation{ClusterID: clusterID})
}
