package client

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/client/types"
)

// ErrFingerprint means that the server's certificate chain does not contain the pinned CA.
var ErrFingerprint = errors.New("the server's CA is not the one that this client trusts")

// Fingerprint returns the SHA-256 of a certificate in lower-case hexadecimal.
func Fingerprint(certificate *x509.Certificate) string {
	sum := sha256.Sum256(certificate.Raw)
	return hex.EncodeToString(sum[:])
}

// pins holds the fingerprints of the trusted CA and of its successor. Both can be empty.
type pins struct {
	changed func(current, next string)

	mu            sync.Mutex
	current, next string
}

func newPins(o Options) (*pins, error) {
	pin := strings.ToLower(strings.ReplaceAll(o.CAFingerprint, ":", ""))
	if sum, err := hex.DecodeString(pin); o.CAFingerprint != "" && (err != nil || len(sum) != sha256.Size) {
		return nil, fmt.Errorf("CA fingerprint %q must have 64 hexadecimal digits", o.CAFingerprint)
	}
	return &pins{changed: o.CAChanged, current: pin, next: o.NextCAFingerprint}, nil
}

func (p *pins) get() (current, next string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current, p.next
}

// follow adopts the CAs that a verified server announces. It ignores a server whose CA it
// does not know, which means that a proxy terminates TLS.
func (p *pins) follow(h http.Header) {
	current, next, _ := strings.Cut(h.Get(types.CAHeader), ",")
	p.mu.Lock()
	defer p.mu.Unlock()
	started, finished := current == p.current && next != "" && next != p.next, current == p.next
	if current == "" || !started && !finished {
		return
	}
	if p.current, p.next = current, next; p.changed != nil {
		p.changed(current, next)
	}
}

// tlsConfig returns the configuration that verifies the server at host.
func (p *pins) tlsConfig(roots *x509.CertPool, host string) *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	if pin, _ := p.get(); pin == "" {
		return config
	}
	// The standard verification needs the CA certificate, and we know only its
	// fingerprint. VerifyConnection takes the CA from the chain and then verifies as
	// usual. Unlike VerifyPeerCertificate, it also runs for resumed sessions.
	config.InsecureSkipVerify = true
	config.NextProtos = []string{types.OwnCAProtocol, "h2", "http/1.1"}
	config.VerifyConnection = func(state tls.ConnectionState) error {
		pin, next := p.get()
		for _, certificate := range state.PeerCertificates {
			if sum := Fingerprint(certificate); sum == pin || sum == next {
				return verify(state.PeerCertificates, certificate, host)
			}
		}
		return fmt.Errorf("%w: no certificate with SHA-256 %s", ErrFingerprint, pin)
	}
	return config
}

// verify checks that the first certificate of a chain is valid for host and that root is its CA.
func verify(chain []*x509.Certificate, root *x509.Certificate, host string) error {
	roots, others := x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(root)
	for _, certificate := range chain[1:] {
		others.AddCert(certificate)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: others})
	return err
}

// Certificate holds the certificates of a server that is not trusted yet.
type Certificate struct {
	// CA is the last certificate of the chain, the one to trust.
	CA *x509.Certificate
	// Fingerprint is the SHA-256 of CA in lower-case hexadecimal, for the user to confirm.
	Fingerprint string
	// Leaf is the server's own certificate.
	Leaf *x509.Certificate
}

// PEM returns the CA certificate in PEM.
func (c Certificate) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.CA.Raw})
}

// FetchCertificate returns the certificates of a server without trusting it: it
// sends no request. It fails if the certificate is not valid for the endpoint.
func FetchCertificate(ctx context.Context, endpoint string) (Certificate, error) {
	u, err := parseEndpoint(endpoint)
	if err != nil {
		return Certificate{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	port := u.Port()
	if port == "" {
		port = "443"
	}
	dialer := tls.Dialer{Config: &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true, ServerName: u.Hostname()}}
	dialer.Config.NextProtos = []string{types.OwnCAProtocol, "h2", "http/1.1"}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), port))
	if err != nil {
		return Certificate{}, fmt.Errorf("%s: %w", u, err)
	}
	defer conn.Close()
	chain := conn.(*tls.Conn).ConnectionState().PeerCertificates
	ca := chain[len(chain)-1]
	if err := verify(chain, ca, u.Hostname()); err != nil {
		return Certificate{}, fmt.Errorf("%s: invalid server certificate: %w", u, err)
	}
	return Certificate{CA: ca, Fingerprint: Fingerprint(ca), Leaf: chain[0]}, nil
}
