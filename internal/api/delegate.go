package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/netip"

	fileobjects "github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/rehearsal"
	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// delegate sends requests to the server's own handler for the user of another request. They are validated,
// authorized and audited like the user's own. It implements sets.User.
type delegate struct {
	server *server
	// request is the context of the user's request, which the delegate does not outlive.
	request context.Context
	rights  *rights
}

// delegateKey is the key of the caller in the context of a delegate's request. No client can set it.
type delegateKey struct{}

func newDelegate(ctx context.Context, s *server) *delegate { return &delegate{s, ctx, rightsOf(ctx)} }

func (d *delegate) Require(p policy.Permission, e model.Entity) error {
	if e.Kind == policy.System {
		return d.rights.require(d.request, onSystem(p), "")
	}
	return d.rights.require(d.request, need(p, d.server.locators[e.Kind]), e.ID)
}

func (d *delegate) Send(ctx context.Context, request fileobjects.Request) (*model.Task, error) {
	body, err := json.Marshal(request.Body)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(context.WithValue(ctx, delegateKey{}, d.rights.Caller), request.Method, "/v1"+request.Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("REQUEST-ID", requestID(ctx))
	r.Header.Set(headerPrefer, strictHandling)
	r.RemoteAddr = netip.AddrPortFrom(noteOf(ctx).source, 0).String()
	answer := &bufferedAnswer{header: http.Header{}}
	d.server.handler().ServeHTTP(answer, r)
	if answer.status >= http.StatusBadRequest {
		refusal := new(model.Error)
		return nil, cmp.Or[error](json.Unmarshal(answer.Bytes(), refusal), refusal)
	}
	if d.rights, err = newRights(ctx, d.server.objects, d.rights.Caller); err != nil { // the request may have changed them
		return nil, err
	}
	task := new(model.Task)
	return task, json.Unmarshal(answer.Bytes(), task)
}

func (d *delegate) Rehearse(ctx context.Context) (sets.User, *rehearsal.World, error) {
	forked := d.server.Rehearsals.Rehearse()
	cfg := Config{Services: ServicesOf(forked.Controller), Store: forked.Store, Authenticator: forked.Accounts.Auth, Auth: d.server.authInfo()}
	cfg.Causes = d.server.Causes
	s := newNounServer(cfg)
	caller, err := newRights(ctx, s.objects, d.rights.Caller)
	return &delegate{s, d.request, caller}, forked.World, err
}

// bufferedAnswer is an http.ResponseWriter that keeps the answer in memory.
type bufferedAnswer struct {
	bytes.Buffer
	header http.Header
	status int
}

func (a *bufferedAnswer) Header() http.Header { return a.header }

func (a *bufferedAnswer) WriteHeader(status int) { a.status = status }
