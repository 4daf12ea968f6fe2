package accounts

import (
	"cmp"
	"context"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Browsers serves the clients that cannot renew a session themselves: the web page, and the
// kubeconfigs that it downloads. They present a lasting secret, and the server renews the session.
type Browsers struct{ Auth *Authenticator }

// CallbackPath is where an identity provider sends a browser back to.
const CallbackPath = "/v1/session/callback"

// renewAhead lets a session survive a short outage of its provider.
const renewAhead = time.Minute

// Resume returns the user of a session, given its refresh token.
func (b Browsers) Resume(ctx context.Context, refreshToken string) (model.Caller, error) {
	r := b.Auth.findSecret(refreshToken, unscoped)
	if r == nil || !r.Session {
		return model.Caller{}, invalidToken()
	}
	return b.holder(ctx, r)
}

// ResumeByID returns the holder of a token or a session that a client certificate stands for.
func (b Browsers) ResumeByID(ctx context.Context, tokenID string) (model.Caller, error) {
	r, err := store.Tokens.Get(b.Auth.Store, tokenID)
	if err != nil {
		return model.Caller{}, invalidToken()
	}
	return b.holder(ctx, r)
}

// IssueClusterToken issues a token that only ResumeForCluster accepts, and only for one cluster.
// It ends with the caller's session, and at caller.Expires at the latest.
func (b Browsers) IssueClusterToken(ctx context.Context, caller model.Caller, cl *model.Cluster) (model.Token, error) {
	parent, err := store.Tokens.Get(b.Auth.Store, caller.TokenID)
	if err != nil {
		return model.Token{}, err
	}
	caller.Expires = time.UnixMilli(min(caller.Expires.UnixMilli(), parent.ExpiresTime))
	caller.Groups = nil // each use gets the current ones from the parent
	spec := model.TokenSpec{Name: "kubeconfig for " + cl.Name, TTLSeconds: int64(SessionLifetime.Seconds())}
	return b.Auth.issue(ctx, caller, spec, &model.TokenRecord{Subject: caller.Subject}, clusterScope(cl.ID))
}

// ResumeForCluster returns the holder of a token from IssueClusterToken.
func (b Browsers) ResumeForCluster(ctx context.Context, clusterID, token string) (model.Caller, error) {
	a := b.Auth
	r := a.findSecret(token, clusterScope(clusterID))
	if r == nil {
		return model.Caller{}, invalidToken()
	}
	parent, err := store.Tokens.Get(a.Store, r.ParentID)
	if err := cmp.Or(a.check(r), err); err != nil {
		return model.Caller{}, err
	}
	a.noteUse(ctx, r.ID)
	caller, err := b.holder(ctx, parent)
	caller.TokenID = r.ID
	return caller, err
}

func clusterScope(id string) string { return "cluster " + id + " " }

// holder returns the holder of a token. It first renews a session that is due.
func (b Browsers) holder(ctx context.Context, r *model.TokenRecord) (_ model.Caller, err error) {
	a := b.Auth
	var failure error
	if r.Session && a.Clock().Sub(time.UnixMilli(r.ConfirmedTime)) > AccessLifetime-renewAhead {
		failure = a.refresh(ctx, r)
		if r, err = store.Tokens.Get(a.Store, r.ID); err != nil {
			return model.Caller{}, invalidToken()
		}
	}
	if err := a.check(r); err != nil {
		return model.Caller{}, err
	}
	expires := trustedUntil(r)
	if !expires.After(a.Clock()) {
		return model.Caller{}, cmp.Or(failure, expiredToken())
	}
	a.noteUse(ctx, r.ID)
	return callerOf(r, expires), nil
}
