package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// Orphans is the client for orphans: VMs of ours that are left over on hosts.
type Orphans struct {
	reader[model.Orphan]
	c *Client
}

// List lists all orphans.
func (o Orphans) List(ctx context.Context) ([]model.Orphan, error) {
	return all[model.Orphan](ctx, o.c, at("orphans"))
}

// Remove allows the server to remove an orphan from its host.
func (o Orphans) Remove(ctx context.Context, id string) (*model.Task, error) {
	return o.c.remove(ctx, at("orphans", id))
}
