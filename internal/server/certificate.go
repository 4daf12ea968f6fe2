package server

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/atomicfile"
)

// servingCertificate holds the certificate of the HTTPS listener. It is kept in a file, because
// Photon's clients pin it. It is replaced at a start if the machine has a new address,
// after two thirds of its lifetime, and when the CA changes.
// servingCertificate is safe for concurrent use.
type servingCertificate struct {
	identity *identity
	file     string
	names    func() ([]string, error)
	log      *slog.Logger

	mu      sync.Mutex
	current *tls.Certificate
	renewAt time.Time
}

// newServingCertificate loads or issues the first certificate.
func newServingCertificate(i *identity, file string, names func() ([]string, error), log *slog.Logger) (*servingCertificate, error) {
	s := &servingCertificate{identity: i, file: file, names: names, log: log}
	trust, err := i.cas.Trust()
	if err != nil {
		return nil, err
	}
	if s.load(trust.Current()) {
		return s, nil
	}
	return s, s.issue(trust.Current(), i.clock())
}

// load reports whether the file has a certificate of this installation for all current names.
func (s *servingCertificate) load(ca *pki.Authority) bool {
	cert, err := tls.LoadX509KeyPair(s.file, s.file)
	if err != nil {
		return false
	}
	names, err := s.names()
	if err != nil || !hasNames(cert.Leaf, names) {
		return false
	}
	if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: ca.Pool(), CurrentTime: s.identity.clock()}); err != nil {
		return false
	}
	s.current, s.renewAt = &cert, cert.Leaf.NotAfter.Add(-pki.LeafValidity/3)
	return true
}

// refresh replaces the certificate if it no longer has all names.
func (s *servingCertificate) refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()
	names, err := s.names()
	if err == nil && !hasNames(s.current.Leaf, names) {
		s.renewAt = time.Time{}
	}
}

func hasNames(leaf *x509.Certificate, names []string) bool {
	return !slices.ContainsFunc(names, func(n string) bool { return leaf.VerifyHostname(n) != nil })
}

// get returns the certificate for a connection, and renews it if necessary. If that fails,
// it returns the old certificate, which is still valid for a third of its lifetime.
func (s *servingCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	trust, err := s.identity.cas.Trust()
	if err != nil {
		return nil, err
	}
	if now := s.identity.clock(); !now.Before(s.renewAt) || s.issuer() != trust.Current().Fingerprint() {
		if err := s.issue(trust.Current(), now); err != nil {
			s.log.Error("cannot renew the certificate of the HTTPS listener", "expires", s.current.Leaf.NotAfter, "error", err)
		}
	}
	return s.current, nil
}

// issuer returns the fingerprint of the certificate's CA. The caller must hold s.mu, unless s
// is not shared yet.
func (s *servingCertificate) issuer() string {
	return pki.Fingerprint(s.current.Certificate[len(s.current.Certificate)-1])
}

// issue replaces the certificate. The caller must hold s.mu, unless s is not shared yet.
func (s *servingCertificate) issue(ca *pki.Authority, now time.Time) error {
	names, err := s.names()
	if err != nil {
		return err
	}
	leaf := pki.Leaf{CommonName: "pleiad-server", Server: true}
	for _, n := range names {
		if ip, err := netip.ParseAddr(n); err == nil {
			if !slices.Contains(leaf.IPs, ip) {
				leaf.IPs = append(leaf.IPs, ip)
			}
		} else if !slices.Contains(leaf.DNSNames, n) {
			leaf.DNSNames = append(leaf.DNSNames, n)
		}
	}
	pair, err := ca.Issue(leaf, now, rand.Reader)
	if err != nil {
		return fmt.Errorf("certificate of the HTTPS listener: %w", err)
	}
	// Clients that pin the fingerprint of the CA need the CA in the chain.
	bundle := slices.Concat(pair.Certificate, ca.Certificate(), pair.Key)
	cert, err := tls.X509KeyPair(bundle, bundle)
	if err != nil {
		return fmt.Errorf("certificate of the HTTPS listener: %w", err)
	}
	s.current, s.renewAt = &cert, now.Add(cert.Leaf.NotAfter.Sub(now)*2/3)
	if err := atomicfile.Write(s.file, bundle, 0o600); err != nil {
		s.log.Warn("cannot keep the certificate of the HTTPS listener for the next start", "error", err)
	}
	return nil
}

// tlsConfig returns the configuration of the HTTPS listener. It verifies client
// certificates of nodes and replicas.
func (s *servingCertificate) tlsConfig() *tls.Config {
	base := &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: s.get,
		ClientAuth:     tls.VerifyClientCertIfGiven,
		NextProtos:     []string{"h2", "http/1.1"},
		// A resumed session would skip the certificates, and so outlive their CA.
		SessionTicketsDisabled: true,
	}
	config := base.Clone()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		trust, err := s.identity.cas.Trust()
		current := base.Clone()
		current.ClientCAs = trust.Pool()
		return current, err
	}
	return config
}
