package pki

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
)

// HostAuthority reissues the client certificate for hypervisors under an authority that signs
// nothing else, and returns that authority as PEM. libvirt can only trust authorities, and one that
// also signs the certificates of nodes would open the host to every tenant. The result depends
// only on p, so all replicas agree without storing it.
func HostAuthority(p Pair) (client Pair, authorityPEM []byte, err error) {
	pair, err := tls.X509KeyPair(p.Certificate, p.Key)
	if err != nil {
		return Pair{}, nil, err
	}
	ours := pair.Leaf
	authority := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: ours.NotBefore, NotAfter: ours.NotAfter,
		Subject:  pkix.Name{CommonName: "Pleiad client CA " + Fingerprint(ours.RawSubjectPublicKeyInfo)[:16]},
		KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), NotBefore: ours.NotBefore, NotAfter: ours.NotAfter,
		Subject:     ours.Subject,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment, // libvirt requires both
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, BasicConstraintsValid: true,
	}
	// Without a source of randomness, the signatures are deterministic (RFC 6979).
	root, err := x509.CreateCertificate(nil, authority, authority, ours.PublicKey, pair.PrivateKey)
	if err != nil {
		return Pair{}, nil, err
	}
	leaf, err := x509.CreateCertificate(nil, template, authority, ours.PublicKey, pair.PrivateKey)
	if err != nil {
		return Pair{}, nil, err
	}
	return Pair{Certificate: encodeCertificate(leaf), Key: p.Key}, encodeCertificate(root), nil
}
