package accounts

import (
	"bytes"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// AccessLifetime is how long Pleiad relies on what an identity provider said about a user.
	AccessLifetime = 5 * time.Minute
	// SessionLifetime is the time after which a user must log in again.
	SessionLifetime = 12 * time.Hour
)

// pageRedirect sends authorization codes to the web page. Only the provider knows the page's
// registered host names, and it checks them.
var pageRedirect = regexp.MustCompile(`^https://[\w.:\[\]-]+` + CallbackPath + `$`)

func (a *Authenticator) oidc(name, redirectURI string) (*idp.OIDC, error) {
	if redirectURI != "" && !idp.IsLoopbackRedirect(redirectURI) && !pageRedirect.MatchString(redirectURI) {
		return nil, model.Errorf(model.CodeInvalidEntity, "redirectUri must have the form http://127.0.0.1:PORT/callback or http://localhost:PORT/callback")
	}
	if p := a.providers.Current().OIDC[name]; p != nil {
		return p, nil
	}
	return nil, model.Errorf(model.CodeInvalidEntity, "there is no OpenID Connect provider %q", model.Clip(name)).
		WithAction("choose one that 'pleiad auth show' lists")
}

// StartLogin starts a login with an OpenID Connect provider. It stores nothing.
func (a *Authenticator) StartLogin(ctx context.Context, spec model.LoginStartSpec) (model.LoginPrompt, error) {
	p, err := a.oidc(spec.Provider, spec.RedirectURI)
	if err != nil {
		return model.LoginPrompt{}, err
	}
	prompt, err := p.Start(ctx, spec)
	return prompt, a.providerError(spec.Provider, err)
}

// Login starts or renews a session. source is the network that the request came from. If it
// cannot renew a known session, it returns the session's id and subject with the error.
func (a *Authenticator) Login(ctx context.Context, source string, spec model.LoginSpec) (model.Token, error) {
	switch {
	case spec.RefreshToken != "":
		return a.renew(ctx, spec.RefreshToken)
	case spec.Provider != "":
		p, err := a.oidc(spec.Provider, spec.RedirectURI)
		if err != nil {
			return model.Token{}, err
		}
		id, err := p.Redeem(ctx, spec)
		if err != nil {
			return model.Token{}, a.providerError(spec.Provider, err)
		}
		return a.admit(ctx, spec.Provider, id)
	}
	name := strings.ToLower(spec.Username)
	directories := a.providers.Current().LDAP
	if at := strings.LastIndexByte(name, '@'); at >= 0 && directories[name[at+1:]] != nil {
		return a.loginToDirectory(ctx, directories[name[at+1:]], name[at+1:], name[:at], spec.Password, source)
	}
	// Windows writes corp\ada, and Pleiad shows the user as corp:ada.
	if at := strings.IndexAny(name, `\:`); at >= 0 && directories[name[:at]] != nil {
		return a.loginToDirectory(ctx, directories[name[:at]], name[:at], name[at+1:], spec.Password, source)
	}
	u, err := a.checkPassword(ctx, name, spec.Password, source)
	if err != nil {
		return model.Token{}, err
	}
	return a.startSession(ctx, &model.TokenRecord{Subject: u.Name}, u)
}

func (a *Authenticator) loginToDirectory(ctx context.Context, directory *idp.LDAP, provider, name, password, source string) (model.Token, error) {
	var id idp.Identity
	err := a.guess(name+"@"+provider, source, func() (err error) {
		if id, err = directory.Login(ctx, name, password); errors.Is(err, idp.ErrRefused) {
			a.Log.Info("login refused", "provider", provider, "cause", err)
			return a.wrongPassword() // the cause would reveal which users exist
		}
		return a.providerError(provider, err)
	})
	if err != nil {
		return model.Token{}, err
	}
	return a.admit(ctx, provider, id)
}

