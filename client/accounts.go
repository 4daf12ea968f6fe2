package client

import (
	"context"

	"github.com/pleiad/pleiad/client/types"
)

// Users is the client for local users.
type Users struct {
	reader[types.User]
	c *Client
}

// List lists all local users.
func (u Users) List(ctx context.Context) ([]types.User, error) {
	return all[types.User](ctx, u.c, at("users"))
}

// Create creates a user.
func (u Users) Create(ctx context.Context, spec types.UserCreateSpec) (*types.Task, error) {
	return u.c.create(ctx, at("users"), spec)
}

// Update disables or enables a user, or sets their password.
func (u Users) Update(ctx context.Context, id string, spec types.UserUpdateSpec) (*types.Task, error) {
	return u.c.update(ctx, at("users", id), spec)
}

// Delete deletes a user with their tokens and roles.
func (u Users) Delete(ctx context.Context, id string) (*types.Task, error) {
	return u.c.remove(ctx, at("users", id))
}

// ServiceAccounts is the client for service accounts.
type ServiceAccounts struct {
	reader[types.ServiceAccount]
	c *Client
}

// List lists the service accounts of a project.
func (s ServiceAccounts) List(ctx context.Context, projectID string) ([]types.ServiceAccount, error) {
	return all[types.ServiceAccount](ctx, s.c, at("projects", projectID, "service-accounts"))
}

// Create creates a service account.
func (s ServiceAccounts) Create(ctx context.Context, projectID string, spec types.ServiceAccountCreateSpec) (*types.Task, error) {
	return s.c.create(ctx, at("projects", projectID, "service-accounts"), spec)
}

// CreateToken creates a token for a service account. The server does not show it again.
func (s ServiceAccounts) CreateToken(ctx context.Context, id string, spec types.TokenSpec) (*types.Token, error) {
	return post[types.Token](ctx, s.c, at("service-accounts", id, "tokens"), spec)
}

// Delete deletes a service account with its tokens and roles.
func (s ServiceAccounts) Delete(ctx context.Context, id string) (*types.Task, error) {
	return s.c.remove(ctx, at("service-accounts", id))
}

// Tokens is the client for the records of tokens and sessions.
type Tokens struct{ c *Client }

// List lists tokens and sessions. The filter is subject.
func (t Tokens) List(ctx context.Context, filters ...Filter) ([]types.TokenRecord, error) {
	return all[types.TokenRecord](ctx, t.c, at("auth", "tokens"), filters...)
}

// Get returns the record with the given id.
func (t Tokens) Get(ctx context.Context, id string) (*types.TokenRecord, error) {
	return get[types.TokenRecord](ctx, t.c, at("auth", "tokens", id))
}

// Revoke revokes a token or a session.
func (t Tokens) Revoke(ctx context.Context, id string) (*types.Task, error) {
	return t.c.remove(ctx, at("auth", "tokens", id))
}

// Audit is the client for the audit log.
type Audit struct {
	reader[types.AuditEntry]
	c *Client
}

// List lists entries, the oldest first. The filters are user, operation, object and since.
func (a Audit) List(ctx context.Context, filters ...Filter) ([]types.AuditEntry, error) {
	return all[types.AuditEntry](ctx, a.c, at("audit"), filters...)
}
