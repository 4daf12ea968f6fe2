package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Machines is the client for an operator's own machines. To approve one, create a host with the driver
// types.MachineDriver and the machine's name as its address.
type Machines struct {
	reader[types.Machine]
	c *Client
}

// List lists the machines that have joined.
func (m Machines) List(ctx context.Context) ([]types.Machine, error) {
	return all[types.Machine](ctx, m.c, at("machines"))
}

// Delete refuses a machine that waits for approval.
func (m Machines) Delete(ctx context.Context, id string) (*types.Task, error) {
	return m.c.remove(ctx, at("machines", id))
}

// CreateJoinToken returns a token with which machines join.
func (m Machines) CreateJoinToken(ctx context.Context, spec types.JoinTokenSpec) (*types.JoinToken, error) {
	return post[types.JoinToken](ctx, m.c, at("join-tokens"), spec)
}
