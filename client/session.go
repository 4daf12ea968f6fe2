package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/pleiad/pleiad/client/types"
)

const loginPath = "/v1/auth/login"

// session holds the access token, and what is needed to renew it.
type session struct {
	token        atomic.Pointer[string]
	refreshToken string
	refreshed    func(types.Token)
	renewing     sync.Mutex
}

// open sends a request, and repeats it with a new token if the old one has expired. The caller
// closes the response's body.
func (c *Client) open(ctx context.Context, r request) (*http.Response, error) {
	if c.previewed != nil && r.method != http.MethodGet && r.path != loginPath {
		return nil, record(r, c.previewed)
	}
	if c.session.refreshToken == "" || r.path == loginPath {
		return c.failOver(ctx, r)
	}
	used := c.session.token.Load()
	if r.body == nil || r.rewind != nil { // an upload cannot be repeated, so it gets a new token first
		response, err := c.failOver(ctx, r)
		if !errors.Is(err, types.ErrorOf(types.CodeExpiredAuthToken)) {
			return response, err
		}
	}
	if err := c.renew(ctx, used); err != nil {
		return nil, fmt.Errorf("renew the session: %w", err)
	}
	if r.rewind != nil {
		r.body = r.rewind()
	}
	return c.failOver(ctx, r)
}

// renew replaces a token, unless a concurrent request has done so.
func (c *Client) renew(ctx context.Context, used *string) error {
	s := &c.session
	s.renewing.Lock()
	defer s.renewing.Unlock()
	if s.token.Load() != used {
		return nil
	}
	t, err := c.Auth.Login(ctx, types.LoginSpec{RefreshToken: s.refreshToken})
	if err != nil {
		return err
	}
	if s.token.Store(&t.AccessToken); s.refreshed != nil {
		s.refreshed(*t)
	}
	return nil
}
