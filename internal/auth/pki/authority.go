package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/netip"
	"time"
)

const (
	// Skew is how far certificates are backdated, to allow for clock skew.
	Skew = 10 * time.Minute
	// AuthorityValidity is the lifetime of authorities, longer than that of other certificates.
	AuthorityValidity = 10 * 365 * 24 * time.Hour
	// LeafValidity is the default lifetime of server and client certificates.
	LeafValidity = 365 * 24 * time.Hour
)

// Authority is a certificate authority. It signs leaf certificates only.
type Authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	pair        Pair
	fingerprint string
}

// NewAuthority creates a self-signed authority. random is used for its serial number.
func NewAuthority(commonName string, validity time.Duration, now time.Time, random io.Reader) (*Authority, error) {
	if commonName == "" {
		return nil, errors.New("authority: the common name must not be empty")
	}
	serial, err := newSerial(random)
	if err != nil {
		return nil, err
	}
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: commonName},
		NotBefore:             now.Add(-Skew),
		NotAfter:              now.Add(validity),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("authority %s: %w", commonName, err)
	}
	private, err := encodeKey(key)
	if err != nil {
		return nil, err
	}
	return LoadAuthority(Pair{encodeCertificate(der), private})
}

// LoadAuthority loads an existing authority.
func LoadAuthority(p Pair) (*Authority, error) {
	c, err := ParseCertificate(p.Certificate)
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	key, err := ParseKey(p.Key)
	if err != nil {
		return nil, fmt.Errorf("authority %s: %w", c.Subject.CommonName, err)
	}
	if !c.IsCA || c.KeyUsage&x509.KeyUsageCertSign == 0 {
		return nil, fmt.Errorf("authority %s: the certificate does not belong to an authority", c.Subject.CommonName)
	}
	if !key.PublicKey.Equal(c.PublicKey) {
		return nil, fmt.Errorf("authority %s: the private key does not match the certificate", c.Subject.CommonName)
	}
	return &Authority{c, key, p, Fingerprint(c.Raw)}, nil
}

// Pair returns the certificate and private key, to store them.
func (a *Authority) Pair() Pair { return a.pair }

// Certificate returns the authority's certificate in PEM.
func (a *Authority) Certificate() []byte { return a.pair.Certificate }

// Fingerprint returns the fingerprint of the authority's certificate.
func (a *Authority) Fingerprint() string { return a.fingerprint }

// Pool returns a pool that trusts only this authority.
func (a *Authority) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(a.certificate)
	return pool
}

// Leaf describes a server or client certificate.
type Leaf struct {
	CommonName   string
	Organization []string
	DNSNames     []string
	IPs          []netip.Addr
	// Server and Client select the extended key usages; at least one must be set.
	Server, Client bool
	// Validity is the lifetime; 0 means LeafValidity.
	Validity time.Duration
}

// Issue creates a key and a certificate for it.
func (a *Authority) Issue(leaf Leaf, now time.Time, random io.Reader) (Pair, error) {
	key, err := newKey()
	if err != nil {
		return Pair{}, err
	}
	certificate, err := a.sign(leaf, &key.PublicKey, now, random)
	if err != nil {
		return Pair{}, err
	}
	private, err := encodeKey(key)
	if err != nil {
		return Pair{}, err
	}
	return Pair{certificate, private}, nil
}

// SignRequest creates a certificate for the key of a PEM certificate request. All names and uses
// come from leaf; those in the request are ignored, because its sender could claim anything. The
// request's signature proves that the sender has the key, which must be ECDSA on P-256.
func (a *Authority) SignRequest(request []byte, leaf Leaf, now time.Time, random io.Reader) ([]byte, error) {
	public, err := requestKey(request)
	if err != nil {
		return nil, err
	}
	return a.sign(leaf, public, now, random)
}

func requestKey(request []byte) (*ecdsa.PublicKey, error) {
	der, _, err := onlyBlock(request, blockRequest)
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	r, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	public, ok := r.PublicKey.(*ecdsa.PublicKey)
	if !ok || public.Curve != elliptic.P256() {
		return nil, errors.New("certificate request: the key must be ECDSA on P-256")
	}
	if err := r.CheckSignature(); err != nil {
		return nil, fmt.Errorf("certificate request: %w", err)
	}
	return public, nil
}

// NewRequest creates a key and a PEM certificate request for it. The request contains no names,
// because SignRequest ignores them.
func NewRequest() (request, key []byte, err error) {
	private, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private)
	if err != nil {
		return nil, nil, fmt.Errorf("certificate request: %w", err)
	}
	if key, err = encodeKey(private); err != nil {
		return nil, nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: blockRequest, Bytes: der}), key, nil
}

func (a *Authority) sign(leaf Leaf, public *ecdsa.PublicKey, now time.Time, random io.Reader) ([]byte, error) {
	if leaf.CommonName == "" {
		return nil, errors.New("certificate: the common name must not be empty")
	}
	if !leaf.Server && !leaf.Client {
		return nil, fmt.Errorf("certificate %s: must be for a server, a client or both", leaf.CommonName)
	}
	if !now.Before(a.certificate.NotAfter) {
		return nil, fmt.Errorf("certificate %s: authority %s expired at %s", leaf.CommonName,
			a.certificate.Subject.CommonName, a.certificate.NotAfter.Format(time.RFC3339))
	}
	serial, err := newSerial(random)
	if err != nil {
		return nil, err
	}
	validity := leaf.Validity
	if validity == 0 {
		validity = LeafValidity
	}
	end := now.Add(validity)
	if end.After(a.certificate.NotAfter) {
		end = a.certificate.NotAfter
	}
	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: leaf.CommonName, Organization: leaf.Organization},
		DNSNames:              leaf.DNSNames,
		NotBefore:             now.Add(-Skew),
		NotAfter:              end,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
	}
	for _, ip := range leaf.IPs {
		if !ip.IsValid() {
			return nil, fmt.Errorf("certificate %s: an IP address is empty", leaf.CommonName)
		}
		template.IPAddresses = append(template.IPAddresses, net.IP(ip.Unmap().AsSlice()))
	}
	if leaf.Server {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if leaf.Client {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, public, a.key)
	if err != nil {
		return nil, fmt.Errorf("certificate %s: %w", leaf.CommonName, err)
	}
	return encodeCertificate(der), nil
}

// newSerial returns a random positive number of 127 bits.
func newSerial(random io.Reader) (*big.Int, error) {
	var b [16]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return nil, fmt.Errorf("serial number: %w", err)
	}
	b[0] &= 0x7f
	b[15] |= 1 // never zero
	return new(big.Int).SetBytes(b[:]), nil
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: blockCertificate, Bytes: der})
}
