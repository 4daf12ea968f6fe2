package pki

import "crypto/x509"

// Trust holds the authorities that are accepted: the current one and, while it is being
// replaced, its successor.
type Trust []*Authority

// Current returns the authority that signs servers. All clients know it.
func (t Trust) Current() *Authority { return t[0] }

// Newest returns the authority that signs nodes, so that their certificates outlast a rotation.
func (t Trust) Newest() *Authority { return t[len(t)-1] }

// Bundle returns the certificates in PEM, the newest last.
func (t Trust) Bundle() (bundle []byte) {
	for _, a := range t {
		bundle = append(bundle, a.Certificate()...)
	}
	return bundle
}

// Fingerprints returns the fingerprints, the newest last.
func (t Trust) Fingerprints() (all []string) {
	for _, a := range t {
		all = append(all, a.Fingerprint())
	}
	return all
}

// Pool returns a pool with the authorities.
func (t Trust) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, a := range t {
		pool.AddCert(a.certificate)
	}
	return pool
}
