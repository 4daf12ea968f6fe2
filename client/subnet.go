package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// PortGroups is the client for port groups: the networks that hosts offer.
type PortGroups struct {
	reader[types.PortGroup]
	c *Client
}

// List lists all port groups.
func (p PortGroups) List(ctx context.Context) ([]types.PortGroup, error) {
	return all[types.PortGroup](ctx, p.c, at("portgroups"))
}

// Subnets is the client for subnets.
type Subnets struct {
	reader[types.Subnet]
	c *Client
}

// List lists all subnets.
func (s Subnets) List(ctx context.Context) ([]types.Subnet, error) {
	return all[types.Subnet](ctx, s.c, at("subnets"))
}

// Create creates a subnet.
func (s Subnets) Create(ctx context.Context, spec types.SubnetCreateSpec) (*types.Task, error) {
	return s.c.create(ctx, at("subnets"), spec)
}

// Update renames a subnet, or gives one without addresses a range.
func (s Subnets) Update(ctx context.Context, id string, spec types.SubnetUpdateSpec) (*types.Task, error) {
	return s.c.update(ctx, at("subnets", id), spec)
}

// SetPortGroups replaces the port groups of a subnet.
func (s Subnets) SetPortGroups(ctx context.Context, id string, names []string) (*types.Task, error) {
	return s.c.create(ctx, at("subnets", id, "set_portgroups"), items(names))
}

// SetDefault makes a subnet the default for VMs that do not specify one.
func (s Subnets) SetDefault(ctx context.Context, id string) (*types.Task, error) {
	return s.c.create(ctx, at("subnets", id, "set_default"), nil)
}

// Delete deletes a subnet that no VM uses.
func (s Subnets) Delete(ctx context.Context, id string) (*types.Task, error) {
	return s.c.remove(ctx, at("subnets", id))
}
