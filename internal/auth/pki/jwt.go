package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Audiences of tokens. A token is valid for one audience only.
const (
	// AudienceSession is for users who have logged in.
	AudienceSession = "pleiad-session"
	// AudienceUser is for the users' tokens that earlier versions issued.
	AudienceUser = "pleiad"
	// AudienceNode is for the single request that registers a node.
	AudienceNode = "pleiad-node"
)

// Verify returns one of these errors. Use errors.Is to compare.
var (
	ErrTokenMalformed = errors.New("the token is malformed")
	ErrTokenSignature = errors.New("the token has an invalid signature")
	ErrTokenExpired   = errors.New("the token has expired")
	ErrTokenAudience  = errors.New("the token is for a different purpose")
)

// tokenLimit is the maximum size of a token in bytes.
const tokenLimit = 8 << 10

// Claims is the content of a token.
type Claims struct {
	// Subject is a user's name or a VM's id.
	Subject  string
	Audience string
	// ID identifies the token, so that it can be limited to one use or revoked.
	ID string
	// Expires is rounded to seconds.
	Expires time.Time
}

// Tokens signs and verifies tokens with one key.
type Tokens struct {
	key *ecdsa.PrivateKey
	now func() time.Time
}

// NewTokens returns Tokens for a PEM private key. now returns the current time.
func NewTokens(key []byte, now func() time.Time) (*Tokens, error) {
	private, err := ParseKey(key)
	if err != nil {
		return nil, err
	}
	return &Tokens{private, now}, nil
}

// DeriveTokens returns Tokens whose key depends only on a secret, so that it needs no storage.
func DeriveTokens(secret []byte, now func() time.Time) (*Tokens, error) {
	raw, err := hkdf.Key(sha256.New, secret, nil, "pleiad tokens", 32)
	if err != nil {
		return nil, err
	}
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), raw)
	if err != nil {
		return nil, err
	}
	return &Tokens{private, now}, nil
}

func sign(key *ecdsa.PrivateKey, claims any) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, new(jose.SignerOptions).WithType("JWT"))
	if err != nil {
		return "", err
	}
	return jwt.Signed(signer).Claims(claims).Serialize()
}

// Sign creates a token. All claims must be set.
func (t *Tokens) Sign(c Claims) (string, error) {
	if c.Subject == "" || c.Audience == "" || c.ID == "" || c.Expires.IsZero() {
		return "", errors.New("sign token: subject, audience, id and expiry must all be set")
	}
	token, err := sign(t.key, jwt.Claims{
		Subject:  c.Subject,
		Audience: jwt.Audience{c.Audience},
		ID:       c.ID,
		IssuedAt: jwt.NewNumericDate(t.now()),
		Expiry:   jwt.NewNumericDate(c.Expires),
	})
	if err != nil {
		return "", fmt.Errorf("sign token: %w", err)
	}
	return token, nil
}

// PublicKey returns the key that verifies the tokens, as PEM.
func (t *Tokens) PublicKey() ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(t.key.Public())
	return pem.EncodeToMemory(&pem.Block{Type: blockPublic, Bytes: der}), err
}

// Verify checks that a token was signed with this key, is for the audience and has not expired,
// and returns its claims. If several checks fail, the error is the first of ErrTokenMalformed,
// ErrTokenSignature, ErrTokenAudience and ErrTokenExpired. It never contains the token.
func (t *Tokens) Verify(token, audience string) (Claims, error) {
	return t.verify(token, audience, false)
}

// VerifyIgnoringExpiry is like Verify, but accepts a token that has expired. Such a token only
// says whom it was issued to; the caller needs other proof.
func (t *Tokens) VerifyIgnoringExpiry(token, audience string) (Claims, error) {
	return t.verify(token, audience, true)
}

func (t *Tokens) verify(token, audience string, ignoreExpiry bool) (Claims, error) {
	payload, err := t.payloadOf(token)
	if err != nil {
		return Claims{}, err
	}

	var c jwt.Claims
	if json.Unmarshal(payload, &c) != nil || c.Subject == "" || c.ID == "" || c.Expiry == nil || len(c.Audience) != 1 {
		return Claims{}, ErrTokenMalformed
	}

	now := t.now()
	switch {
	case c.Audience[0] != audience:
		return Claims{}, ErrTokenAudience
	case !ignoreExpiry && !now.Before(c.Expiry.Time()):
		return Claims{}, ErrTokenExpired
	case c.NotBefore != nil && now.Before(c.NotBefore.Time()):
		return Claims{}, ErrTokenMalformed
	}
	return Claims{Subject: c.Subject, Audience: audience, ID: c.ID, Expires: c.Expiry.Time()}, nil
}

// payloadOf checks the form and the signature of a token.
func (t *Tokens) payloadOf(token string) ([]byte, error) {
	if len(token) > tokenLimit {
		return nil, ErrTokenMalformed
	}

	signed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.ES256})
	if _, isOtherAlgorithm := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); isOtherAlgorithm {
		return nil, ErrTokenSignature
	}
	if err != nil {
		return nil, ErrTokenMalformed
	}

	payload, err := signed.Verify(&t.key.PublicKey)
	if err != nil {
		return nil, ErrTokenSignature
	}

	// The library skips line breaks and unused bits, which would give one token many spellings.
	if written, err := signed.CompactSerialize(); err != nil || written != token {
		return nil, ErrTokenMalformed
	}
	return payload, nil
}
