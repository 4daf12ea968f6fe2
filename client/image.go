package client

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/client/types"
)

// Images is the client for images.
type Images struct {
	objects[types.Image]
	roles
	c *Client
}

// List lists all images.
func (i Images) List(ctx context.Context) ([]types.Image, error) {
	return all[types.Image](ctx, i.c, at("images"))
}

// Create streams an image to the server. replicationType is EAGER or ON_DEMAND.
// If reading body fails, the server discards the upload. Only ctx limits the call.
func (i Images) Create(ctx context.Context, name, replicationType string, body io.Reader) (*types.Task, error) {
	return i.c.upload(ctx, at("images"), map[string]string{"ImageReplication": replicationType}, name, body)
}
