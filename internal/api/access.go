package api

import (
	"context"
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Roles is the service that manages role bindings.
type Roles interface {
	// SetRoles replaces the role bindings of an object with the result of change.
	// noun is Photon's word for the type of the object.
	SetRoles(ctx context.Context, operation, noun, id string, change func([]model.RoleBinding) []model.RoleBinding) (*model.Task, error)
}

// quotaRoutes serve the quota of a noun as Photon 1.2 does. name is part of the
// operations' ids.
func quotaRoutes[T any](s *server, name string, n *noun[T], quota func(T) *model.Quota,
	set func(context.Context, string, string, func([]model.QuotaLineItem) []model.QuotaLineItem) (*model.Task, error)) {
	path := n.path + "/{id}/quota"
	huma.Register(s.huma, n.op("get"+name+"Quota", "GET "+path, "Show limits and usage by key"),
		func(ctx context.Context, in *byID) (*answer[model.Quota], error) {
			found, err := n.find(ctx, s.objects, in.ID)
			if q := quota(found); q != nil {
				return answered(ctx, s, *q, err)
			}
			return answered(ctx, s, *model.QuotaOf(nil, nil), err)
		})
	update := func(id, method, operation, summary string, merge func(before, given []model.QuotaLineItem) []model.QuotaLineItem) {
		change(s, n.op(id+name+"Quota", method+" "+path, summary), n,
			func(ctx context.Context, id string, given map[string]model.QuotaStatus) (*model.Task, error) {
				return set(ctx, operation, id, func(before []model.QuotaLineItem) []model.QuotaLineItem {
					return merge(before, model.LimitLines(given))
				})
			})
	}
	update("set", http.MethodPut, "SET_QUOTA", "Replace all limits", func(_, given []model.QuotaLineItem) []model.QuotaLineItem { return given })
	update("update", http.MethodPatch, "UPDATE_QUOTA", "Change some limits", func(before, given []model.QuotaLineItem) []model.QuotaLineItem {
		return append(withoutKeys(before, given), given...)
	})
	update("exclude", http.MethodDelete, "DELETE_QUOTA", "Remove limits", withoutKeys)
}

// withoutKeys returns the lines whose keys do not occur in others. A key that no line has exactly
// matches in any case.
func withoutKeys(lines, others []model.QuotaLineItem) []model.QuotaLineItem {
	rest := slices.Clone(lines)
	for _, o := range others {
		matches := func(l model.QuotaLineItem) bool { return l.Key == o.Key }
		if !slices.ContainsFunc(lines, matches) {
			matches = func(l model.QuotaLineItem) bool { return strings.EqualFold(l.Key, o.Key) }
		}
		rest = slices.DeleteFunc(rest, matches)
	}
	return rest
}

// roleRoutes serve the role bindings of a noun as Photon 1.2 does. name is part of the
// operations' ids.
func roleRoutes[T any](s *server, name string, n *noun[T], bindings func(T) []model.RoleBinding) {
	path := n.path + "/{id}/iam"
	huma.Register(s.huma, n.op("get"+name+"Iam", "GET "+path, "List role bindings"),
		func(ctx context.Context, in *byID) (*answer[[]model.RoleBinding], error) {
			found, err := n.find(ctx, s.objects, in.ID)
			list := bindings(found)
			orEmpty(&list)
			return answered(ctx, s, list, err)
		})
	change(s, n.op("set"+name+"Iam", "POST "+path, "Replace all role bindings"), n,
		func(ctx context.Context, id string, given []model.RoleBinding) (*model.Task, error) {
			return s.Roles.SetRoles(ctx, "SET_IAM_POLICY", n.kind, id, func([]model.RoleBinding) []model.RoleBinding { return given })
		})
	change(s, whilePaused(n.op("modify"+name+"Iam", "PATCH "+path, "Add or remove a role")), n,
		func(ctx context.Context, id string, d model.RoleBindingDelta) (*model.Task, error) {
			var warnings []model.Error
			if d.Action == "ADD" {
				var err error
				if warnings, err = reviewPrincipal(ctx, s, d); err != nil {
					return nil, err
				}
			}
			task, err := s.Roles.SetRoles(ctx, model.OpModifyRoles, n.kind, id, func(before []model.RoleBinding) []model.RoleBinding { return model.ChangeRoles(before, d) })
			if err == nil && len(warnings) > 0 && len(task.Steps) > 0 {
				task = new(*task) // the store may share the original
				task.Steps = slices.Clone(task.Steps)
				task.Steps[0].Warnings = warnings
			}
			return task, err
		})
}

// reviewPrincipal only warns of an unknown principal, because Photon's scripts grant roles before they create
// users and tokens. It refuses one if the request asks for that, or if it is a known one in another case.
func reviewPrincipal(ctx context.Context, s *server, d model.RoleBindingDelta) ([]model.Error, error) {
	err := verifyPrincipal(ctx, s, d.Principal)
	if err == nil || d.Verify || verifyPrincipal(ctx, s, strings.ToLower(d.Principal)) == nil {
		return nil, err
	}
	warning := *model.AsError(err)
	warning.Message = "the role has no effect yet: " + warning.Message
	return []model.Error{warning}, nil
}

// verifyPrincipal refuses a principal that nobody has. Its role would have no effect until
// someone else gets the name.
func verifyPrincipal(ctx context.Context, s *server, principal string) error {
	everything := Query{Limit: math.MaxInt32}
	issued, err := tokens.source(s.objects).List(ctx, everything)
	if err != nil || slices.ContainsFunc(issued, func(t *model.TokenRecord) bool { return t.Subject == principal && t.RevokedTime == 0 }) {
		return err // the subject of a token needs no user
	}
	var providers []string
	for _, p := range s.authInfo().Providers {
		providers = append(providers, p.Name)
	}
	if err := policy.ValidatePrincipal(principal, providers); err != nil || !policy.IsLocal(principal) {
		return err
	}
	local, err := users.source(s.objects).List(ctx, everything)
	if err != nil || slices.ContainsFunc(local, func(u *model.User) bool { return u.Name == principal }) {
		return err
	}
	action := "check the name, or ask an administrator to create the user first"
	if len(providers) > 0 {
		action += "; for a user of an identity provider, write " + policy.User(providers[0], principal)
	}
	return model.Errorf(model.CodeInvalidEntity, "there is no local user %q", principal).WithAction("%s", action)
}

// inheritGroups puts the groups of the deployment and of the parent before an object's
// own groups.
func inheritGroups(ctx context.Context, from objects, own *[]model.SecurityGroup, parents []model.SecurityGroup) error {
	d, err := theDeployment(ctx, from)
	if err != nil {
		return err
	}
	all := []model.SecurityGroup{}
	add := func(name string, inherited bool) {
		if !slices.ContainsFunc(all, func(g model.SecurityGroup) bool { return g.Name == name }) {
			all = append(all, model.SecurityGroup{Name: name, Inherited: inherited})
		}
	}
	if d != nil {
		for _, name := range d.Auth.SecurityGroups {
			add(name, true)
		}
	}
	for _, g := range parents {
		add(g.Name, true)
	}
	for _, g := range *own {
		add(g.Name, false)
	}
	*own = all
	return nil
}
