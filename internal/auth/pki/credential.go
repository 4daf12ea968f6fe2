package pki

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

func newSigningKey() (kind.Secret, error) {
	key, err := newKey()
	if err != nil {
		return kind.Secret{}, err
	}
	private, err := encodeKey(key)
	if err != nil {
		return kind.Secret{}, err
	}
	public, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public(), Algorithm: string(jose.ES256), Use: "sig"}}})
	return kind.Secret{Key: private, PublicKey: public}, err
}

// IssueCredential issues a user's credential. It signs with the cluster's own secrets, so neither
// another cluster nor Pleiad's API accepts the result.
func IssueCredential(v kind.View, a kind.Access) (c model.ClusterCredential, err error) {
	c = emptyCredential(v, a)
	if a.SigningKey != "" {
		key, err := ParseKey(v.Keyring().Signer(a.SigningKey).Key)
		if err != nil {
			return c, err
		}
		c.ID = rand.Text()
		c.Token, err = sign(key, map[string]any{
			"iss": a.Issuer, "aud": v.Cluster.ID, "sub": a.Name, "groups": a.Groups, "jti": c.ID, "iat": v.Now / 1000, "exp": c.ExpiresTime / 1000,
		})
		return c, err
	}
	key, err := newKey()
	if err != nil {
		return c, err
	}
	return withCertificate(c, v, a, key)
}

// IssueToUser is like IssueCredential, but honors the user's StableKey.
func IssueToUser(v kind.View, a kind.Access, user model.ClusterUser) (model.ClusterCredential, error) {
	if user.StableKey {
		return issueWithDerivedKey(v, a, user.TokenID)
	}
	return IssueCredential(v, a)
}

// issueWithDerivedKey issues a client certificate whose key depends only on the cluster's CA and on
// holder. Every replica thus arrives at the same key without storing it.
func issueWithDerivedKey(v kind.View, a kind.Access, holder string) (c model.ClusterCredential, err error) {
	if holder == "" {
		return c, errors.New("derive a key: the holder has no id")
	}
	scalar, err := hkdf.Key(sha256.New, v.Keyring().Signer(a.CA).Key, nil, "pleiad client key\x00"+holder, 32)
	if err != nil {
		return c, err
	}
	scalar[0] &= 0x7f // keeps it below the order of the curve
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		return c, err
	}
	return withCertificate(emptyCredential(v, a), v, a, key)
}

// emptyCredential returns the parts of a credential that are not secret.
func emptyCredential(v kind.View, a kind.Access) model.ClusterCredential {
	expires := time.UnixMilli(v.Now).Add(a.Lifetime).Truncate(time.Second)
	return model.ClusterCredential{Endpoint: v.Cluster.Endpoint, CA: string(v.Keyring().Bundle(a.CA)), ExpiresTime: expires.UnixMilli()}
}

// withCertificate adds a key and its client certificate to a credential.
func withCertificate(c model.ClusterCredential, v kind.View, a kind.Access, key *ecdsa.PrivateKey) (model.ClusterCredential, error) {
	signer := v.Keyring().Signer(cmp.Or(a.ClientCA, a.CA))
	ca, err := LoadAuthority(Pair{signer.Certificate, signer.Key})
	if err != nil {
		return c, err
	}
	// A validity of 0 would mean a year.
	leaf := Leaf{CommonName: a.Name, Organization: a.Groups, Client: true, Validity: max(a.Lifetime, time.Second)}
	certificate, err := ca.sign(leaf, &key.PublicKey, time.UnixMilli(v.Now), rand.Reader)
	if err != nil {
		return c, err
	}
	private, err := encodeKey(key)
	if err != nil {
		return c, err
	}
	der, _, err := onlyBlock(certificate, blockCertificate)
	c.ID, c.Certificate, c.Key = Fingerprint(der), string(certificate), string(private)
	return c, err
}
