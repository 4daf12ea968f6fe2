package accounts

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Service manages local users and service accounts.
type Service struct {
	tasks.Base
	tasks.Writer
	Tenancy *tenancy.Service
	Auth    *Authenticator
	Audit   *audit.Recorder
}

// CreateUser creates a local user, and revokes the tokens that were issued for the name before.
func (s *Service) CreateUser(ctx context.Context, spec model.UserCreateSpec) (*model.Task, error) {
	if err := policy.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	hash, err := s.Auth.hasher.hash(ctx, spec.Password)
	if err != nil {
		return nil, err
	}
	u := &model.User{Meta: s.NewMeta("user", spec.Name), Password: hash}
	task := s.CompletedTask("CREATE_USER", model.Entity{ID: u.ID, Kind: u.Kind})
	err = s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(store.Users.Put(tx, u), store.Tasks.Put(tx, task))
	})
	if err != nil {
		return nil, err
	}
	return task, s.Auth.revokeAll(context.WithoutCancel(ctx), u.Name)
}

// UpdateUser changes a user. A new password and disabling both revoke all the user's tokens.
func (s *Service) UpdateUser(ctx context.Context, id string, spec model.UserUpdateSpec) (_ *model.Task, err error) {
	var hash model.PasswordHash
	if spec.Password != "" {
		if hash, err = s.Auth.hasher.hash(ctx, spec.Password); err != nil {
			return nil, err
		}
	}
	u, err := store.Lookup(s.Store, store.Users, id, model.CodeUserNotFound)
	if err != nil {
		return nil, err
	}
	task := s.CompletedTask("UPDATE_USER", model.Entity{ID: id, Kind: "user"})
	err = s.Update(ctx, func(tx *store.Tx) error {
		tx.Frees()
		u, err := store.Lookup(tx, store.Users, id, model.CodeUserNotFound)
		if err != nil {
			return err
		}
		if spec.Password != "" {
			u.Password = hash
		}
		if spec.Disabled != nil {
			u.Disabled = *spec.Disabled
		}
		return errors.Join(store.Users.Put(tx, u), store.Tasks.Put(tx, task))
	})
	if err == nil && (spec.Password != "" || spec.Disabled != nil && *spec.Disabled) {
		err = s.Auth.revokeAll(context.WithoutCancel(ctx), u.Name)
	}
	return task, err
}

// ChangePassword changes the password of a local user who knows the current one.
func (s *Service) ChangePassword(ctx context.Context, name, source string, spec model.PasswordChangeSpec) (*model.Task, error) {
	if !policy.IsLocal(name) {
		return nil, model.Errorf(model.CodeInvalidOperation, "%s is not a local user", name).WithAction("change the password at your identity provider")
	}
	if err := validatePassword(spec.NewPassword); err != nil {
		return nil, err
	}
	u, err := s.Auth.checkPassword(ctx, name, spec.Password, source)
	if err != nil {
		return nil, err
	}
	return s.UpdateUser(ctx, u.ID, model.UserUpdateSpec{Password: spec.NewPassword})
}

// DeleteUser deletes a user. The record goes last, so that the name cannot be reused while
// it still has tokens or roles.
func (s *Service) DeleteUser(ctx context.Context, id string) (*model.Task, error) {
	u, err := store.Lookup(s.Store, store.Users, id, model.CodeUserNotFound)
	if err != nil {
		return nil, err
	}
	if _, err := s.UpdateUser(tasks.Preparation(ctx), id, model.UserUpdateSpec{Disabled: new(true)}); err != nil {
		return nil, err
	}
	if err := s.Tenancy.RemovePrincipal(ctx, u.Name); err != nil {
		return nil, err
	}
	task := s.CompletedTask("DELETE_USER", model.Entity{ID: id, Kind: "user"})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(store.IgnoreNotFound(store.Users.Delete(tx, id)), store.Tasks.Put(tx, task))
	})
}

// maxServiceAccounts is the limit for one project.
const maxServiceAccounts = 100

// CreateServiceAccount creates a service account, and grants it a role on its project.
func (s *Service) CreateServiceAccount(ctx context.Context, projectID string, spec model.ServiceAccountCreateSpec) (*model.Task, error) {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return nil, err
	}
	a := &model.ServiceAccount{Meta: s.NewMeta("service-account", spec.Name), ProjectID: projectID}
	task := s.CompletedTask("CREATE_SERVICE_ACCOUNT", model.Entity{ID: a.ID, Kind: a.Kind})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		p, err := store.Lookup(tx, store.Projects, projectID, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		t, err := store.Tenants.Get(tx, p.TenantID)
		if err != nil {
			return err
		}
		if n, err := store.ServiceAccounts.Count(tx, store.Query{Index: "projectId", Value: projectID}); err != nil {
			return err
		} else if n >= maxServiceAccounts {
			return model.Errorf(model.CodeQuotaError, "project %s already has the maximum of %d service accounts", p.Name, n).WithAction("delete one first")
		}
		a.Principal = policy.ServiceAccount(t.Name, p.Name, a.Name)
		if spec.Role != "" {
			p.RoleBindings = model.ChangeRoles(p.RoleBindings, model.RoleBindingDelta{Principal: a.Principal, Action: "ADD", Role: spec.Role})
		}
		task.TenantID, task.ProjectID = t.ID, p.ID
		if err := policy.ValidateBindings("project", p.RoleBindings); err != nil {
			return err
		}

		return errors.Join(store.ServiceAccounts.Put(tx, a), store.Projects.Put(tx, p), store.Tasks.Put(tx, task))
	})
}

// DeleteServiceAccount deletes a service account with its tokens and roles.
func (s *Service) DeleteServiceAccount(ctx context.Context, id string) (*model.Task, error) {
	a, err := store.Lookup(s.Store, store.ServiceAccounts, id, model.CodeServiceAccountNotFound)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.Auth.revokeAll(ctx, a.Principal), s.Tenancy.RemovePrincipal(ctx, a.Principal)); err != nil {
		return nil, err
	}
	task := s.CompletedTask("DELETE_SERVICE_ACCOUNT", model.Entity{ID: id, Kind: a.Kind})
	return task, s.Update(ctx, func(tx *store.Tx) error {
		return errors.Join(tasks.SetProject(tx, task, a.ProjectID), store.IgnoreNotFound(store.ServiceAccounts.Delete(tx, id)), store.Tasks.Put(tx, task))
	})
}

// IssueServiceToken issues a token for a service account.
func (s *Service) IssueServiceToken(ctx context.Context, caller model.Caller, id string, spec model.TokenSpec) (model.Token, error) {
	a, err := store.Lookup(s.Store, store.ServiceAccounts, id, model.CodeServiceAccountNotFound)
	if err != nil {
		return model.Token{}, err
	}
	return s.Auth.issue(ctx, caller, spec, &model.TokenRecord{Subject: a.Principal, ServiceAccountID: id, ProjectID: a.ProjectID}, unscoped)
}
