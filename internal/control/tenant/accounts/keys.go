package accounts

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// keyRing holds the keys that sign access tokens, the newest first.
type keyRing struct {
	ID   string       `json:"id"`
	Keys []signingKey `json:"keys"`
}

type signingKey struct {
	// PEM is empty for the key that the installation was created with.
	PEM []byte `json:"pem,omitempty"`
	// RetireTime is when the key stops being accepted; 0 for the newest key.
	RetireTime int64 `json:"retireTime,omitempty"`
}

const ringID = "sessions"

var keyRings = store.NewCollection("signing-keys", store.Schema[keyRing]{ID: func(r *keyRing) string { return r.ID }})

func readRing(r store.Reader) (*keyRing, error) {
	ring, err := keyRings.Get(r, ringID)
	if errors.Is(err, store.ErrNotFound) {
		return &keyRing{ID: ringID, Keys: []signingKey{{}}}, nil
	}
	return ring, err
}

// keys signs and verifies with the key ring in the store.
type keys struct {
	tasks.Base
	first *pki.Tokens
}

func (k keys) open(key signingKey) (*pki.Tokens, error) {
	if len(key.PEM) == 0 {
		return k.first, nil
	}
	return pki.NewTokens(key.PEM, k.Clock)
}

func (k keys) sign(c pki.Claims) (string, error) {
	ring, err := readRing(k.Store)
	if err != nil {
		return "", err
	}
	signer, err := k.open(ring.Keys[0])
	if err != nil {
		return "", err
	}
	return signer.Sign(c)
}

func (k keys) verify(token string) (pki.Claims, error) {
	ring, err := readRing(k.Store)
	if err != nil {
		return pki.Claims{}, err
	}
	for _, key := range ring.Keys {
		verifier, err := k.open(key)
		if err != nil {
			return pki.Claims{}, err
		}
		claims, err := verifier.Verify(token, pki.AudienceSession)
		if errors.Is(err, pki.ErrTokenAudience) && verifier == k.first {
			claims, err = verifier.Verify(token, pki.AudienceUser)
		}
		switch {
		case errors.Is(err, pki.ErrTokenExpired), err == nil && key.RetireTime != 0 && key.RetireTime <= k.Now():
			return pki.Claims{}, expiredToken()
		case err == nil:
			return claims, nil
		}
	}
	return pki.Claims{}, invalidToken()
}

// RotateSigningKey replaces the key that signs access tokens. The old key is accepted until
// the session tokens that it signed have expired.
func (a *Authenticator) RotateSigningKey(ctx context.Context) (*model.Task, error) {
	pair, err := pki.NewKeyPair()
	if err != nil {
		return nil, err
	}
	task := a.CompletedTask("ROTATE_SIGNING_KEY", model.Entity{ID: ringID, Kind: "signing-key"})
	return task, a.Update(ctx, func(tx *store.Tx) error {
		ring, err := readRing(tx)
		if err != nil {
			return err
		}
		ring.Keys[0].RetireTime = a.Clock().Add(AccessLifetime).UnixMilli()
		// Retired keys stay while their sessions last: clients renew an expired token, but not an unknown one.
		ring.Keys = slices.DeleteFunc(ring.Keys, func(k signingKey) bool { return k.RetireTime+SessionLifetime.Milliseconds() < a.Now() })
		ring.Keys = slices.Insert(ring.Keys, 0, signingKey{PEM: pair.Key})
		return errors.Join(keyRings.Put(tx, ring), store.Tasks.Put(tx, task))
	})
}
