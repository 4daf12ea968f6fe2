package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// CheckProvider returns what an identity provider answers for a user, and which roles follow.
func (a Auth) CheckProvider(ctx context.Context, spec types.ProviderCheckSpec) (*types.ProviderCheck, error) {
	return post[types.ProviderCheck](ctx, a.c, at("auth", "provider-checks"), spec)
}