// admit starts the session of a provider's user.
func (a *Authenticator) admit(ctx context.Context, provider string, id idp.Identity) (model.Token, error) {
	r := sessionOf(provider, id)
	a.logWarnings(r.Subject, id)
	return a.startSession(ctx, r, nil)
}

func (a *Authenticator) logWarnings(subject string, id idp.Identity) {
	for _, w := range id.Warnings {
		a.Log.Warn("an identity provider does not fit its settings", "user", subject, "cause", w.Message, "fix", w.Action)
	}
}

func sessionOf(provider string, id idp.Identity) *model.TokenRecord {
	r := &model.TokenRecord{Subject: policy.User(provider, id.Name)}
	keepUpstream(r, id)
	for _, g := range id.Groups {
		r.Groups = append(r.Groups, policy.Group(provider, g))
	}
	slices.Sort(r.Groups)
	return r
}

// providerError converts a provider's error, which may be nil, for a caller who has not logged in.
func (a *Authenticator) providerError(provider string, err error) error {
	switch mismatch, isMismatch := errors.AsType[*idp.Mismatch](err); {
	case err == nil:
		return nil
	case isMismatch:
		a.Log.Warn("an identity provider does not fit its settings", "provider", provider, "cause", mismatch.Cause, "fix", mismatch.Fix)
		return model.Errorf(model.CodeLoginFailed, "%v", err).WithAction("ask an administrator to %s", mismatch.Fix)
	case errors.Is(err, idp.ErrPending):
		return model.Errorf(model.CodeLoginPending, "%v", err)
	case errors.Is(err, idp.ErrSlowDown):
		return throttle.Refusal("requests to the identity provider", 5*time.Second)
	case errors.Is(err, idp.ErrRefused):
		return model.Errorf(model.CodeLoginFailed, "%v", err).WithAction("log in again")
	}
	a.Log.Error("cannot use an identity provider", "provider", provider, "error", err)
	return model.Errorf(model.CodeProviderUnavailable, "identity provider %s is not available", provider).
		WithAction("try again later; the server's log has the cause")
}

// startSession completes and stores the record of a session. local is nil for a provider's user.
func (a *Authenticator) startSession(ctx context.Context, r *model.TokenRecord, local *model.User) (model.Token, error) {
	if err := throttle.Refusal("logins of "+r.Subject, a.sessions.Take(r.Subject, 1, a.Clock())); err != nil {
		return model.Token{}, err
	}
	r.Meta, r.Session = a.NewMeta("token", "login"), true
	r.ConfirmedTime, r.ExpiresTime = a.Now(), a.Clock().Add(SessionLifetime).UnixMilli()
	refreshToken := newSecret(r, unscoped)
	err := a.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		if local != nil { // the password may have been changed while it was being checked
			if u, err := store.Users.Get(tx, local.ID); err != nil || u.Disabled || !bytes.Equal(u.Password.Salt, local.Password.Salt) {
				return a.wrongPassword()
			}
		}
		return store.Tokens.Put(tx, r)
	})
	if err != nil {
		return model.Token{}, err
	}
	return a.accessToken(r.ID, refreshToken)
}

func (a *Authenticator) accessToken(session, refreshToken string) (model.Token, error) {
	r, err := store.Tokens.Get(a.Store, session)
	if err != nil {
		return model.Token{}, err
	}
	expires := trustedUntil(r).Truncate(time.Second)
	signed, err := a.keys.sign(pki.Claims{Subject: r.Subject, Audience: pki.AudienceSession, ID: r.ID, Expires: expires})
	return model.Token{ID: r.ID, AccessToken: signed, RefreshToken: refreshToken, Subject: r.Subject, ExpiresTime: expires.UnixMilli()}, err
}

// trustedUntil returns when a token expires, or when a session must be renewed.
func trustedUntil(r *model.TokenRecord) time.Time {
	if !r.Session {
		return time.UnixMilli(r.ExpiresTime)
	}
	return time.UnixMilli(min(r.ConfirmedTime+AccessLifetime.Milliseconds(), r.ExpiresTime))
}
