package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// errPreviewed ends the call that a preview is about.
var errPreviewed = errors.New("the request is only being previewed")

// Preview says what a change would destroy, and changes nothing. change makes its call with the client that it gets, which
// sends no change to the server. A server of v0.6.0 or earlier answers NotFound.
//
//	preview, err := c.Preview(ctx, func(c *client.Client) (*types.Task, error) { return c.Disks.Delete(ctx, id) })
func (c *Client) Preview(ctx context.Context, change func(*Client) (*types.Task, error)) (*types.ChangePreview, error) {
	recorder := &Client{connection: c.connection, previewed: new(types.ChangeRequest)}
	recorder.newNouns()
	if _, err := change(recorder); !errors.Is(err, errPreviewed) {
		return nil, cmp.Or(err, errors.New("the function to preview has requested no change"))
	}

	preview := new(types.ChangePreview)
	if err := c.call(ctx, http.MethodPost, at("previews"), recorder.previewed, preview); err != nil {
		return nil, err
	}
	return preview, nil
}

// record notes a request for a preview. Of a body, it keeps only a JSON object.
func record(r request, into *types.ChangeRequest) error {
	*into = types.ChangeRequest{Method: r.method, Path: r.path}
	if r.rewind != nil {
		_ = json.NewDecoder(r.rewind()).Decode(&into.Body) // a request with any other body destroys nothing
	}
	return errPreviewed
}
