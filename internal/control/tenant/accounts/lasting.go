package accounts

import (
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Prolong replaces the access token of a session that has just started with one that lasts as long
// as the session. The server renews the session when that token is used, as it does for a cookie.
func (b Browsers) Prolong(t model.Token) (model.Token, error) {
	r, err := store.Tokens.Get(b.Auth.Store, t.ID)
	if err != nil {
		return model.Token{}, err
	}
	expires := time.UnixMilli(r.ExpiresTime).Truncate(time.Second)
	t.ExpiresTime = expires.UnixMilli()
	t.AccessToken, err = b.Auth.keys.sign(pki.Claims{Subject: r.Subject, Audience: pki.AudienceSession, ID: r.ID, Expires: expires})
	return t, err
}

// isProlonged reports whether an access token outlasts the last confirmation of its session.
func isProlonged(r *model.TokenRecord, expires time.Time) bool {
	return r.Session && expires.After(trustedUntil(r))
}
