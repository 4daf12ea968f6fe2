package client

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
)

// PortGroups is the client for port groups: the networks that hosts offer.
type PortGroups struct {
	reader[model.PortGroup]
	c *Client
}

// List lists all port groups.
func (p PortGroups) List(ctx context.Context) ([]model.PortGroup, error) {
	return all[model.PortGroup](ctx, p.c, at("portgroups"))
}

// Subnets is the client for subnets.
type Subnets struct {
	reader[model.Subnet]
	c *Client
}

// List lists all subnets.
func (s Subnets) List(ctx context.Context) ([]model.Subnet, error) {
	return all[model.Subnet](ctx, s.c, at("subnets"))
}

// Create creates a subnet.
func (s Subnets) Create(ctx context.Context, spec model.SubnetCreateSpec) (*model.Task, error) {
	return s.c.create(ctx, at("subnets"), spec)
}

// Update renames a subnet, or gives one without addresses a range.
func (s Subnets) Update(ctx context.Context, id string, spec model.SubnetUpdateSpec) (*model.Task, error) {
	return s.c.update(ctx, at("subnets", id), spec)
}

// SetPortGroups replaces the port groups of a subnet.
func (s Subnets) SetPortGroups(ctx context.Context, id string, names []string) (*model.Task, error) {
	return s.c.create(ctx, at("subnets", id, "set_portgroups"), items(names))
}

// SetDefault makes a subnet the default for VMs that do not specify one.
func (s Subnets) SetDefault(ctx context.Context, id string) (*model.Task, error) {
	return s.c.create(ctx, at("subnets", id, "set_default"), nil)
}

// Delete deletes a subnet that no VM uses.
func (s Subnets) Delete(ctx context.Context, id string) (*model.Task, error) {
	return s.c.remove(ctx, at("subnets", id))
}
