package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// permission is what a caller needs to use a route.
type permission string

// Every route requires one of these permissions.
const (
	public        permission = "public"        // anyone, without a token
	reader        permission = "reader"        // any user with a valid token
	administrator permission = "administrator" // administrators
	node          permission = "node"          // an agent with the client certificate of its node
	replica       permission = "replica"       // another replica with its client certificate
)

// permissions says for each permission how the API checks it.
var permissions = map[permission]struct {
	// check returns the caller's name for the log, and a context that holds the caller.
	check func(*server, *http.Request) (context.Context, string, error)
	// forUsers is set if callers are users with a token.
	forUsers bool
	// note is added to the description of each operation.
	note string
}{
	public:        {check: checkNothing},
	reader:        {check: checkUser, forUsers: true},
	administrator: {check: checkAdministrator, forUsers: true, note: "For administrators."},
	node:          {check: checkNode},
	replica:       {check: checkReplica},
}

func checkNothing(_ *server, r *http.Request) (context.Context, string, error) {
	return r.Context(), "", nil
}

type principalKey struct{}

// principalOf returns the user who sent a request.
func principalOf(ctx context.Context) Principal {
	p, _ := ctx.Value(principalKey{}).(Principal)
	return p
}

func checkUser(s *server, r *http.Request) (context.Context, string, error) {
	header := r.Header.Get("Authorization")
	if header == "" {
		return nil, "", model.Errorf(model.CodeMissingAuthToken, "the request has no access token").
			WithAction("send one in the header Authorization: Bearer TOKEN")
	}
	scheme, token, _ := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return nil, "", model.Errorf(model.CodeMalformedAuthToken, "the Authorization header has no bearer token").
			WithAction("send Authorization: Bearer TOKEN")
	}
	p, err := s.Authenticator.Authenticate(r.Context(), token)
	if err != nil {
		return nil, "", err
	}
	return context.WithValue(r.Context(), principalKey{}, p), p.Subject, nil
}

func checkAdministrator(s *server, r *http.Request) (context.Context, string, error) {
	ctx, name, err := checkUser(s, r)
	if err == nil && !principalOf(ctx).Admin {
		return nil, "", model.Errorf(model.CodeAccessForbidden, "%s is not an administrator", name).
			WithAction("ask an administrator to do it")
	}
	return ctx, name, err
}

type nodeKey struct{}

// nodeOf returns the id of the node that sent a request.
func nodeOf(r *http.Request) string { return r.Context().Value(nodeKey{}).(string) }

func checkNode(s *server, r *http.Request) (context.Context, string, error) {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return nil, "", model.Errorf(model.CodeMissingAuthToken, "the connection has no client certificate of a node").
			WithAction("register first")
	}
	id, err := s.NodeFromCertificate(r.TLS.VerifiedChains[0][0])
	if err != nil {
		return nil, "", model.Errorf(model.CodeInvalidAuthToken, "the client certificate does not belong to a node")
	}
	return context.WithValue(r.Context(), nodeKey{}, id), "node:" + id, nil
}

func checkReplica(s *server, r *http.Request) (context.Context, string, error) {
	if s.ReplicaCertificate == nil || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 ||
		!s.ReplicaCertificate(r.TLS.VerifiedChains[0][0]) {
		return nil, "", model.Errorf(model.CodeAccessForbidden, "the connection has no client certificate of a server of this installation")
	}
	return r.Context(), "replica", nil
}
