package node

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
)

// clockCheck is how often the agent checks whether a renewal is due. Timers do not
// advance while a VM is suspended.
const clockCheck = time.Minute

// identity is the node's key and certificate. The key is saved before its first use. So if
// the answer to a registration is lost, the agent can repeat it with the same key, which
// the controller accepts.
type identity struct {
	state  *state
	boot   bootstrap.Bootstrap
	client *Client
	log    *slog.Logger

	key *ecdsa.PrivateKey
	csr string
	// leaf is the latest certificate, and roots are the CAs that came with it; nil before registration.
	leaf  *x509.Certificate
	roots *x509.CertPool
	// saved has the fingerprints of the CAs on disk. outdated triggers a renewal.
	saved    atomic.Pointer[[]string]
	outdated chan struct{}
}

// openIdentity loads the node's key, or creates it.
func openIdentity(s *state, b bootstrap.Bootstrap, c *Client, log *slog.Logger) (*identity, error) {
	id := &identity{state: s, boot: b, client: c, log: log, outdated: make(chan struct{}, 1)}
	id.saved.Store(new([]string))
	raw, err := s.read(fileKey)
	if err != nil {
		return nil, err
	}
	if raw == nil {
		if raw, err = newKey(); err != nil {
			return nil, err
		}
		if err := s.write(fileKey, raw); err != nil {
			return nil, err
		}
	}
	if id.key, err = parseKey(raw); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(s.dir, fileKey), err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader,
		&x509.CertificateRequest{Subject: pkix.Name{CommonName: b.NodeID}}, id.key)
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	id.csr = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
	return id, nil
}

func newKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("node key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("node key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func parseKey(raw []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(raw)
	if block == nil {
		return nil, errors.New("not a PEM key")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, errors.New("not a PKCS #8 key")
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("not an ECDSA key")
	}
	return ec, nil
}

// resume loads the saved certificate. It returns false if there is no valid one and the node must
// register.
func (id *identity) resume() (bool, error) {
	cert, err := id.state.read(fileCert)
	if err != nil || cert == nil {
		return false, err
	}
	ca, err := id.state.read(fileCA)
	if err != nil {
		return false, err
	}
	if err := id.use(wire.Credentials{Certificate: string(cert), CA: string(ca)}); err != nil {
		id.log.Warn("cannot use the saved certificate; registering again", "error", err)
		id.resumeExpired(wire.Credentials{Certificate: string(cert), CA: string(ca)})
		return false, nil
	}
	id.noteSaved(string(ca))
	return true, nil
}

// resumeExpired keeps credentials whose only fault is their age. They identify the node, and their
// CAs may have replaced the one in the bootstrap document.
func (id *identity) resumeExpired(cred wire.Credentials) {
	certs, err := parseCertificates(cred.Certificate)
	if err != nil {
		return
	}
	if cert, roots, err := id.verify(cred, certs[0].NotAfter); err == nil {
		id.leaf, id.roots = cert.Leaf, roots
	}
}

// register requests the first certificate, or one in place of an expired one. It retries until it
// succeeds or ctx ends.
func (id *identity) register(ctx context.Context) {
	request := wire.RegisterRequest{Token: id.boot.Token, CSR: id.csr}
	if id.leaf != nil {
		request.Certificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.leaf.Raw}))
		id.client.useNone(id.roots) // controllers refuse an expired certificate in the handshake
	}
	out := outage{log: id.log, what: "registration"}
	for wait := newBackoff(); ; {
		start := time.Now()
		cred, err := id.client.Register(ctx, request)
		if err == nil {
			err = id.take(cred)
		}
		if err == nil {
			id.log.Info("registered the node", "certificateEnds", id.leaf.NotAfter, "took", time.Since(start).Round(time.Millisecond))
			return
		}
		if ctx.Err() != nil {
			return
		}
		out.failed(err)
		if !retry.Pause(ctx, wait.Next()) {
			return
		}
	}
}

// keepRenewed renews the certificate after two thirds of its lifetime and when the CAs
// change, until ctx ends.
func (id *identity) keepRenewed(ctx context.Context) {
	out := outage{log: id.log, what: "renewal of the node's certificate"}
	// The old certificate remains valid for a long time, so retry slowly.
	wait := &retry.Backoff{First: time.Second, Limit: 5 * time.Minute}
	for id.awaitRenewal(ctx) {
		if time.Now().After(id.leaf.NotAfter) {
			id.log.Warn("the node's certificate has expired; registering again")
			id.register(ctx)
			continue
		}
		cred, err := id.client.Renew(ctx, wire.RenewRequest{CSR: id.csr})
		if err == nil {
			err = id.take(cred)
		}
		if err == nil {
			out.over()
			wait.Reset()
			id.log.Info("renewed the node's certificate", "certificateEnds", id.leaf.NotAfter)
		} else {
			if ctx.Err() != nil {
				return
			}
			out.failed(err)
		}
		// Wait after a success too: if the controller issues certificates that are due at once,
		// the agent must not request them in a loop.
		if !retry.Pause(ctx, wait.Next()) {
			return
		}
	}
}

