package accounts

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/base/throttle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// confirmInterval is how long renewals reuse a provider's answer about a session.
	confirmInterval = time.Minute
	confirmTimeout  = 30 * time.Second
)

// inquiry marks a session while a replica asks the provider about it. A provider that sees its
// refresh token twice assumes that it was stolen, and ends the session.
type inquiry struct {
	ID string `json:"id"` // of the session
	// ExpiresTime lets another replica take over after a crash.
	ExpiresTime int64 `json:"expiresTime"`
}

var inquiries = store.NewCollection("inquiries", store.Schema[inquiry]{ID: func(i *inquiry) string { return i.ID }})

// inquirer asks providers about the users of sessions.
type inquirer struct{ *Authenticator }

func (a *Authenticator) renew(ctx context.Context, refreshToken string) (model.Token, error) {
	r := a.findSecret(refreshToken, unscoped)
	if r == nil || !r.Session {
		return model.Token{}, invalidToken()
	}
	if err := a.refresh(ctx, r); err != nil {
		return model.Token{ID: r.ID, Subject: r.Subject}, err
	}
	return a.accessToken(r.ID, refreshToken)
}

// refresh confirms a session that has not ended, within its user's limit.
func (a *Authenticator) refresh(ctx context.Context, r *model.TokenRecord) error {
	key, err := r.Subject, a.check(r)
	if err != nil {
		key = "ended " + key // a revoked token must not use up the allowance of valid ones
	}
	if wait := a.renewals.Take(key, 1, a.Clock()); wait > 0 {
		err = throttle.Refusal("renewals of sessions", wait)
	}
	if err == nil {
		// A provider's refresh token may work only once, so its successor must not get lost.
		_, err, _ = a.confirming.Do(r.ID, func() (any, error) { return nil, a.confirm(context.WithoutCancel(ctx), r.ID) })
	}
	return err
}

// confirm updates the groups of a session's user, or ends the session if the provider refuses the user.
func (a *Authenticator) confirm(ctx context.Context, session string) error {
	due, err := inquirer{a}.beginInquiry(ctx, session, func(r *model.TokenRecord) bool { return a.Now()-r.ConfirmedTime >= confirmInterval.Milliseconds() })
	if err != nil || due == nil {
		return err
	}
	asked := a.Now()
	own, failure := inquirer{a}.ask(ctx, due)
	latest := own
	if errors.Is(failure, idp.ErrReplaced) {
		latest, failure = inquirer{a}.askAsSuccessor(ctx, due)
	}
	if len(latest.Groups) < len(due.Groups) { // the login has logged all other warnings
		a.logWarnings(due.Subject, latest)
	}
	provider, _ := identityOf(due)
	err = inquirer{a}.endInquiry(ctx, session, own, func(r *model.TokenRecord) {
		switch {
		case errors.Is(failure, idp.ErrRefused):
			a.revoke(r)
		case failure == nil && r.RevokedTime == 0:
			r.Groups, r.ConfirmedTime = sessionOf(provider, latest).Groups, asked
		}
	})
	if _, isOurs := errors.AsType[*model.Error](failure); !isOurs {
		failure = a.providerError(provider, failure)
	}
	return errors.Join(failure, err)
}

// beginInquiry marks a session and returns its record, or nil if that is not due.
func (q inquirer) beginInquiry(ctx context.Context, session string, isDue func(*model.TokenRecord) bool) (due *model.TokenRecord, err error) {
	err = q.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		due = nil
		r, err := store.Tokens.Get(tx, session)
		if err != nil || !isDue(r) {
			return err
		}
		if other, err := inquiries.Get(tx, session); err == nil && other.ExpiresTime > q.Now() {
			return throttle.Refusal("concurrent renewals of this session", time.Second)
		}
		due = r
		return inquiries.Put(tx, &inquiry{ID: session, ExpiresTime: q.Clock().Add(2 * confirmTimeout).UnixMilli()})
	})
	return due, err
}

// endInquiry removes the mark of a session and edits its record. It keeps the provider's new refresh
// token whatever else the answer says, because the old one is spent.
func (q inquirer) endInquiry(ctx context.Context, session string, answer idp.Identity, edit func(*model.TokenRecord)) error {
	return q.Update(ctx, func(tx *store.Tx) error {
		if err := store.IgnoreNotFound(inquiries.Delete(tx, session)); err != nil {
			return err
		}
		return editToken(tx, session, func(r *model.TokenRecord) {
			if answer.Upstream != "" {
				keepUpstream(r, answer)
			}
			edit(r)
		})
	})
}

// ask returns what the provider, if there is one, now says about the user of a session.
func (q inquirer) ask(ctx context.Context, r *model.TokenRecord) (idp.Identity, error) {
	provider, was := identityOf(r)
	if provider == "" {
		return idp.Identity{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	return q.providers.Current().Confirm(ctx, provider, was)
}
