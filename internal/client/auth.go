package client

import (
	"context"
	"net/http"
	"net/url"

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
	return post[model.Token](ctx, a.c, at("auth", "tokens"), spec)
}

// StartLogin starts a login with an OpenID Connect provider.
func (a Auth) StartLogin(ctx context.Context, spec model.LoginStartSpec) (*model.LoginPrompt, error) {
	return post[model.LoginPrompt](ctx, a.c, at("auth", "login", "start"), spec)
}

// Login starts or renews a session. It does not change the token of this client.
func (a Auth) Login(ctx context.Context, spec model.LoginSpec) (*model.Token, error) {
	return post[model.Token](ctx, a.c, loginPath, spec)
}

// WhoAmI returns the caller's principal and groups.
func (a Auth) WhoAmI(ctx context.Context) (*model.Caller, error) {
	return get[model.Caller](ctx, a.c, at("auth", "whoami"))
}

// CanI checks whether the caller has a permission on an object.
func (a Auth) CanI(ctx context.Context, permission string, object model.Entity) (*model.Decision, error) {
	query := url.Values{"permission": {permission}, "kind": {object.Kind}, "object": {object.ID}}
	return get[model.Decision](ctx, a.c, at("auth", "can-i")+"?"+query.Encode())
}

// Access lists the roles that apply to an object, including inherited ones and security groups.
func (a Auth) Access(ctx context.Context, object model.Entity) (*model.Access, error) {
	query := url.Values{"kind": {object.Kind}, "object": {object.ID}}
	return get[model.Access](ctx, a.c, at("auth", "access")+"?"+query.Encode())
}

// ChangePassword changes the caller's password, which ends all their sessions.
func (a Auth) ChangePassword(ctx context.Context, spec model.PasswordChangeSpec) (*model.Task, error) {
	return a.c.create(ctx, at("auth", "password"), spec)
}

// RotateSigningKey replaces the key that signs access tokens.
func (a Auth) RotateSigningKey(ctx context.Context) (*model.Task, error) {
	return a.c.create(ctx, at("auth", "rotate_signing_key"), nil)
}

func post[T any](ctx context.Context, c *Client, path string, spec any) (*T, error) {
	v := new(T)
	if err := c.call(ctx, http.MethodPost, path, spec, v); err != nil {
		return nil, err
	}
	return v, nil
}
