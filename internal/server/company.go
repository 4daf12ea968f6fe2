package server

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// companyCertificate is a certificate that people's machines already trust. Its methods accept
// nil, which means that the server has none.
type companyCertificate struct {
	tls.Certificate
	// anchors verify the certificate, in PEM.
	anchors []byte
}

// loadCompanyCertificate reads and validates TLSCert and TLSKey. It returns nil if they are not set.
func (o *Options) loadCompanyCertificate(now time.Time) (*companyCertificate, error) {
	switch {
	case o.TLSCert == "" && o.TLSKey == "" && o.TLSListen == "":
		return nil, nil
	case o.TLSCert == "" || o.TLSKey == "":
		return nil, errors.New("a company's certificate needs both tls-cert and tls-key; they can name the same file")
	}
	pair, chain, err := readKeyPair("tls", o.TLSCert, o.TLSKey)
	if err != nil {
		return nil, err
	}
	if err := o.validateLeaf(chain[0], now); err != nil {
		return nil, fmt.Errorf("the certificate in %s %w", o.TLSCert, err)
	}
	return &companyCertificate{pair, anchorsOf(chain, now)}, nil
}

// validateLeaf returns the end of a sentence that says why clients could not use a certificate.
func (o *Options) validateLeaf(leaf *x509.Certificate, now time.Time) error {
	forServers := len(leaf.ExtKeyUsage) == 0 ||
		slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageServerAuth) || slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny)
	switch {
	case now.After(leaf.NotAfter):
		return fmt.Errorf("expired at %s; renew it, or remove tls-cert and tls-key to use Pleiad's own", leaf.NotAfter.Format(time.RFC3339))
	case now.Add(pki.Skew).Before(leaf.NotBefore):
		return fmt.Errorf("is not valid before %s; check this machine's clock", leaf.NotBefore.Format(time.RFC3339))
	case !forServers:
		return errors.New("is not for servers; request one with the extended key usage serverAuth")
	case len(leaf.DNSNames) == 0 && len(leaf.IPAddresses) == 0:
		return errors.New("has no subject alternative name, which browsers require; request one with the server's host name")
	case len(leaf.DNSNames) == 0 && o.TLSListen == "":
		return errors.New("has only IP addresses, and the server selects it by host name; set tls-listen to serve it on a port of its own")
	}
	return nil
}

// anchorsOf returns the certificates that a client without other roots needs to verify a chain. They
// include the root if this machine knows it, because a renewal can bring another intermediate CA.
func anchorsOf(chain []*x509.Certificate, now time.Time) []byte {
	intermediates := x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	anchors := slices.Clone(chain[1:])
	verified, _ := chain[0].Verify(x509.VerifyOptions{Intermediates: intermediates, CurrentTime: now}) // this machine need not trust it
	for _, path := range verified {
		anchors = append(anchors, path[len(path)-1])
	}
	if len(anchors) == 0 {
		anchors = chain
	}
	return []byte(input.PEM(anchors))
}

func (c *companyCertificate) trustAnchors() []byte {
	if c == nil {
		return nil
	}
	return c.anchors
}

func (c *companyCertificate) covers(name string) bool {
	return c != nil && name != "" && c.Leaf.VerifyHostname(name) == nil
}

// names returns the host names and addresses in the certificate.
func (c *companyCertificate) names() (names []string) {
	if c == nil {
		return nil
	}
	names = slices.Clone(c.Leaf.DNSNames)
	for _, ip := range c.Leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// tlsConfig returns the configuration of a listener. It is own, except that people get the company's
// certificate: all of them on a listener that is dedicated to them, and otherwise those who ask for
// one of its host names.
func (f *files) tlsConfig(own *tls.Config, dedicated bool) *tls.Config {
	config := own.Clone()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c := f.company.Load()
		forPeople := dedicated || c.covers(hello.ServerName) && !isNodeOrReplica(hello)
		if c == nil || !forPeople || slices.Contains(hello.SupportedProtos, model.OwnCAProtocol) {
			return own.GetConfigForClient(hello)
		}
		config, err := own.GetConfigForClient(hello)
		config.GetCertificate, config.Certificates = nil, []tls.Certificate{c.Certificate}
		// Browsers must not ask people to choose a client certificate. They always name their protocols,
		// whereas Docker's clients, which have one, do not.
		if len(hello.SupportedProtos) > 0 {
			config.ClientAuth = tls.NoClientCert
		}
		return config, err
	}
	return config
}

// isNodeOrReplica recognizes agents, storage drivers and replicas, which trust only Pleiad's CA and
// can use the same host name as people. In every release they offer only TLS 1.3, whereas browsers,
// kubectl and curl also offer 1.2. A client that pretends gains nothing: both certificates are public.
func isNodeOrReplica(hello *tls.ClientHelloInfo) bool {
	return !slices.Contains(hello.SupportedVersions, tls.VersionTLS12)
}
