package client

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// upload posts a form with fields and a file, and streams the file.
func (c *Client) upload(ctx context.Context, path string, fields map[string]string, name string, body io.Reader) (*types.Task, error) {
	// Encode the parts before and after the file first, so that the file need not be in memory.
	var form bytes.Buffer
	parts := multipart.NewWriter(&form)
	for field, value := range fields {
		if err := parts.WriteField(field, value); err != nil {
			return nil, fmt.Errorf("encode the upload: %w", err)
		}
	}
	if _, err := parts.CreateFormFile("file", name); err != nil {
		return nil, fmt.Errorf("encode the upload: %w", err)
	}
	head := bytes.Clone(form.Bytes())
	form.Reset()
	if err := parts.Close(); err != nil {
		return nil, fmt.Errorf("encode the upload: %w", err)
	}
	response, err := c.open(ctx, request{
		method: http.MethodPost, path: path,
		header: http.Header{
			"Content-Type": {parts.FormDataContentType()},
			// If the token is refused, the file is not sent at all.
			"Expect": {"100-continue"},
		},
		body: io.MultiReader(bytes.NewReader(head), body, &form), length: -1,
	})
	if err != nil {
		return nil, err
	}
	t := new(types.Task)
	if err := decode(response, t); err != nil {
		return nil, err
	}
	return t, nil
}
