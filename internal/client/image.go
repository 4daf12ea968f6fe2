package client

import (
	"context"
	"io"

	"github.com/pleiad/pleiad/internal/model"
)

// Images is the client for images.
type Images struct {
	objects[model.Image]
	roles
	c *Client
}

// List lists all images.
func (i Images) List(ctx context.Context) ([]model.Image, error) {
	return all[model.Image](ctx, i.c, at("images"))
}

// Create streams an image to the server. replicationType is EAGER or ON_DEMAND.
// If reading body fails, the server discards the upload. Only ctx limits the call.
func (i Images) Create(ctx context.Context, name, replicationType string, body io.Reader) (*model.Task, error) {
	return i.c.upload(ctx, at("images"), map[string]string{"ImageReplication": replicationType}, name, body)
}
