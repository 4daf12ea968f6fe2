// Package idp asks identity providers who a user is: OpenID Connect providers, and LDAP
// directories including Active Directory. It connects only over TLS, and only when a user
// logs in or renews a session, so a provider that is down does not keep a server from starting.
package idp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// timeout limits one exchange with a provider.
	timeout = 20 * time.Second
	// maxGroups limits the groups of one user.
	maxGroups = 1000
)

// Errors that say something about the user. All others mean that the provider cannot be used.
var (
	ErrRefused  = errors.New("the identity provider refused the user")
	ErrPending  = errors.New("the user has not confirmed the code yet")
	ErrSlowDown = errors.New("the identity provider is polled too often")
	// ErrReplaced is the refusal of a provider that keeps one refresh token for each user and
	// client. A later login of the user may have a token that works.
	ErrReplaced = fmt.Errorf("%w: its refresh token was replaced or revoked", ErrRefused)
)

// Mismatch is a refusal that another login would repeat, because the provider's answers do not
// fit Pleiad's settings.
type Mismatch struct {
	Cause string
	// Fix is what an administrator can do.
	Fix string
}

func (m *Mismatch) Error() string { return m.Cause }

func (m *Mismatch) Unwrap() error { return ErrRefused }

// Identity is a user as a provider describes them. With an error, it has what is known so far.
type Identity struct {
	Name   string
	Groups []string
	// Upstream is what Confirm needs. It can be a secret.
	Upstream string
	// Flow and Subject belong to OpenID Connect: the way the user logged in, and the claim sub.
	Flow    Flow
	Subject string
	// Answers and Warnings explain the identity to administrators. They contain no secrets.
	Answers  []model.ProviderAnswer
	Warnings []model.Finding
}

func (id *Identity) warn(check, message, action string) {
	id.Warnings = append(id.Warnings, model.Finding{Check: check, Severity: model.SeverityWarning, Message: message, Action: action})
}

// Providers are the identity providers of an installation, by name.
type Providers struct {
	OIDC map[string]*OIDC `json:"oidc"`
	LDAP map[string]*LDAP `json:"ldap"`
}

// List describes the providers to clients.
func (p Providers) List() (all []model.IdentityProvider) {
	for _, name := range slices.Sorted(maps.Keys(p.OIDC)) {
		all = append(all, model.IdentityProvider{Name: name, Type: "oidc", RedirectURI: p.OIDC[name].RedirectURI})
	}
	for _, name := range slices.Sorted(maps.Keys(p.LDAP)) {
		all = append(all, model.IdentityProvider{Name: name, Type: "ldap"})
	}
	return all
}

// Confirm returns the current identity of a user who logged in earlier. If the result has an
// Upstream, that replaces the old one even after an error: the old one may be spent.
func (p Providers) Confirm(ctx context.Context, provider string, was Identity) (now Identity, err error) {
	switch o, l := p.OIDC[provider], p.LDAP[provider]; {
	case o != nil:
		now, err = o.refresh(ctx, was)
	case l != nil:
		now, err = l.LookUp(ctx, was.Name)
		if err == nil && now.Upstream != was.Upstream {
			err = fmt.Errorf("%w: the name belongs to another entry now", ErrRefused)
		}
		now.Upstream = was.Upstream
	default:
		err = fmt.Errorf("%w: the provider is no longer configured", ErrRefused)
	}
	if err == nil && now.Name != was.Name {
		err = fmt.Errorf("%w: the user was renamed", ErrRefused)
	}
	return now, err
}
