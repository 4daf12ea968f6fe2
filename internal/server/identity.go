package server

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/infra/authority"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// identityID is the id of the secret with the keys of the installation.
const identityID = "installation"

const adminTokenTTL = 365 * 24 * time.Hour

// identity holds the keys of the installation. They are in the store, so that all replicas
// have the same.
type identity struct {
	id     string
	cas    *authority.Source
	host   pki.Pair
	tokens *pki.Tokens
	clock  func() time.Time
}

// loadIdentity loads the keys of the installation. The first replica creates them together
// with the deployment. clock determines when certificates and tokens expire.
func loadIdentity(ctx context.Context, st *store.Store, clock func() time.Time) (*identity, error) {
	// Reading first needs no transaction, which a full etcd may refuse.
	secret, err := store.Secrets.Get(st, identityID)
	if errors.Is(err, store.ErrNotFound) {
		secret, err = createIdentity(ctx, st, clock())
	}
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
		id: string(v["id"]), cas: &authority.Source{Store: st, First: ca}, tokens: tokens, clock: clock,
		host: pki.Pair{Certificate: v["host.crt"], Key: v["host.key"]},
	}, nil
}

// createIdentity stores new keys and the deployment, unless another replica is faster.
func createIdentity(ctx context.Context, st *store.Store, now time.Time) (secret *model.Secret, err error) {
	fresh, err := newIdentity(now)
	if err != nil {
		return nil, err
	}
	_, err = st.Update(ctx, "", func(tx *store.Tx) error {
		var err error
		secret, err = store.Secrets.Get(tx, identityID)
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		secret = fresh
		if err := store.Secrets.Put(tx, fresh); err != nil {
			return err
		}
		return deployment.Create(tx, now.UnixMilli())
	})
	return secret, err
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
	return &control.Identity{ID: i.id, CA: i.cas.First, HostCertificate: i.host.Certificate, HostKey: i.host.Key, Tokens: i.tokens}
}

// withCurrentCAs announces the CAs in each answer. It also disregards the client certificate
// of a connection that has outlived its CA.
func (i *identity) withCurrentCAs(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		trust, _ := i.cas.Trust() // after an error, no CA is trusted
		sums := trust.Fingerprints()
		w.Header().Set(model.CAHeader, strings.Join(sums, ","))
		if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
			if chain := r.TLS.VerifiedChains[0]; !slices.Contains(sums, pki.Fingerprint(chain[len(chain)-1].Raw)) {
				r = r.WithContext(r.Context())
				r.TLS = nil
				w.Header().Set("Connection", "close")
			}
		}
		next.ServeHTTP(w, r)
	})
}

// nodeFromCertificate returns the id of the node that a certificate belongs to.
func nodeFromCertificate(c *x509.Certificate) (string, error) {
	if !slices.Contains(c.Subject.Organization, nodes.Organization) || c.Subject.CommonName == "" {
		return "", model.Errorf(model.CodeAccessForbidden, "the certificate does not belong to a node")
	}
	if time.Now().After(c.NotAfter) { // the connection has outlived it
		return "", model.Errorf(model.CodeAccessForbidden, "the certificate has expired")
	}
	return c.Subject.CommonName, nil
}

// writeAdminToken writes a token of the first administrator to a file, unless the file holds
// a valid one. Once such a token has been revoked, it writes only a file that is missing: that is
// the way back in after a lockout.
func writeAdminToken(ctx context.Context, c *control.Controller, path, replica string, log *slog.Logger) error {
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	auth := c.Accounts.Auth
	if caller, err := auth.Authenticate(ctx, strings.TrimSpace(string(old))); err == nil && caller.Admin {
		return nil
	}
	if revoked, err := auth.FirstTokenRevoked(); err != nil || revoked && len(old) > 0 {
		return err
	}
	token, err := auth.IssueFirstToken(ctx, model.TokenSpec{Name: "admin.token of " + replica, TTLSeconds: int64(adminTokenTTL.Seconds())})
	if err != nil {
		return err
	}
	err = c.Audit.Record(ctx, model.AuditEntry{User: token.Subject, TokenID: token.ID, Operation: "writeAdminToken", Detail: path, Status: http.StatusCreated})
	if err != nil {
		return err
	}
	log.Info("writing the administrator's token", "file", path)
	return atomicfile.Write(path, []byte(token.AccessToken+"\n"), 0o600)
}
