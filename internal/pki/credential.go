package pki

import (
	"crypto/rand"
	"encoding/json"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/golang-jwt/jwt/v5"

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
	now := time.UnixMilli(v.Now)
	expires := now.Add(a.Lifetime).Truncate(time.Second)
	c = model.ClusterCredential{Endpoint: v.Cluster.Endpoint, CA: string(v.Secrets[a.CA].Certificate), ExpiresTime: expires.UnixMilli()}
	if a.SigningKey != "" {
		key, err := ParseKey(v.Secrets[a.SigningKey].Key)
		if err != nil {
			return c, err
		}
		c.ID = rand.Text()
		c.Token, err = jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
			"iss": a.Issuer, "aud": v.Cluster.ID, "sub": a.Name, "groups": a.Groups, "jti": c.ID, "iat": now.Unix(), "exp": expires.Unix(),
		}).SignedString(key)
		return c, err
	}
	ca, err := LoadAuthority(Pair{v.Secrets[a.CA].Certificate, v.Secrets[a.CA].Key})
	if err != nil {
		return c, err
	}
	// A validity of 0 would mean a year.
	pair, err := ca.Issue(Leaf{CommonName: a.Name, Organization: a.Groups, Client: true, Validity: max(a.Lifetime, time.Second)}, now, rand.Reader)
	if err != nil {
		return c, err
	}
	der, _, err := onlyBlock(pair.Certificate, blockCertificate)
	c.ID, c.Certificate, c.Key = Fingerprint(der), string(pair.Certificate), string(pair.Key)
	return c, err
}