// awaitRenewal waits until the certificate is due or the CAs have changed. It returns false if ctx ends first.
func (id *identity) awaitRenewal(ctx context.Context) bool {
	due := id.leaf.NotBefore.Add(id.leaf.NotAfter.Sub(id.leaf.NotBefore) / 3 * 2)
	for time.Now().Before(due) {
		select {
		case <-time.After(min(time.Until(due), clockCheck)):
		case <-id.outdated:
			return true
		case <-ctx.Done():
			return false
		}
	}
	return ctx.Err() == nil
}

// take validates credentials, uses them and saves them. It saves the certificate last, because that
// file marks the registration as complete.
func (id *identity) take(cred wire.Credentials) error {
	if id.leaf == nil {
		if err := id.requireBootstrapCA(cred.CA); err != nil {
			return fmt.Errorf("the controller's answer: %w", err)
		}
	}
	if err := id.use(cred); err != nil {
		return fmt.Errorf("the controller's answer: %w", err)
	}
	if err := id.state.write(fileCA, []byte(cred.CA)); err != nil {
		return err
	}
	if err := id.state.write(fileCert, []byte(cred.Certificate)); err != nil {
		return err
	}
	id.noteSaved(cred.CA)
	return nil
}

// noteSaved records the CAs on disk, up to the issuer of the node's certificate. A crash can
// leave a later CA without a certificate, and the controllers must not rely on that one.
func (id *identity) noteSaved(bundle string) {
	var sums []string
	cas, _ := parseCertificates(bundle) // use has accepted it
	for _, ca := range cas {
		if sums = append(sums, bootstrap.Fingerprint(ca)); id.leaf.CheckSignatureFrom(ca) == nil {
			break
		}
	}
	id.saved.Store(&sums)
}

// follow triggers a renewal if the controllers name other CAs than the saved ones.
func (id *identity) follow(cas []string) {
	if len(cas) > 0 && !slices.Equal(cas, *id.saved.Load()) {
		select {
		case id.outdated <- struct{}{}:
		default:
		}
	}
}

// use makes the client use the credentials for its requests, if they are valid now.
func (id *identity) use(cred wire.Credentials) error {
	cert, roots, err := id.verify(cred, time.Now())
	if err != nil {
		return err
	}
	id.leaf, id.roots = cert.Leaf, roots
	id.client.Use(*cert, roots)
	return nil
}

// verify checks that the certificate is valid at a time, for this key and node, and issued by one of
// the CAs that came with it.
func (id *identity) verify(cred wire.Credentials, at time.Time) (*tls.Certificate, *x509.CertPool, error) {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(cred.CA)) {
		return nil, nil, errors.New("CA: no PEM certificate")
	}
	certs, err := parseCertificates(cred.Certificate)
	if err != nil {
		return nil, nil, fmt.Errorf("certificate: %w", err)
	}
	leaf := certs[0]
	if !id.key.PublicKey.Equal(leaf.PublicKey) {
		return nil, nil, errors.New("certificate: it belongs to another key")
	}
	if leaf.Subject.CommonName != id.boot.NodeID {
		return nil, nil, fmt.Errorf("certificate: it belongs to %q, not to node %s", leaf.Subject.CommonName, id.boot.NodeID)
	}
	intermediates := x509.NewCertPool()
	tc := tls.Certificate{PrivateKey: id.key, Leaf: leaf}
	for _, c := range certs {
		intermediates.AddCert(c)
		tc.Certificate = append(tc.Certificate, c.Raw)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: intermediates, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}); err != nil {
		return nil, nil, fmt.Errorf("certificate: %w", err)
	}
	return &tc, roots, nil
}

// requireBootstrapCA checks that the first bundle contains the CA from the bootstrap document.
// Later ones may drop it.
func (id *identity) requireBootstrapCA(bundle string) error {
	certs, err := parseCertificates(bundle)
	if err != nil {
		return fmt.Errorf("CA: %w", err)
	}
	want := id.boot.CAFingerprint
	if want == "" {
		pinned, err := parseCertificates(id.boot.CA)
		if err != nil {
			return fmt.Errorf("CA in the bootstrap document: %w", err)
		}
		want = bootstrap.Fingerprint(pinned[0])
	}
	if !slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return strings.EqualFold(bootstrap.Fingerprint(c), want) }) {
		return fmt.Errorf("CA: the answer does not contain the CA from the bootstrap document, %s", want)
	}
	return nil
}

func parseCertificates(text string) ([]*x509.Certificate, error) {
	var out []*x509.Certificate
	for rest := []byte(text); ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	if len(out) == 0 {
		return nil, errors.New("no PEM certificate")
	}
	return out, nil
}
