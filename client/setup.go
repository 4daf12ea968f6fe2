package client

import (
	"context"
	"net/url"

	"github.com/pleiad/pleiad/client/types"
)

// Setup creates the first administrator with the token of a setup link. It needs no access token,
// and does not log in.
func (c *Client) Setup(ctx context.Context, spec types.SetupSpec) (*types.Task, error) {
	return post[types.Task](ctx, c, at("setup"), spec)
}

// CheckSetupLink returns the error that Setup would return for the token, and does not use it up.
func (c *Client) CheckSetupLink(ctx context.Context, token string) error {
	_, err := post[struct{}](ctx, c, at("setup", "check"), types.SetupLinkSpec{Token: token})
	return err
}

// NewSetupLink returns the token of a new setup link.
func (c *Client) NewSetupLink(ctx context.Context) (*types.SetupLink, error) {
	return post[types.SetupLink](ctx, c, at("setup", "links"), nil)
}

// SetupStatus lists what a first cluster of a type needs. An empty type means any.
func (c *Client) SetupStatus(ctx context.Context, clusterType string) (*types.SetupStatus, error) {
	path := at("setup")
	if clusterType != "" {
		path += "?" + url.Values{"type": {clusterType}}.Encode()
	}
	return get[types.SetupStatus](ctx, c, path)
}
