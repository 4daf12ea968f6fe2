package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// accessTag is the heading of users, tokens and the audit log in the OpenAPI document.
const accessTag = "access"

// maxLoginBody limits what a stranger can make the server read.
const maxLoginBody = 16 << 10

// Authenticator verifies, issues and revokes tokens.
type Authenticator interface {
	// Authenticate returns the holder of a token. For an invalid token it returns a
	// *model.Error with code InvalidAuthToken or ExpiredAuthToken.
	Authenticate(ctx context.Context, token string) (model.Caller, error)
	// IssueToken issues a token for spec.Subject, which is never empty. The API has checked
	// that the caller may have it.
	IssueToken(ctx context.Context, caller model.Caller, spec model.TokenCreateSpec) (model.Token, error)
	RevokeToken(ctx context.Context, id string) (*model.Task, error)
	RotateSigningKey(ctx context.Context) (*model.Task, error)
	StartLogin(ctx context.Context, spec model.LoginStartSpec) (model.LoginPrompt, error)
	// Login counts a wrong password against source, the network of the caller. If it cannot
	// renew a known session, it returns the session's id and subject with the error.
	Login(ctx context.Context, source string, spec model.LoginSpec) (model.Token, error)
}

// ObjectQuery names an object in a query. It is exported because huma ignores other embedded types.
type ObjectQuery struct {
	Kind string `query:"kind" default:"deployment" doc:"Kind of the object. The deployment is the system."`
	ID   string `query:"object" doc:"Id of the object."`
}

// question is the input of can-i.
type question struct {
	Permission policy.Permission `query:"permission" required:"true" enum:"find,view,connect,use,console,create,change,delete,grant,audit,administer"`
	ObjectQuery
}

func authRoutes(s *server) {
	post := func(id, pattern, summary string) huma.Operation {
		o := operation(id, pattern, accessTag, summary)
		o.DefaultStatus = http.StatusCreated
		return withRoute(o, func(rt *route) { rt.maxBody = maxLoginBody })
	}
	huma.Register(s.huma, post("startLogin", "POST /v1/auth/login/start", "Start a login with an OpenID Connect provider"),
		func(ctx context.Context, in *withSpec[model.LoginStartSpec]) (*answer[model.LoginPrompt], error) {
			if err := s.limits.admitLogin(noteOf(ctx)); err != nil {
				return answered(ctx, s, model.LoginPrompt{}, err)
			}
			prompt, err := s.Authenticator.StartLogin(ctx, in.Body)
			return answered(ctx, s, prompt, err)
		})
	huma.Register(s.huma, post("login", "POST /v1/auth/login", "Start or renew a session"),
		func(ctx context.Context, in *withSpec[model.LoginSpec]) (*answer[model.Token], error) {
			token, err := logIn(ctx, s, in.Body)
			return answered(ctx, s, token, err)
		})
	trigger(s, whilePaused(operation("rotateSigningKey", "POST /v1/auth/rotate_signing_key", accessTag, "Replace the key that signs access tokens")),
		s.Authenticator.RotateSigningKey)
	read(s, operation("whoAmI", "GET /v1/auth/whoami", accessTag, "Show your principal and your groups"),
		func(ctx context.Context) (model.Caller, error) { return rightsOf(ctx).Caller, nil })
	huma.Register(s.huma, operation("canI", "GET /v1/auth/can-i", accessTag, "Check whether you have a permission"),
		func(ctx context.Context, in *question) (*answer[model.Decision], error) {
			decision, err := decide(ctx, s, in)
			return answered(ctx, s, decision, err)
		})
	huma.Register(s.huma, operation("listAccess", "GET /v1/auth/access", accessTag, "List the roles that apply to an object"),
		func(ctx context.Context, in *ObjectQuery) (*answer[model.Access], error) {
			access, err := review(ctx, s, in)
			return answered(ctx, s, access, err)
		})

	// Photon's clients log in at this endpoint of Lightwave.
	s.handle("POST /openidconnect/token", route{}, func(w http.ResponseWriter, r *http.Request) { lightwaveToken(s, w, r) })
}

// logIn starts or renews a session, and marks the attempt for the audit log.
func logIn(ctx context.Context, s *server, spec model.LoginSpec) (model.Token, error) {
	n, renewal := noteOf(ctx), spec.RefreshToken != ""
	n.entry.Operation = "renewSession"
	// Renewals are limited by user. Otherwise a stranger behind the same proxy could block all sessions.
	if !renewal {
		if err := s.limits.admitLogin(n); err != nil {
			return model.Token{}, err
		}
		n.entry.Operation, n.entry.Detail = "login", model.Clip(cmp.Or(spec.Provider, spec.Username))
	}
	token, err := s.Authenticator.Login(ctx, n.network(), spec)
	n.caller, n.entry.TokenID = token.Subject, token.ID
	if token.Subject == "" {
		n.entry.AttemptedUser = model.Clip(spec.Username)
	}
	undecided := errors.Is(err, model.ErrorOf(model.CodeLoginPending)) || errors.Is(err, model.ErrorOf(model.CodeTooManyRequests))
	n.audited = !undecided && (!renewal || token.ID != "")
	return token, err
}

// locatorOf returns the noun of a kind, or nil for the system.
func locatorOf(s *server, kind string) (locator, error) {
	kind = kindNamed(s, kind)
	if kind == policy.System {
		return nil, nil
	}
	if on := s.locators[kind]; on != nil {
		return on, nil
	}
	return nil, model.Errorf(model.CodeInvalidQueryParams, "kind must be one of %s (was %q)",
		strings.Join(slices.Sorted(maps.Keys(s.locators)), ", "), model.Clip(kind))
}

func review(ctx context.Context, s *server, q *ObjectQuery) (model.Access, error) {
	on, err := locatorOf(s, q.Kind)
	if err != nil {
		return model.Access{}, err
	}
	caller := rightsOf(ctx)
	if err := caller.require(ctx, need(policy.View, on), q.ID); err != nil {
		return model.Access{}, err
	}
	if on == nil {
		return policy.Review(caller.Caller, caller.systemObject()), nil
	}
	at, err := on.locate(ctx, s.objects, q.ID)
	return policy.Review(caller.Caller, caller.object(ctx, at)), err
}

func decide(ctx context.Context, s *server, q *question) (model.Decision, error) {
	on, err := locatorOf(s, q.Kind)
	if err != nil {
		return model.Decision{}, err
	}
	err = rightsOf(ctx).require(ctx, need(q.Permission, on), q.ID)
	if errors.Is(err, model.ErrorOf(model.CodeAccessForbidden)) {
		return model.Decision{Refusal: model.AsError(err)}, nil
	}
	return model.Decision{Allowed: err == nil}, err
}

// limitForm limits the time and the size of a stranger's form.
func limitForm(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyTimeout))
	r.Body = http.MaxBytesReader(w, r.Body, maxLoginBody)
}

// refuseGrant answers with an error that also has the fields of OAuth 2.0.
func refuseGrant(s *server, w http.ResponseWriter, r *http.Request, name string, err error) {
	e := s.userError(r.Context(), err)
	maps.Copy(w.Header(), httpError{e}.GetHeaders())
	writeJSON(w, e.Code.Status(), struct {
		*model.Error
		Name        string `json:"error"`
		Description string `json:"error_description"`
	}{e, name, e.Message})
}
