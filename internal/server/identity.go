package server

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/atomicfile"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/deployment"
	"github.com/pleiad/pleiad/internal/control/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/internal/store"
)

// identityID is the id of the secret with the keys of the installation.
const identityID = "installation"

const (
	adminTokenTTL   = 365 * 24 * time.Hour
	defaultTokenTTL = 24 * time.Hour
	// adminSubject is the name of the administrator.
	adminSubject = "admin"
)

// identity holds the keys of the installation. They are in the store, so that all replicas
// have the same.
type identity struct {
	id     string
	ca     *pki.Authority
	host   pki.Pair
	tokens *pki.Tokens
	clock  func() time.Time
}

// loadIdentity loads the keys of the installation. The first replica creates them together
// with the deployment. clock determines when certificates and tokens expire.
func loadIdentity(ctx context.Context, st *store.Store, clock func() time.Time) (*identity, error) {
	fresh, err := newIdentity(clock())
	if err != nil {
		return nil, err
	}
	var secret *model.Secret
	_, err = st.Update(ctx, "", func(tx *store.Tx) error {
		var err error
		secret, err = store.Secrets.Get(tx, identityID)
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		secret = fresh
		return errors.Join(store.Secrets.Put(tx, fresh), store.Deployments.Put(tx, &model.Deployment{
			Meta:  model.Meta{ID: deployment.ID, Kind: "deployment", CreatedTime: clock().UnixMilli()},
			State: model.StateReady, ImageDatastores: []string{}, Auth: model.AuthInfo{Enabled: true},
			ClusterConfigurations: []model.ClusterConfiguration{},
		}))
	})
	if err != nil {
		return nil, err
	}
	v := secret.Values
	ca, err := pki.LoadAuthority(pki.Pair{Certificate: v["ca.crt"], Key: v["ca.key"]})
	if err != nil {
		return nil, err
	}
	tokens, err := pki.NewTokens(v["tokens.key"], clock)
	if err != nil {
		return nil, err
	}
	return &identity{
		id: string(v["id"]), ca: ca, tokens: tokens, clock: clock,
		host: pki.Pair{Certificate: v["host.crt"], Key: v["host.key"]},
	}, nil
}

func newIdentity(now time.Time) (*model.Secret, error) {
	ca, err := pki.NewAuthority("Pleiad", pki.AuthorityValidity, now, rand.Reader)
	if err != nil {
		return nil, err
	}
	// Hypervisors trust this certificate itself and not its issuer, so it cannot be renewed.
	// It is valid as long as the CA.
	host, err := ca.Issue(pki.Leaf{CommonName: "pleiad", Client: true, Validity: pki.AuthorityValidity}, now, rand.Reader)
	if err != nil {
		return nil, err
	}
	tokens, err := pki.NewKeyPair()
	if err != nil {
		return nil, err
	}
	return &model.Secret{ID: identityID, Values: map[string][]byte{
		"id":     []byte(uuid.NewString()),
		"ca.crt": ca.Pair().Certificate, "ca.key": ca.Pair().Key,
		"host.crt": host.Certificate, "host.key": host.Key,
		"tokens.key": tokens.Key,
	}}, nil
}

func (i *identity) control() *control.Identity {
	return &control.Identity{ID: i.id, CA: i.ca, HostCertificate: i.host.Certificate, HostKey: i.host.Key, Tokens: i.tokens}
}

func (i *identity) fingerprint() string { return i.ca.Fingerprint() }

// nodeFromCertificate returns the id of the node that a certificate belongs to.
func nodeFromCertificate(c *x509.Certificate) (string, error) {
	if !slices.Contains(c.Subject.Organization, nodes.Organization) || c.Subject.CommonName == "" {
		return "", model.Errorf(model.CodeAccessForbidden, "the certificate does not belong to a node")
	}
	return c.Subject.CommonName, nil
}

// writeAdminToken makes sure that the file at path contains a valid token of the
// administrator. It replaces the file if the token is missing, expired or from another
// installation.
func (i *identity) writeAdminToken(path string, log *slog.Logger) error {
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("administrator's token: %w", err)
	}
	if claims, err := i.tokens.Verify(strings.TrimSpace(string(old)), pki.AudienceUser); err == nil && claims.Subject == adminSubject {
		return nil
	}
	token, err := i.tokens.Sign(pki.Claims{
		Subject: adminSubject, Audience: pki.AudienceUser, ID: uuid.NewString(), Expires: i.clock().Add(adminTokenTTL),
	})
	if err != nil {
		return fmt.Errorf("administrator's token: %w", err)
	}
	if err := atomicfile.Write(path, []byte(token+"\n"), 0o600); err != nil {
		return fmt.Errorf("administrator's token: %w", err)
	}
	log.Info("wrote the administrator's token", "file", path)
	return nil
}

// Authenticate implements api.Authenticator.
func (i *identity) Authenticate(_ context.Context, token string) (api.Principal, error) {
	claims, err := i.tokens.Verify(token, pki.AudienceUser)
	switch {
	case errors.Is(err, pki.ErrTokenExpired):
		return api.Principal{}, model.Errorf(model.CodeExpiredAuthToken, "the token has expired").
			WithAction("ask an administrator for a new token and pass it to 'pleiad target login'; " +
				"a restart of the server renews the administrator's own token in the file admin.token")
	case errors.Is(err, pki.ErrTokenMalformed):
		return api.Principal{}, model.Errorf(model.CodeInvalidAuthToken, "the token is malformed").
			WithAction("pass a valid token to 'pleiad target login'")
	case err != nil:
		return api.Principal{}, model.Errorf(model.CodeInvalidAuthToken, "the token is not valid for this installation: %v", err).
			WithAction("pass a token of this installation to 'pleiad target login'")
	}
	return api.Principal{Subject: claims.Subject, Admin: claims.Subject == adminSubject, Expires: claims.Expires}, nil
}

// IssueToken implements api.Authenticator. A token for the caller's own subject expires no
// later than the caller's current token. Otherwise, users could extend their access
// forever.
func (i *identity) IssueToken(_ context.Context, caller api.Principal, spec model.TokenCreateSpec) (model.Token, error) {
	if spec.Subject != caller.Subject && !caller.Admin {
		return model.Token{}, model.Errorf(model.CodeAccessForbidden, "only administrators can create tokens for other users")
	}
	ttl := defaultTokenTTL
	if spec.TTLSeconds > 0 {
		ttl = time.Duration(spec.TTLSeconds) * time.Second
	}
	expires := i.clock().Add(ttl)
	if spec.Subject == caller.Subject && expires.After(caller.Expires) {
		expires = caller.Expires
	}
	token, err := i.tokens.Sign(pki.Claims{
		Subject: spec.Subject, Audience: pki.AudienceUser, ID: uuid.NewString(), Expires: expires,
	})
	if err != nil {
		return model.Token{}, err
	}
	return model.Token{AccessToken: token, Subject: spec.Subject, ExpiresTime: expires.UnixMilli()}, nil
}
