package accounts

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// tokenPrefix lets secret scanners recognize our tokens.
	tokenPrefix     = "pleiad_"
	defaultLifetime = 24 * time.Hour
	// maxTokens limits the valid tokens of one subject, not counting sessions.
	maxTokens = 100
	// useTimeout limits how long a request waits to record the use of its token.
	useTimeout = 5 * time.Second
)

// Authenticator issues, verifies and revokes tokens.
type Authenticator struct {
	tasks.Base
	tasks.Writer
	providers  idp.Source
	keys       keys
	hasher     hasher
	confirming singleflight.Group

	guesses, guessesBySource, sessions, renewals, uses throttle.Rate
}

// NewAuthenticator returns an Authenticator. firstKey signs until the first rotation.
func NewAuthenticator(base tasks.Base, w tasks.Writer, firstKey *pki.Tokens, providers idp.Source) *Authenticator {
	if providers == nil {
		providers = idp.Providers{}
	}
	return &Authenticator{
		Base: base, Writer: w, providers: providers, keys: keys{base, firstKey}, hasher: make(hasher, 2),
		guesses:         throttle.Rate{Burst: 50, Interval: 10 * time.Second},
		guessesBySource: throttle.Rate{Burst: 5, Interval: time.Minute},
		sessions:        throttle.Rate{Burst: 50, Interval: 10 * time.Second},
		renewals:        throttle.Rate{Burst: 100, Interval: time.Second},
		uses:            throttle.Rate{Burst: 1, Interval: time.Minute},
	}
}

func refusedToken(code model.Code, why string) error {
	return model.Errorf(code, "the token %s", why).WithAction("log in again, or ask for a new token")
}

func invalidToken() error {
	return refusedToken(model.CodeInvalidAuthToken, "is not valid for this installation")
}
func expiredToken() error { return refusedToken(model.CodeExpiredAuthToken, "has expired") }
func revokedToken() error {
	return refusedToken(model.CodeInvalidAuthToken, "was revoked")
}

// Authenticate returns the holder of an access token.
func (a *Authenticator) Authenticate(ctx context.Context, token string) (model.Caller, error) {
	r, expires, err := a.recordOf(ctx, token)
	if err == nil && isProlonged(r, expires) {
		return Browsers{a}.holder(ctx, r)
	}
	if err == nil {
		err = a.check(r)
	}
	if err != nil {
		return model.Caller{}, err
	}
	a.noteUse(ctx, r.ID)
	return callerOf(r, expires), nil
}

func callerOf(r *model.TokenRecord, expires time.Time) model.Caller {
	return model.Caller{Subject: r.Subject, Groups: r.Groups, Admin: r.Subject == model.FirstAdministrator, TokenID: r.ID, Expires: expires}
}

// recordOf verifies an access token, and returns its record and its expiry.
func (a *Authenticator) recordOf(ctx context.Context, token string) (*model.TokenRecord, time.Time, error) {
	if strings.HasPrefix(token, tokenPrefix) {
		r := a.findSecret(token, unscoped)
		if r == nil || r.Session {
			return nil, time.Time{}, invalidToken()
		}
		return r, time.UnixMilli(r.ExpiresTime), nil
	}
	claims, err := a.keys.verify(token)
	if err != nil {
		return nil, time.Time{}, err
	}
	r, err := store.Tokens.Get(a.Store, claims.ID)
	switch {
	case err != nil && claims.Audience == pki.AudienceUser && policy.IsLocal(claims.Subject):
		r, err = a.adopt(ctx, claims)
	case err != nil || r.Subject != claims.Subject:
		err = invalidToken()
	}
	return r, claims.Expires, err
}

// adopt records a token of a version that kept no records, so that it can be listed and revoked.
func (a *Authenticator) adopt(ctx context.Context, c pki.Claims) (*model.TokenRecord, error) {
	r := &model.TokenRecord{Meta: a.NewMeta("token", "issued by an earlier version"), Subject: c.Subject, ExpiresTime: c.Expires.UnixMilli()}
	r.ID = c.ID
	err := a.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		if _, err := store.Users.Find(tx, "name", store.Key(c.Subject)); err == nil {
			a.revoke(r) // the token is older than the user, so it was issued to someone else
		}
		return store.Tokens.Create(tx, r)
	})
	if errors.Is(err, store.ErrExists) {
		return store.Tokens.Get(a.Store, c.ID)
	}
	return r, err
}

// unscoped is the scope of tokens for the whole API.
const unscoped = ""

// newSecret returns a random token, and keeps its hash in the record. The hash includes the
// scope, so not even an older server accepts the token for anything else.
func newSecret(r *model.TokenRecord, scope string) string {
	token := tokenPrefix + r.ID + "_" + rand.Text()
	sum := sha256.Sum256([]byte(scope + token))
	r.Hash = sum[:]
	return token
}

// findSecret returns the record of a token from newSecret, or nil.
func (a *Authenticator) findSecret(token, scope string) *model.TokenRecord {
	id, _, _ := strings.Cut(strings.TrimPrefix(token, tokenPrefix), "_")
	sum := sha256.Sum256([]byte(scope + token))
	if r, err := store.Tokens.Get(a.Store, id); err == nil && subtle.ConstantTimeCompare(sum[:], r.Hash) == 1 {
		return r
	}
	return nil
}

