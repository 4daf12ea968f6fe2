package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/pleiad/pleiad/client/types"
)

// Auth is the client for authentication.
type Auth struct{ c *Client }

// Info returns how to authenticate. It needs no token.
func (a Auth) Info(ctx context.Context) (*types.AuthInfo, error) {
	return get[types.AuthInfo](ctx, a.c, at("auth"))
}

// CreateToken creates an access token. The server does not show it again.
func (a Auth) CreateToken(ctx context.Context, spec types.TokenCreateSpec) (*types.Token, error) {
	return post[types.Token](ctx, a.c, at("auth", "tokens"), spec)
}

// StartLogin starts a login with an OpenID Connect provider.
func (a Auth) StartLogin(ctx context.Context, spec types.LoginStartSpec) (*types.LoginPrompt, error) {
	return post[types.LoginPrompt](ctx, a.c, at("auth", "login", "start"), spec)
}

// Login starts or renews a session. It does not change the token of this client.
func (a Auth) Login(ctx context.Context, spec types.LoginSpec) (*types.Token, error) {
	return post[types.Token](ctx, a.c, loginPath, spec)
}

// WhoAmI returns the caller's principal and groups.
func (a Auth) WhoAmI(ctx context.Context) (*types.Caller, error) {
	return get[types.Caller](ctx, a.c, at("auth", "whoami"))
}

// CanI checks whether the caller has a permission on an object.
func (a Auth) CanI(ctx context.Context, permission string, object types.Entity) (*types.Decision, error) {
	query := url.Values{"permission": {permission}, "kind": {object.Kind}, "object": {object.ID}}
	return get[types.Decision](ctx, a.c, at("auth", "can-i")+"?"+query.Encode())
}

// Access lists the roles that apply to an object, including inherited ones and security groups.
func (a Auth) Access(ctx context.Context, object types.Entity) (*types.Access, error) {
	query := url.Values{"kind": {object.Kind}, "object": {object.ID}}
	return get[types.Access](ctx, a.c, at("auth", "access")+"?"+query.Encode())
}

// ChangePassword changes the caller's password, which ends all their sessions.
func (a Auth) ChangePassword(ctx context.Context, spec types.PasswordChangeSpec) (*types.Task, error) {
	return a.c.create(ctx, at("auth", "password"), spec)
}

// RotateSigningKey replaces the key that signs access tokens.
func (a Auth) RotateSigningKey(ctx context.Context) (*types.Task, error) {
	return a.c.create(ctx, at("auth", "rotate_signing_key"), nil)
}

func post[T any](ctx context.Context, c *Client, path string, spec any) (*T, error) {
	v := new(T)
	if err := c.call(ctx, http.MethodPost, path, spec, v); err != nil {
		return nil, err
	}
	return v, nil
}
