package idp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/model"
)

// OIDC is an OpenID Connect provider. The server redeems all codes itself, so users never
// see the client secret or the provider's tokens.
type OIDC struct {
	Issuer        string   `json:"issuer"`
	ClientID      string   `json:"clientId"`
	ClientSecret  string   `json:"clientSecret"`
	CA            string   `json:"ca"`
	Scopes        []string `json:"scopes"`
	UsernameClaim string   `json:"usernameClaim"`
	GroupsClaim   string   `json:"groupsClaim"`
	// Parameters are added to the URL that the browser opens.
	Parameters map[string]string `json:"parameters"`

	client     *http.Client
	discovered atomic.Pointer[oidc.Provider]
}

func (o *OIDC) complete() error {
	if !strings.HasPrefix(o.Issuer, "https://") || o.ClientID == "" {
		return errors.New("issuer must be an https URL, and clientId must be set")
	}
	if o.Scopes == nil {
		o.Scopes = []string{oidc.ScopeOpenID, "email", "profile", oidc.ScopeOfflineAccess}
	}
	o.UsernameClaim, o.GroupsClaim = cmp.Or(o.UsernameClaim, "email"), cmp.Or(o.GroupsClaim, "groups")
	config, err := trusting(o.CA)
	o.client = &http.Client{Timeout: timeout, Transport: httpsOnly{&http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true,
	}}}
	return err
}

// httpsOnly refuses the plain URLs that a provider behind a misconfigured proxy advertises.
type httpsOnly struct{ next http.RoundTripper }

func (t httpsOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("the provider's endpoints must use https")
	}
	return t.next.RoundTrip(r)
}

// discover returns the provider's endpoints, and a context for calling them.
func (o *OIDC) discover(ctx context.Context) (context.Context, *oauth2.Config, error) {
	ctx = oidc.ClientContext(ctx, o.client)
	if o.discovered.Load() == nil {
		p, err := oidc.NewProvider(ctx, o.Issuer)
		if err != nil {
			return ctx, nil, fmt.Errorf("discover %s: %w", o.Issuer, err)
		}
		o.discovered.Store(p)
	}
	c := &oauth2.Config{ClientID: o.ClientID, ClientSecret: o.ClientSecret, Scopes: o.Scopes, Endpoint: o.discovered.Load().Endpoint()}
	// Automatic detection would repeat each refused request, which counts as polling too fast.
	c.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if o.ClientSecret == "" {
		c.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return ctx, c, nil
}

// Start starts a login in a browser or, without a redirect URI, with a device code.
func (o *OIDC) Start(ctx context.Context, spec model.LoginStartSpec) (model.LoginPrompt, error) {
	ctx, c, err := o.discover(ctx)
	if err != nil {
		return model.LoginPrompt{}, err
	}
	var options []oauth2.AuthCodeOption
	if c.RedirectURL = spec.RedirectURI; c.RedirectURL != "" {
		for name, value := range o.Parameters {
			options = append(options, oauth2.SetAuthURLParam(name, value))
		}
		// The challenge doubles as the nonce. That ties the code to the verifier even if the
		// provider ignores PKCE, and any replica can finish the login.
		options = append(options, oidc.Nonce(spec.CodeChallenge),
			oauth2.SetAuthURLParam("code_challenge", spec.CodeChallenge), oauth2.SetAuthURLParam("code_challenge_method", "S256"))
		return model.LoginPrompt{URL: c.AuthCodeURL(spec.State, options...)}, nil
	}
	if o.ClientSecret != "" {
		options = append(options, oauth2.SetAuthURLParam("client_secret", o.ClientSecret))
	}
	d, err := c.DeviceAuth(ctx, options...)
	if err != nil {
		return model.LoginPrompt{}, fmt.Errorf("request a device code: %w", err)
	}
	return model.LoginPrompt{URL: d.VerificationURI, UserCode: d.UserCode, DeviceCode: d.DeviceCode, IntervalSeconds: cmp.Or(d.Interval, 5)}, nil
}

// Redeem finishes a login with an authorization code or a device code.
func (o *OIDC) Redeem(ctx context.Context, spec model.LoginSpec) (Identity, error) {
	return o.identify(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, string, error) {
		if spec.DeviceCode != "" {
			// Config.DeviceAccessToken would poll until the user is done; here the client does.
			t, err := c.Exchange(ctx, "", oauth2.SetAuthURLParam("device_code", spec.DeviceCode),
				oauth2.SetAuthURLParam("grant_type", "urn:ietf:params:oauth:grant-type:device_code"))
			return t, "", err
		}
		c.RedirectURL = spec.RedirectURI
		t, err := c.Exchange(ctx, spec.Code, oauth2.VerifierOption(spec.CodeVerifier))
		return t, oauth2.S256ChallengeFromVerifier(spec.CodeVerifier), err
	})
}

func (o *OIDC) refresh(ctx context.Context, refreshToken string) (Identity, error) {
	if refreshToken == "" {
		return Identity{}, fmt.Errorf("%w: it issued no refresh token; check the scope offline_access", ErrRefused)
	}
	return o.identify(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, string, error) {
		t, err := c.TokenSource(ctx, &oauth2.Token{RefreshToken: refreshToken}).Token()
		return t, "", err
	})
}

// identify gets tokens with grant, which also returns the nonce to expect, and verifies them.
func (o *OIDC) identify(ctx context.Context, grant func(context.Context, *oauth2.Config) (*oauth2.Token, string, error)) (Identity, error) {
	ctx, c, err := o.discover(ctx)
	if err != nil {
		return Identity{}, err
	}
	token, nonce, err := grant(ctx, c)
	if err != nil {
		return Identity{}, grantError(err)
	}
	raw, _ := token.Extra("id_token").(string)
	verified, err := o.discovered.Load().Verifier(&oidc.Config{ClientID: o.ClientID}).Verify(ctx, raw)
	if err != nil {
		return Identity{}, fmt.Errorf("verify the ID token: %w", err)
	}
	if nonce != "" && verified.Nonce != nonce {
		return Identity{}, fmt.Errorf("%w: the code belongs to another login", ErrRefused)
	}
	var claims map[string]any
	if err := verified.Claims(&claims); err != nil {
		return Identity{}, err
	}
	id, err := o.identityIn(claims)
	id.Upstream = token.RefreshToken
	return id, err
}

// grantError drops the provider's description, which may quote a code or a token.
func grantError(err error) error {
	answer, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	switch answer.ErrorCode {
	case "authorization_pending":
		return ErrPending
	case "slow_down":
		return ErrSlowDown
	case "invalid_grant", "invalid_request", "access_denied", "expired_token":
		return fmt.Errorf("%w: %s", ErrRefused, answer.ErrorCode)
	}
	return fmt.Errorf("the token endpoint answered %s %q", answer.Response.Status, answer.ErrorCode)
}

func (o *OIDC) identityIn(claims map[string]any) (id Identity, err error) {
	if id.Name, _ = claims[o.UsernameClaim].(string); id.Name == "" {
		return Identity{}, fmt.Errorf("%w: the ID token has no claim %s", ErrRefused, o.UsernameClaim)
	}
	if verified, _ := claims["email_verified"].(bool); o.UsernameClaim == "email" && !verified {
		return Identity{}, fmt.Errorf("%w: the email address is not verified", ErrRefused)
	}
	groups, isList := claims[o.GroupsClaim].([]any)
	if !isList {
		groups = []any{claims[o.GroupsClaim]}
	}
	for _, g := range groups {
		if name, ok := g.(string); ok {
			id.Groups = append(id.Groups, name)
		}
	}
	return id, nil
}
