package api

import (
	"context"
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Protection is the service that turns deletion protection on and off.
type Protection interface {
	CheckEnforced(ctx context.Context) error
	ForNew(ctx context.Context, projectID string, requested bool) (bool, error)
	SetProjectDefault(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error)
	ProtectVM(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error)
	ProtectDisk(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error)
	ProtectBackup(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error)
}

// protectionRoute serves the PATCH of a noun whose protection only those with a further permission may turn off.
func protectionRoute[T any](
	s *server, n *noun[T], name string, toClear policy.Permission,
	set func(context.Context, string, model.ProtectionSpec) (*model.Task, error),
) {
	o := n.op("update"+name, "PATCH "+n.path+"/{id}", "Turn deletion protection on or off")
	o.Description += fmt.Sprintf(" Turning it off needs %q.", toClear)

	change(s, o, n, func(ctx context.Context, id string, spec model.ProtectionSpec) (*model.Task, error) {
		if !spec.DeletionProtection {
			if err := rightsOf(ctx).require(ctx, need(toClear, n), id); err != nil {
				return nil, err
			}
		}
		return set(ctx, id, spec)
	})
}

// protectingNew applies the project's default to the request for a new object. field returns the request's own switch.
func protectingNew[S any](
	s *server, field func(*S) *bool, do func(context.Context, string, S) (*model.Task, error),
) func(context.Context, string, S) (*model.Task, error) {
	return func(ctx context.Context, projectID string, spec S) (_ *model.Task, err error) {
		if *field(&spec), err = s.Protection.ForNew(ctx, projectID, *field(&spec)); err != nil {
			return nil, err
		}
		return do(ctx, projectID, spec)
	}
}

// ifEnforced refuses a request that asks for protection while not all servers would enforce it.
func ifEnforced[S any](
	s *server, protects func(S) bool, do func(context.Context, string, S) (*model.Task, error),
) func(context.Context, string, S) (*model.Task, error) {
	return func(ctx context.Context, id string, spec S) (*model.Task, error) {
		if protects(spec) {
			if err := s.Protection.CheckEnforced(ctx); err != nil {
				return nil, err
			}
		}
		return do(ctx, id, spec)
	}
}
