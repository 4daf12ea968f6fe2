package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

var serviceAccounts = &noun[model.ServiceAccount]{
	description: description{tag: accessTag, kind: "service-account", path: "/v1/service-accounts", notFound: model.CodeServiceAccountNotFound},
	source:      stored(store.ServiceAccounts, "projectId"),
	head:        func(v *model.ServiceAccount) head { return headOf(&v.Meta) },
	place:       func(v *model.ServiceAccount) place { return place{projectID: v.ProjectID} },
	filters: map[string]func(*model.ServiceAccount) []string{
		"projectId": value(func(v *model.ServiceAccount) string { return v.ProjectID }),
	},
}

func serviceAccountRoutes(s *server) {
	n := serviceAccounts
	listIn(s, n.op("listServiceAccounts", "GET /v1/projects/{id}/service-accounts", "List the service accounts of a project"), projects, "projectId", n)
	change(s, n.op("createServiceAccount", "POST /v1/projects/{id}/service-accounts", "Create a service account"), projects, s.Accounts.CreateServiceAccount)
	get(s, n.op("getServiceAccount", "GET /v1/service-accounts/{id}", "Show a service account"), n)
	act(s, n.op("deleteServiceAccount", "DELETE /v1/service-accounts/{id}", "Delete a service account with its tokens and roles"), n, s.Accounts.DeleteServiceAccount)
	issue(s, n.op("createServiceToken", "POST /v1/service-accounts/{id}/tokens", "Create a token for a service account"),
		func(ctx context.Context, in *byIDWithSpec[model.TokenSpec]) (model.Token, error) {
			if !validID(in.ID) {
				return model.Token{}, n.missing(in.ID)
			}
			return s.Accounts.IssueServiceToken(ctx, rightsOf(ctx).Caller, in.ID, in.Body)
		})
}
