package node

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// transfer copies a file to or from a controller. Unlike other requests, it tries the next
// controller after any error, because each has a disk of its own.
func (c *Client) transfer(ctx context.Context, t *plan.Transfer, path string) error {
	ctx, cancel := context.WithTimeout(ctx, seconds(t.TimeoutSeconds))
	defer cancel()
	try := c.download
	if t.Upload {
		try = c.upload
	}
	var failures []error
	for _, base := range c.controllers() {
		err := try(ctx, base, t.BackupID, path)
		if err == nil {
			return nil
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// controllers returns the URLs of all controllers, in the order in which to try them.
func (c *Client) controllers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.order.Of(c.urls)
}

func (c *Client) upload(ctx context.Context, base, id, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, base+wire.PathBackup+url.PathEscape(id), f)
	if err != nil {
		return err
	}
	req.ContentLength = info.Size()
	return c.stream(base, req, io.Discard)
}

func (c *Client) download(ctx context.Context, base, id, path string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, base+wire.PathBackup+url.PathEscape(id), nil)
	if err != nil {
		return err
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Cleanup() }()
	if err := c.stream(base, req, f); err != nil {
		return err
	}
	return atomicfile.Commit(f, path)
}

// stream sends a request to one controller and copies the answer to w. It uses a connection of its
// own: an upload that waits for slow storage would block the heartbeats on a shared one.
func (c *Client) stream(base string, req *http.Request, w io.Writer) error {
	if _, err := c.session(req.Context(), base); err != nil {
		return err
	}
	c.mu.Lock()
	h := c.newSession()
	c.mu.Unlock()
	req.Close = true
	return copyAnswer(h, req, w)
}

func copyAnswer(h *http.Client, req *http.Request, w io.Writer) error {
	resp, err := h.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode >= 300 {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, wire.MaxAnswer)) // the status alone will do
		return refusal(resp.StatusCode, body)
	}
	_, err = io.Copy(w, resp.Body)
	return err
}
