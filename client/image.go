package client

import (
	"context"
	"io"
	"net/http"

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

// RollOut upgrades many clusters to an image. Its task stops at the first failure.
func (i Images) RollOut(ctx context.Context, id string, spec types.ImageRolloutSpec) (*types.Task, error) {
	return i.c.create(ctx, at("images", id, "roll_out"), spec)
}

// SBOM returns the list of an image's software, as CycloneDX in JSON. The caller must close it.
func (i Images) SBOM(ctx context.Context, id string) (io.ReadCloser, error) {
	response, err := i.c.open(ctx, request{method: http.MethodGet, path: at("images", id, "sbom")})
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}
