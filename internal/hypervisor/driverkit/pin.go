package driverkit

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

// DialTimeout is how long a host has to accept a connection.
const DialTimeout = 10 * time.Second

// Pin makes sure that all connections of a session see the same certificate or SSH key.
type Pin struct {
	mu   sync.Mutex
	want []string
}

// NewPin returns a pin that requires each fingerprint that is not empty. If there is none,
// it pins the first one that it sees.
func NewPin(fingerprints ...string) (*Pin, error) {
	p := &Pin{}
	for _, text := range fingerprints {
		if text == "" {
			continue
		}
		f, err := pki.ParseFingerprint(text)
		if err != nil {
			return nil, model.Errorf(model.CodeHostCertificate, "fingerprint %q is not a SHA-256: it must have 64 hexadecimal digits", text)
		}
		p.want = append(p.want, f)
	}
	return p, nil
}

// Check compares the SHA-256 of raw with the pin. The noun is "certificate" or "SSH key".
// Host.Call turns the error into one for users.
func (p *Pin) Check(noun string, raw []byte) error {
	got := pki.Fingerprint(raw)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, want := range p.want {
		if got != want {
			return &pinError{noun: noun, want: want, got: got}
		}
	}
	p.want = []string{got}
	return nil
}

// Fingerprint returns the pinned fingerprint, or "" if there is none yet.
func (p *Pin) Fingerprint() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.want) == 0 {
		return ""
	}
	return p.want[0]
}

// TLSConfig returns a configuration that accepts only the pinned certificate. It presents the
// client certificate, if there is one.
func (p *Pin) TLSConfig(certificate, key []byte) (*tls.Config, error) {
	config := &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // the pin replaces the verification by a CA
		VerifyConnection: func(cs tls.ConnectionState) error {
			if len(cs.PeerCertificates) == 0 {
				return errors.New("the host presented no certificate")
			}
			return p.Check("certificate", cs.PeerCertificates[0].Raw)
		},
	}
	if len(certificate) > 0 {
		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return nil, fmt.Errorf("load our client certificate: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// Unconfirmed returns the error for a certificate or SSH key that the operator must confirm
// before the driver sends a password. Host.Call turns it into one for users.
func Unconfirmed(noun string, raw []byte) error {
	return &pinError{noun: noun, got: pki.Fingerprint(raw)}
}

// Unconfirmed returns the error for users that asks them to confirm the certificate that the pin saw.
func (p *Pin) Unconfirmed(h Host) error {
	return (&pinError{noun: "certificate", got: p.Fingerprint()}).explain(h)
}

type pinError struct{ noun, want, got string }

func (e *pinError) Error() string { return fmt.Sprintf("untrusted %s with SHA-256 %s", e.noun, e.got) }

func (e *pinError) explain(h Host) error {
	if e.want == "" {
		return h.Errorf(model.CodeHostCertificate, "presented an unknown %s: its SHA-256 is %s", e.noun, e.got).
			With("fingerprint", e.got).
			WithAction("compare it with the %s on the host, and confirm it with --fingerprint", e.noun)
	}
	return h.Errorf(model.CodeHostCertificate, "presented an unexpected %s: its SHA-256 is %s, want %s", e.noun, e.got, e.want).
		With("fingerprint", e.got).With("expected", e.want).
		WithAction("if the host's %s was renewed, accept it with 'pleiad host update ID --fingerprint %s'; if not, somebody may be intercepting the connection", e.noun, e.got)
}

// Confirm pins the fingerprint or, if there is none, a certificate that one of the roots has issued for
// the address. Nil means the system's roots.
func Confirm(ctx context.Context, address, fingerprint string, roots *x509.CertPool) (*Pin, error) {
	if fingerprint != "" {
		return NewPin(fingerprint)
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: DialTimeout}, Config: &tls.Config{RootCAs: roots}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return nil, Unconfirmed("certificate", untrusted.UnverifiedCertificates[0].Raw)
	}
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return NewPin(pki.Fingerprint(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw))
}
