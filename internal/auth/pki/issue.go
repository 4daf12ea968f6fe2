package pki

import (
	"fmt"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
)

// Issue returns what a kind requested for its cluster. If it was issued before, Issue returns it
// unchanged, so that repeating a decision has no effect, unless a certificate is due for renewal.
// Certificates are valid for validity and are renewed after two thirds of it.
//
// An error means that the request is invalid or that a stored secret is damaged.
func Issue(r kind.Request, issued map[string]kind.Secret, validity time.Duration, now time.Time, random io.Reader) (kind.Secret, error) {
	if r.Answered(issued, now.UnixMilli()) {
		return issued[r.Name], nil
	}
	s, err := fulfil(r, issued, validity, now, random)
	if err != nil {
		return kind.Secret{}, fmt.Errorf("issue %s: %w", r.Name, err)
	}
	return s, nil
}

func fulfil(r kind.Request, issued map[string]kind.Secret, validity time.Duration, now time.Time, random io.Reader) (kind.Secret, error) {
	set := 0
	for _, one := range []bool{r.CA != nil, r.Certificate != nil, r.KeyPair, r.SigningKey, r.Token != ""} {
		if one {
			set++
		}
	}
	if r.Name == "" || set != 1 {
		return kind.Secret{}, fmt.Errorf("a request must have a name and ask for exactly one secret (asks for %d)", set)
	}
	switch {
	case r.CA != nil:
		a, err := NewAuthority(r.CA.CommonName, AuthorityValidity, now, random)
		if err != nil {
			return kind.Secret{}, err
		}
		return kind.Secret{Certificate: a.Pair().Certificate, Key: a.Pair().Key}, nil
	case r.Certificate != nil:
		c := r.Certificate
		ca, ok := issued[c.Issuer]
		if !ok {
			return kind.Secret{}, fmt.Errorf("its issuer %q has not been issued", c.Issuer)
		}
		a, err := LoadAuthority(Pair{ca.Certificate, ca.Key})
		if err != nil {
			return kind.Secret{}, err
		}
		end := a.certificate.NotAfter
		renew := now.Add(validity * 2 / 3)
		if c.Lasting || renew.After(end) { // renewal cannot extend a certificate beyond its issuer's expiry
			validity, renew = end.Sub(now), end
		}
		p, err := a.Issue(Leaf{
			CommonName: c.CommonName, Organization: c.Organization,
			DNSNames: c.DNSNames, IPs: c.IPs, Server: c.Server, Client: c.Client, Validity: validity,
		}, now, random)
		if err != nil {
			return kind.Secret{}, err
		}
		return kind.Secret{Certificate: p.Certificate, Key: p.Key, Renew: renew.UnixMilli()}, nil
	case r.SigningKey:
		return newSigningKey()
	case r.KeyPair:
		p, err := NewKeyPair()
		if err != nil {
			return kind.Secret{}, err
		}
		return kind.Secret{Key: p.Key, PublicKey: p.PublicKey}, nil
	}
	token, err := RandomToken(r.Token, random)
	return kind.Secret{Token: token}, err
}
