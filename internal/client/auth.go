package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/internal/model"
)

// Auth is the client for authentication.
type Auth struct{ c *Client }

// Info returns how to authenticate. It needs no token.
func (a Auth) Info(ctx context.Context) (*model.AuthInfo, error) {
	return get[model.AuthInfo](ctx, a.c, at("auth"))
}

// CreateToken creates an access token. The server does not show it again.
func (a Auth) CreateToken(ctx context.Context, spec model.TokenCreateSpec) (*model.Token, error) {
	t := new(model.Token)
	if err := a.c.call(ctx, http.MethodPost, at("auth", "tokens"), spec, t); err != nil {
		return nil, err
	}
	return t, nil
}
