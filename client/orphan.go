package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Orphans is the client for orphans: VMs of ours that are left over on hosts.
type Orphans struct {
	reader[types.Orphan]
	c *Client
}

// List lists all orphans.
func (o Orphans) List(ctx context.Context) ([]types.Orphan, error) {
	return all[types.Orphan](ctx, o.c, at("orphans"))
}

// Remove allows the server to remove an orphan from its host.
func (o Orphans) Remove(ctx context.Context, id string) (*types.Task, error) {
	return o.c.remove(ctx, at("orphans", id))
}
