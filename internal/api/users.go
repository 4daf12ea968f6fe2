package api

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Accounts is the service that manages local users and service accounts.
type Accounts interface {
	CreateUser(ctx context.Context, spec model.UserCreateSpec) (*model.Task, error)
	UpdateUser(ctx context.Context, id string, spec model.UserUpdateSpec) (*model.Task, error)
	DeleteUser(ctx context.Context, id string) (*model.Task, error)
	// ChangePassword counts a wrong password against source, the network of the caller.
	ChangePassword(ctx context.Context, name, source string, spec model.PasswordChangeSpec) (*model.Task, error)
	CreateServiceAccount(ctx context.Context, projectID string, spec model.ServiceAccountCreateSpec) (*model.Task, error)
	DeleteServiceAccount(ctx context.Context, id string) (*model.Task, error)
	IssueServiceToken(ctx context.Context, caller model.Caller, id string, spec model.TokenSpec) (model.Token, error)
}

var users = &noun[model.User]{
	description: description{tag: accessTag, kind: "user", path: "/v1/users", notFound: model.CodeUserNotFound},
	source:      stored(store.Users),
	head:        func(v *model.User) head { return headOf(&v.Meta) },
	complete:    func(v *model.User) { v.Password = model.PasswordHash{} },
}

func userRoutes(s *server) {
	list(s, users.op("listUsers", "GET /v1/users", "List local users"), users)
	create(s, users.op("createUser", "POST /v1/users", "Create a local user"), s.Accounts.CreateUser)
	get(s, users.op("getUser", "GET /v1/users/{id}", "Show a local user"), users)
	change(s, whilePaused(users.op("updateUser", "PATCH /v1/users/{id}", "Disable or enable a user, or set their password")), users, s.Accounts.UpdateUser)
	act(s, users.op("deleteUser", "DELETE /v1/users/{id}", "Delete a user with their tokens and roles"), users, s.Accounts.DeleteUser)
	create(s, whilePaused(users.op("changePassword", "POST /v1/auth/password", "Change your own password, which ends all your sessions")),
		func(ctx context.Context, spec model.PasswordChangeSpec) (*model.Task, error) {
			return s.Accounts.ChangePassword(ctx, rightsOf(ctx).Subject, noteOf(ctx).network(), spec)
		})
}
