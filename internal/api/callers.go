package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	controltasks "github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// audience is the type of caller that a route serves.
type audience string

const (
	public  audience = "public"  // anyone
	login   audience = "login"   // anyone; the handler applies the limits
	user    audience = "user"    // a user or a service account with a token
	node    audience = "node"    // an agent with the client certificate of its node
	replica audience = "replica" // another replica with its client certificate

	// These are add-ons of a cluster with their tokens. The value is the name of the add-on.
	storage         audience = "storage"
	monitoringStore audience = "monitoring-store"
)

// identify authenticates the caller, applies their limits, and returns a context that holds them.
func (s *server) identify(rt route, r *http.Request) (context.Context, error) {
	switch rt.audience {
	case public:
		return r.Context(), nil
	case login:
		if err := checkOrigin(r); err != nil && !isRead(r) { // another site must not sign a browser in
			return nil, err
		}
		return r.Context(), s.catchUp(r.Context(), rt)
	case user:
		return checkUser(s, rt, r)
	case node:
		return checkNode(s, r)
	case storage, monitoringStore:
		return checkAddOn(s, rt, r)
	case replica:
		return r.Context(), checkReplica(s, r)
	}
	return nil, fmt.Errorf("route %s has no audience", rt.pattern)
}

// catchUp waits until this replica knows of all changes, including revocations. If it fails,
// nothing has happened yet, and the client can safely retry on another server.
func (s *server) catchUp(ctx context.Context, rt route) error {
	if s.Current == nil || rt.stale {
		return nil
	}
	return s.Current(ctx)
}

// authenticate returns the current rights of the user who sent a request.
func (s *server) authenticate(rt route, r *http.Request) (*rights, error) {
	if caller, ok := r.Context().Value(delegateKey{}).(model.Caller); ok {
		return newRights(r.Context(), s.objects, caller)
	}
	if cookie, err := r.Cookie(sessionCookie); err == nil && r.Header.Get("Authorization") == "" {
		if err := checkOrigin(r); err != nil {
			return nil, err
		}
		return s.verify(r.Context(), rt, s.Browsers.Resume, cookie.Value)
	}
	token, err := bearerToken(r)
	if err != nil {
		return nil, err
	}
	return s.verify(r.Context(), rt, s.Authenticator.Authenticate, token)
}

// verify returns the rights of the holder of a secret.
func (s *server) verify(ctx context.Context, rt route, holder func(context.Context, string) (model.Caller, error), secret string) (*rights, error) {
	if err := s.catchUp(ctx, rt); err != nil {
		return nil, err
	}
	caller, err := holder(ctx, secret)
	if err != nil {
		return nil, err
	}
	return newRights(ctx, s.objects, caller)
}

// reauthorize checks that the user of a stream may still use it, and returns their current rights.
func reauthorize(s *server, r *http.Request) (*rights, error) {
	rt := noteOf(r.Context()).route
	rt.stale = true // the events come from the same cache
	caller, err := s.authenticate(rt, r)
	if err != nil {
		return nil, err
	}
	noteOf(r.Context()).noteRights(caller)
	return caller, caller.require(r.Context(), rt.rule, r.PathValue("id"))
}

// stillAllowed returns an error if a stream must end. A replica that has lost the store would miss a
// revocation, so that ends it too.
func stillAllowed(s *server, r *http.Request) error {
	if err := s.catchUp(r.Context(), route{}); err != nil {
		return err
	}
	_, err := reauthorize(s, r)
	return err
}

func bearerToken(r *http.Request) (string, error) {
	header := r.Header.Get("Authorization")
	if header == "" {
		return "", model.Errorf(model.CodeMissingAuthToken, "the request has no access token").
			WithAction("send one in the header Authorization: Bearer TOKEN")
	}
	scheme, token, _ := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return "", model.Errorf(model.CodeMalformedAuthToken, "the Authorization header has no bearer token").
			WithAction("send Authorization: Bearer TOKEN")
	}
	return token, nil
}

func checkUser(s *server, rt route, r *http.Request) (context.Context, error) {
	caller, err := s.authenticate(rt, r)
	if err != nil {
		return nil, err
	}
	return authorize(s, rt, r, caller, r.PathValue("id"))
}

// authorize applies the limits and the route's rule to a user's request for the object with an id.
func authorize(s *server, rt route, r *http.Request, caller *rights, id string) (context.Context, error) {
	ctx := controltasks.RequestedBy(context.WithValue(r.Context(), rightsKey{}, caller), caller.Subject)
	n := noteOf(ctx)
	n.caller = caller.Subject
	n.noteRights(caller)
	audited := !isRead(r) && !rt.readOnly || rt.audited || slices.Contains(auditedReads, rt.permission)
	if counted := ctx.Value(delegateKey{}) != nil; !caller.all && !counted {
		if err := s.limits.admitUser(n, audited); err != nil {
			return nil, err
		}
	}
	if audited {
		ctx = beginAudit(ctx, s, caller, id)
	}
	if caller.onSystem(policy.View) {
		ctx = controltasks.ForStaff(ctx)
	}
	if err := caller.require(ctx, rt.rule, id); err != nil {
		return nil, err
	}
	return ctx, s.refusePaused(rt, r)
}

// auditedReads are the permissions whose GET routes hand out secrets or open consoles.
var auditedReads = []policy.Permission{policy.Use, policy.Connect, policy.Console, policy.Administer}

func isRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

type nodeKey struct{}

// nodeOf returns the id of the node that sent a request.
func nodeOf(r *http.Request) string { return r.Context().Value(nodeKey{}).(string) }

func checkNode(s *server, r *http.Request) (context.Context, error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return nil, model.Errorf(model.CodeMissingAuthToken, "the connection has no client certificate of a node").
			WithAction("register first")
	}
	id, err := s.NodeFromCertificate(r.TLS.VerifiedChains[0][0])
	if err != nil {
		return nil, model.Errorf(model.CodeInvalidAuthToken, "the client certificate does not belong to a node")
	}
	n := noteOf(r.Context())
	n.caller = "node:" + id
	return context.WithValue(r.Context(), nodeKey{}, id), s.limits.admitNode(n, r.ContentLength)
}

func checkReplica(s *server, r *http.Request) error {
	if s.ReplicaCertificate == nil || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 ||
		!s.ReplicaCertificate(r.TLS.VerifiedChains[0][0]) {
		return model.Errorf(model.CodeAccessForbidden, "the connection has no client certificate of a server of this installation")
	}
	noteOf(r.Context()).caller = "replica"
	return nil
}