// check returns an error if a token, its account or the token that it was derived from has ended.
func (a *Authenticator) check(r *model.TokenRecord) error {
	switch {
	case r.RevokedTime != 0:
		return revokedToken()
	case r.ExpiresTime <= a.Now():
		return expiredToken()
	case r.ParentID != "":
		parent, err := store.Tokens.Get(a.Store, r.ParentID)
		if err != nil {
			return revokedToken()
		}
		return a.check(parent)
	case r.ServiceAccountID != "":
		if _, err := store.ServiceAccounts.Get(a.Store, r.ServiceAccountID); err != nil {
			return revokedToken()
		}
	}
	if u, err := store.Users.Find(a.Store, "name", store.Key(r.Subject)); err == nil && u.Disabled {
		return revokedToken()
	}
	return nil
}

// noteUse records the use of a token, at most once a minute.
func (a *Authenticator) noteUse(ctx context.Context, id string) {
	if a.uses.Take(id, 1, a.Clock()) > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	err := a.Update(ctx, func(tx *store.Tx) error {
		return editToken(tx, id, func(r *model.TokenRecord) { r.LastUsedTime = a.Now() })
	})
	if err != nil {
		a.Log.Warn("cannot record the use of a token", "token", id, "error", err)
	}
}

func editToken(tx *store.Tx, id string, edit func(*model.TokenRecord)) error {
	tx.Frees() // logging in and revoking must work when the disk is nearly full
	r, err := store.Lookup(tx, store.Tokens, id, model.CodeTokenNotFound)
	if err != nil {
		return err
	}
	edit(r)
	return store.Tokens.Put(tx, r)
}

// IssueToken issues a token for the caller or for another subject, which needs no user record.
func (a *Authenticator) IssueToken(ctx context.Context, caller model.Caller, spec model.TokenCreateSpec) (model.Token, error) {
	if spec.Subject != caller.Subject {
		if err := policy.ValidateSubject(spec.Subject); err != nil {
			return model.Token{}, err
		}
	}
	return a.issue(ctx, caller, spec.TokenSpec, &model.TokenRecord{Subject: spec.Subject}, unscoped)
}

// IssueFirstToken issues a token for the first administrator. The API does not offer this.
func (a *Authenticator) IssueFirstToken(ctx context.Context, spec model.TokenSpec) (model.Token, error) {
	return a.issue(ctx, model.Caller{}, spec, &model.TokenRecord{Subject: model.FirstAdministrator}, unscoped)
}

// FirstTokenRevoked reports whether a token from IssueFirstToken has ever been revoked.
func (a *Authenticator) FirstTokenRevoked() (bool, error) {
	held, _, err := store.Tokens.List(a.Store, store.Query{Index: "subject", Value: model.FirstAdministrator})
	return slices.ContainsFunc(held, func(t *model.TokenRecord) bool { return t.RevokedTime != 0 && t.ParentID == "" }), err
}

// issue completes and stores the record of a new token. A token for the caller ends with the
// caller's current one, so that nobody can extend their own access.
func (a *Authenticator) issue(ctx context.Context, caller model.Caller, spec model.TokenSpec, r *model.TokenRecord, scope string) (model.Token, error) {
	r.Meta, r.IssuedBy = a.NewMeta("token", spec.Name), caller.Subject
	r.ExpiresTime = a.Clock().Add(cmp.Or(time.Duration(spec.TTLSeconds)*time.Second, defaultLifetime)).UnixMilli()
	if r.Subject == caller.Subject {
		parent, err := store.Tokens.Get(a.Store, caller.TokenID)
		if err != nil {
			return model.Token{}, err
		}
		r.ProjectID = parent.ProjectID // the owners of a service account must see all its tokens
		r.ParentID, r.Groups, r.ExpiresTime = caller.TokenID, caller.Groups, min(r.ExpiresTime, caller.Expires.UnixMilli())
	}
	held, _, err := store.Tokens.List(a.Store, store.Query{Index: "subject", Value: r.Subject})
	if err != nil {
		return model.Token{}, err
	}
	held = slices.DeleteFunc(held, func(t *model.TokenRecord) bool { return t.Session || a.check(t) != nil })
	if len(held) >= maxTokens && caller.Subject != "" {
		return model.Token{}, model.Errorf(model.CodeQuotaError, "%s already has the maximum of %d tokens", r.Subject, maxTokens).
			WithAction("revoke those that are no longer used")
	}
	token := model.Token{ID: r.ID, AccessToken: newSecret(r, scope), Subject: r.Subject, ExpiresTime: r.ExpiresTime}
	return token, a.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		return store.Tokens.Put(tx, r)
	})
}

// RevokeToken ends a token or a session, and the tokens that were derived from it.
func (a *Authenticator) RevokeToken(ctx context.Context, id string) (*model.Task, error) {
	task := a.CompletedTask("REVOKE_TOKEN", model.Entity{ID: id, Kind: "token"})
	return task, a.Update(ctx, func(tx *store.Tx) error {
		if err := editToken(tx, id, a.revoke); err != nil {
			return err
		}

		return store.Tasks.Put(tx, task)
	})
}

func (a *Authenticator) revoke(r *model.TokenRecord) {
	r.RevokedTime = cmp.Or(r.RevokedTime, a.Now())
	if !holdsRefreshToken(r) { // Revoker removes those
		r.Upstream = ""
	}
}

func (a *Authenticator) revokeAll(ctx context.Context, subject string) error {
	held, _, err := store.Tokens.List(a.Store, store.Query{Index: "subject", Value: subject})
	if err != nil {
		return err
	}
	held = slices.DeleteFunc(held, func(r *model.TokenRecord) bool { return r.RevokedTime != 0 || r.ExpiresTime <= a.Now() })
	return tasks.InBatches(held, func(batch []*model.TokenRecord) error {
		return a.Update(ctx, func(tx *store.Tx) (err error) {
			for _, r := range batch {
				err = errors.Join(err, editToken(tx, r.ID, a.revoke))
			}
			return err
		})
	})
}
