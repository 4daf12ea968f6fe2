package accounts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A provider's refresh tokens for one user are not independent. Dex keeps only the one of the last
// login, and Google revokes all of them together. So the record of an ended session keeps its token
// until the user's last session has ended.

// maxSuccessors limits the tokens that one renewal tries. The newest is not always the valid one,
// because logins can overtake each other.
const maxSuccessors = 3

// identityOf returns what a session knows about its user. A local user has no provider.
func identityOf(r *model.TokenRecord) (provider string, id idp.Identity) {
	provider, name, external := strings.Cut(r.Subject, ":")
	if !external {
		return "", id
	}
	id = idp.Identity{Name: name, Upstream: r.Upstream, Flow: idp.Flow(r.UpstreamFlow), Subject: r.UpstreamSubject}
	for _, g := range r.Groups {
		id.Groups = append(id.Groups, strings.TrimPrefix(g, provider+`\`))
	}
	return provider, id
}

func keepUpstream(r *model.TokenRecord, id idp.Identity) {
	r.Upstream, r.UpstreamFlow, r.UpstreamSubject = id.Upstream, string(id.Flow), id.Subject
}

// holdsRefreshToken reports whether a record has a refresh token of an OpenID Connect provider.
func holdsRefreshToken(r *model.TokenRecord) bool { return r.Upstream != "" && r.UpstreamSubject != "" }

// sessionsOf returns the sessions of a subject, also those that have ended, the newest first.
func (q inquirer) sessionsOf(subject string) ([]*model.TokenRecord, error) {
	held, _, err := store.Tokens.List(q.Store, store.Query{Index: "subject", Value: subject})
	held = slices.DeleteFunc(held, func(r *model.TokenRecord) bool { return !r.Session })
	slices.SortFunc(held, func(x, y *model.TokenRecord) int { return strings.Compare(y.ID, x.ID) })
	return held, err
}

// askAsSuccessor asks about the user of a session with the refresh token that has replaced its own.
func (q inquirer) askAsSuccessor(ctx context.Context, r *model.TokenRecord) (idp.Identity, error) {
	name, own := identityOf(r)
	provider := q.providers.Current().OIDC[name]
	others, err := q.sessionsOf(r.Subject)
	if err != nil {
		return idp.Identity{}, err
	}
	others = slices.DeleteFunc(others, func(other *model.TokenRecord) bool {
		_, theirs := identityOf(other)
		return other.ID == r.ID || other.Upstream == "" || provider == nil || !provider.CanReplace(theirs, own)
	})
	for _, other := range others[:min(len(others), maxSuccessors)] {
		if id, err := q.consult(ctx, other.ID); !errors.Is(err, idp.ErrReplaced) {
			return id, err
		}
	}
	return idp.Identity{}, idp.ErrReplaced
}

// consult asks the provider with the refresh token of a session, and neither renews nor ends that session.
func (q inquirer) consult(ctx context.Context, session string) (idp.Identity, error) {
	r, err := q.beginInquiry(ctx, session, func(*model.TokenRecord) bool { return true })
	if err != nil {
		return idp.Identity{}, err
	}
	id, failure := q.ask(ctx, r)
	return id, errors.Join(failure, q.endInquiry(ctx, session, id, func(*model.TokenRecord) {}))
}

// Revoker revokes a user's refresh tokens at the provider when the user's last session has ended.
// They can otherwise stay valid for weeks. The ids of this noun are the users' principals.
type Revoker struct{ Auth *Authenticator }

// Name implements reconcile.Noun.
func (Revoker) Name() string { return "refresh-tokens" }

// Place implements reconcile.Noun. A provider that is down thus occupies few workers.
func (Revoker) Place(subject string) (string, bool) {
	provider, _, _ := strings.Cut(subject, ":")
	return provider, true
}

// IDs implements reconcile.Noun.
func (v Revoker) IDs() (subjects []string, err error) {
	all, _, err := store.Tokens.List(v.Auth.Store, store.Query{})
	for _, r := range all {
		if holdsRefreshToken(r) {
			subjects = append(subjects, r.Subject)
		}
	}
	slices.Sort(subjects)
	return slices.Compact(subjects), err
}

// Watch implements reconcile.Noun.
func (Revoker) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Tokens, func(e store.Event[model.TokenRecord]) {
		if e.New != nil && e.New.UpstreamSubject != "" {
			w.Wake(e.New.Subject)
		}
	})
}

// Reconcile implements reconcile.Noun. It needs no fence, because revoking twice does no harm.
func (v Revoker) Reconcile(ctx context.Context, _ *reconcile.Writer, subject string) (time.Duration, error) {
	a := v.Auth
	sessions, err := inquirer{a}.sessionsOf(subject)
	if err != nil {
		return 0, err
	}
	for _, r := range sessions {
		if a.check(r) == nil {
			return max(time.UnixMilli(r.ExpiresTime).Sub(a.Clock()), time.Second), nil
		}
	}
	for _, r := range sessions {
		if err := v.revoke(ctx, r); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

func (v Revoker) revoke(ctx context.Context, ended *model.TokenRecord) error {
	name, id := identityOf(ended)
	provider := v.Auth.providers.Current().OIDC[name]
	if provider == nil || !holdsRefreshToken(ended) {
		return nil
	}
	if err := provider.Revoke(ctx, id); err != nil {
		return err
	}
	return v.Auth.Update(ctx, func(tx *store.Tx) error {
		return editToken(tx, ended.ID, func(r *model.TokenRecord) {
			if r.Upstream == ended.Upstream { // a renewal that was under way may have stored another
				r.Upstream = ""
			}
		})
	})
}
