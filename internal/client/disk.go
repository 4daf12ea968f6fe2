package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Disks is the client for persistent disks.
type Disks struct {
	objects[model.Disk]
	c *Client
}

// List lists a project's persistent disks.
func (d Disks) List(ctx context.Context, projectID string) ([]model.Disk, error) {
	return all[model.Disk](ctx, d.c, at("projects", projectID, "disks"))
}

// Create creates a persistent disk in a project.
func (d Disks) Create(ctx context.Context, projectID string, spec model.DiskCreateSpec) (*model.Task, error) {
	return d.c.create(ctx, at("projects", projectID, "disks"), spec)
}
