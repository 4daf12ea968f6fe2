// Package idp asks identity providers who a user is: OpenID Connect providers, and LDAP
// directories including Active Directory. It connects only over TLS, and only when a user
// logs in or renews a session, so a provider that is down does not keep a server from starting.
package idp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
)

// timeout limits one exchange with a provider.
const timeout = 20 * time.Second

// Errors that say something about the user. All others mean that the provider cannot be used.
var (
	ErrRefused  = errors.New("the identity provider refused the user")
	ErrPending  = errors.New("the user has not confirmed the code yet")
	ErrSlowDown = errors.New("the identity provider is polled too often")
)

// Identity is a user as a provider describes them.
type Identity struct {
	Name   string
	Groups []string
	// Upstream is what Confirm needs. It can be a secret.
	Upstream string
}

// Providers are the identity providers of an installation, by name.
type Providers struct {
	OIDC map[string]*OIDC `json:"oidc"`
	LDAP map[string]*LDAP `json:"ldap"`
}

// Parse reads and validates the YAML configuration of providers.
func Parse(text []byte) (Providers, error) {
	var p Providers
	if err := yaml.UnmarshalStrict(text, &p); err != nil {
		return Providers{}, err
	}
	for _, listed := range p.List() {
		err := policy.ValidateName("the name", listed.Name)
		switch o, l := p.OIDC[listed.Name], p.LDAP[listed.Name]; {
		case err != nil:
		case o != nil && l != nil:
			err = errors.New("two providers have this name")
		case o != nil && listed.Type == "oidc":
			err = o.complete()
		case l != nil && listed.Type == "ldap":
			err = l.complete()
		default:
			err = errors.New("the settings are missing")
		}
		if err != nil {
			return Providers{}, fmt.Errorf("%s.%s: %w", listed.Type, listed.Name, err)
		}
	}
	return p, nil
}

// List describes the providers to clients.
func (p Providers) List() (all []model.IdentityProvider) {
	for _, name := range slices.Sorted(maps.Keys(p.OIDC)) {
		all = append(all, model.IdentityProvider{Name: name, Type: "oidc"})
	}
	for _, name := range slices.Sorted(maps.Keys(p.LDAP)) {
		all = append(all, model.IdentityProvider{Name: name, Type: "ldap"})
	}
	return all
}

// Confirm returns the current identity of a user who logged in earlier.
func (p Providers) Confirm(ctx context.Context, provider string, was Identity) (now Identity, err error) {
	switch o, l := p.OIDC[provider], p.LDAP[provider]; {
	case o != nil:
		now, err = o.refresh(ctx, was.Upstream)
	case l != nil:
		now, err = l.lookUp(ctx, was.Name, "")
		if err == nil && now.Upstream != was.Upstream {
			err = fmt.Errorf("%w: the name belongs to another entry now", ErrRefused)
		}
	default:
		err = fmt.Errorf("%w: the provider is no longer configured", ErrRefused)
	}
	if err == nil && now.Name != was.Name {
		err = fmt.Errorf("%w: the user was renamed", ErrRefused)
	}
	return now, err
}

// trusting returns a TLS configuration that trusts the given CAs, or else those of the machine.
func trusting(ca string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(ca)) {
			return nil, errors.New("ca contains no PEM certificate")
		}
	}
	return config, nil
}
