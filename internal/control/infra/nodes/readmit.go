package nodes

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"slices"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Readmit issues a new certificate to a node whose certificate has expired, such as one that was
// switched off for a year. The old certificate must be from a CA that is still accepted, so a rotation
// excludes the same nodes as it does for valid certificates.
func (s *Service) Readmit(ctx context.Context, expiredPEM, csrPEM []byte) (certificate, ca []byte, err error) {
	return s.readmit(ctx, csrPEM, func() (string, error) { return s.nodeOfCertificate(expiredPEM) })
}

// readmitByToken serves the agents before v0.5.0, which send their token again when their certificate
// has expired. Like a certificate, the token ends with its CA.
func (s *Service) readmitByToken(ctx context.Context, token string, csrPEM []byte) (certificate, ca []byte, err error) {
	certificate, ca, err = s.readmit(ctx, csrPEM, func() (string, error) { return s.nodeOfExpiredToken(token) })
	if err != nil && model.AsError(err).Code.Status() < http.StatusInternalServerError {
		return nil, nil, errTokenExpired()
	}
	return certificate, ca, err
}

func errTokenExpired() error {
	return model.Errorf(model.CodeExpiredAuthToken, "the node's token has expired").
		WithAction("delete the VM; a new one gets a new token")
}

// readmit signs a request for the key that the identified node has registered with. Anyone who has seen
// the request can repeat it, but only the holder of that key can use the answer. For the same reason
// readmit stores nothing, and does not count as a heartbeat.
func (s *Service) readmit(ctx context.Context, csrPEM []byte, identify func() (string, error)) (certificate, ca []byte, err error) {
	if _, err := identify(); err != nil { // strangers must not cause requests to the store
		return nil, nil, err
	}
	if err := s.Replicas.Current(ctx); err != nil { // the cache may lack a deletion or a rotation
		return nil, nil, err
	}
	id, err := identify()
	if err != nil {
		return nil, nil, err
	}
	certificate, ca, keyHash, err := s.sign(csrPEM, id)
	if err != nil {
		return nil, nil, err
	}
	if err := s.requireEnrolled(id, keyHash); err != nil {
		return nil, nil, err
	}
	s.Log.Info("node readmitted after its certificate expired", "node", id)
	return certificate, ca, nil
}

// requireEnrolled checks that a node's VM is meant to exist, and that it has registered with this key.
func (s *Service) requireEnrolled(id, keyHash string) error {
	v, err := store.Lookup(s.Store, store.VMs, id, model.CodeVMNotFound)
	if err != nil {
		return err
	}
	if v.Deleting {
		return model.Errorf(model.CodeInvalidVMState, "VM %s is being deleted", id).With("id", id)
	}
	known, err := Enrollments.Get(s.Store, id)
	if errors.Is(err, store.ErrNotFound) || err == nil && known.KeyHash != keyHash {
		return model.Errorf(model.CodeInvalidRegistered, "node %s is not registered with this key", id).With("id", id).
			WithAction("replace the node")
	}
	return err
}

// nodeOfCertificate returns the node that an accepted CA has issued a certificate to, at any time.
func (s *Service) nodeOfCertificate(certificatePEM []byte) (string, error) {
	trust, err := s.Trust()
	if err != nil {
		return "", err
	}
	c, err := pki.ParseCertificate(certificatePEM)
	if err != nil {
		return "", model.Errorf(model.CodeInvalidEntity, "%v", err)
	}
	_, err = c.Verify(x509.VerifyOptions{Roots: trust.Pool(), CurrentTime: c.NotAfter, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if err != nil || !slices.Contains(c.Subject.Organization, Organization) {
		return "", model.Errorf(model.CodeInvalidAuthToken, "no current CA of this installation has issued the certificate to a node").
			WithAction("replace the node")
	}
	return c.Subject.CommonName, nil
}

// nodeOfExpiredToken returns the node that a token was issued to, if the certificate that the node got
// for it has expired.
func (s *Service) nodeOfExpiredToken(token string) (string, error) {
	tokens, err := s.tokens()
	if err != nil {
		return "", err
	}
	claims, err := tokens.VerifyIgnoringExpiry(token, pki.AudienceNode)
	if err != nil {
		return "", errTokenExpired()
	}
	known, err := store.Lookup(s.Store, Enrollments, claims.Subject, model.CodeExpiredAuthToken)
	if err != nil {
		return "", err
	}
	first, err := pki.ParseCertificate(known.Certificate)
	if err != nil {
		return "", err
	}
	if s.Clock().Before(first.NotAfter) {
		return "", errTokenExpired()
	}
	return claims.Subject, nil
}
