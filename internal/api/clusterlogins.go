package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// ClusterLogins is the service that manages the logins of applications. A cluster lists them itself.
type ClusterLogins interface {
	CreateLogin(ctx context.Context, clusterID string, spec model.ClusterLoginSpec) (*model.IssuedLogin, *model.Task, error)
	DeleteLogin(ctx context.Context, clusterID, name string) (*model.Task, error)
}

type loginDelete struct {
	ID    string `path:"id"`
	Login string `path:"login"`
}

func clusterLoginRoutes(s *server) {
	create := withBody(clusters.op("createClusterLogin", "POST /v1/clusters/{id}/logins", "Create a lasting login for an application, and show its password once"))
	remove := clusters.op("deleteClusterLogin", "DELETE /v1/clusters/{id}/logins/{login}", "Revoke the login of an application")
	create.DefaultStatus, remove.DefaultStatus = http.StatusCreated, http.StatusCreated

	huma.Register(s.huma, create, func(ctx context.Context, in *byIDWithSpec[model.ClusterLoginSpec]) (*answer[model.IssuedLogin], error) {
		login, err := createClusterLogin(ctx, s, in.ID, in.Body)
		return answered(ctx, s, login, err)
	})
	huma.Register(s.huma, remove, func(ctx context.Context, in *loginDelete) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, clusters.missing(in.ID))
		}
		noteOf(ctx).entry.Detail = "login " + model.Clip(in.Login)
		return answerTask(ctx, s)(s.ClusterLogins.DeleteLogin(ctx, in.ID, in.Login))
	})
}

func createClusterLogin(ctx context.Context, s *server, id string, spec model.ClusterLoginSpec) (none model.IssuedLogin, _ error) {
	if !validID(id) {
		return none, clusters.missing(id)
	}
	if err := admitBody(ctx, spec); err != nil {
		return none, err
	}
	login, task, err := s.ClusterLogins.CreateLogin(ctx, id, spec)
	if err != nil {
		return none, err
	}
	noteOf(ctx).entry.Detail = fmt.Sprintf("login %s as %s, with the user %s", login.Name, login.Role, login.User)
	auditTask(ctx, s, task)
	return *login, nil
}
