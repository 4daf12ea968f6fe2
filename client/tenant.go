package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// Tenants is the client for tenants.
type Tenants struct {
	objects[types.Tenant]
	securityGroups
	quotas
	roles
	c *Client
}

// List lists all tenants.
func (t Tenants) List(ctx context.Context) ([]types.Tenant, error) {
	return all[types.Tenant](ctx, t.c, at("tenants"))
}

// Create creates a tenant.
func (t Tenants) Create(ctx context.Context, spec types.TenantCreateSpec) (*types.Task, error) {
	return t.c.create(ctx, at("tenants"), spec)
}

// Addresses returns how many addresses a tenant holds in each subnet.
func (t Tenants) Addresses(ctx context.Context, id string) ([]types.AddressUse, error) {
	uses, err := get[[]types.AddressUse](ctx, t.c, at("tenants", id, "addresses"))
	if err != nil {
		return nil, err
	}
	return *uses, nil
}

// SetAddressLimit limits the addresses that a tenant may hold in each shared subnet.
func (t Tenants) SetAddressLimit(ctx context.Context, id string, spec types.AddressLimitSpec) (*types.Task, error) {
	return t.c.change(ctx, http.MethodPut, at("tenants", id, "address_limit"), spec)
}
