package api

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

var tokens = &noun[model.TokenRecord]{
	description: description{tag: accessTag, kind: "token", path: "/v1/auth/tokens", notFound: model.CodeTokenNotFound},
	source:      stored(store.Tokens),
	head:        func(v *model.TokenRecord) head { return headOf(&v.Meta) },
	place: func(v *model.TokenRecord) place {
		return place{projectID: v.ProjectID, bindings: []model.RoleBinding{policy.Bind(v.Subject, model.RoleOwner)}}
	},
	filters: map[string]func(*model.TokenRecord) []string{
		"subject": value(func(v *model.TokenRecord) string { return v.Subject }),
	},
	complete: func(v *model.TokenRecord) { v.Hash, v.Upstream, v.UpstreamFlow, v.UpstreamSubject = nil, "", "", "" },
}

func tokenRoutes(s *server) {
	providerCheckRoutes(s)
	list(s, tokens.op("listTokens", "GET /v1/auth/tokens", "List tokens and sessions"), tokens, "subject")
	get(s, tokens.op("getToken", "GET /v1/auth/tokens/{id}", "Show a token or a session"), tokens)
	act(s, whilePaused(tokens.op("revokeToken", "DELETE /v1/auth/tokens/{id}", "Revoke a token or a session")), tokens, s.Authenticator.RevokeToken)

	o := whilePaused(tokens.op("createToken", "POST /v1/auth/tokens", "Create an access token"))
	o.Description = "Only administrators can create tokens for other users. Your own token ends with the one that you use to ask for it."
	issue(s, o, func(ctx context.Context, in *withSpec[model.TokenCreateSpec]) (model.Token, error) {
		caller, spec := rightsOf(ctx), in.Body
		if spec.Subject = cmp.Or(spec.Subject, caller.Subject); spec.Subject != caller.Subject {
			if err := caller.require(ctx, onSystem(policy.Administer), ""); err != nil {
				return model.Token{}, err
			}
		}
		return s.Authenticator.IssueToken(ctx, caller.Caller, spec)
	})
}

// issue serves a POST that creates a token.
func issue[I any](s *server, o huma.Operation, do func(context.Context, *I) (model.Token, error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withBody(o), func(ctx context.Context, in *I) (*answer[model.Token], error) {
		token, err := do(ctx, in)
		if err == nil {
			noteOf(ctx).entry.Detail = "token " + token.ID + " for " + token.Subject
		}
		return answered(ctx, s, token, err)
	})
}
