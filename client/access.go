package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// securityGroups changes the security groups of a noun's objects.
type securityGroups noun

// SetSecurityGroups replaces the security groups of an object.
func (g securityGroups) SetSecurityGroups(ctx context.Context, id string, groups []string) (*types.Task, error) {
	return g.c.create(ctx, at(g.path, id, "set_security_groups"), items(groups))
}

// quotas reads and changes the limits of a noun's objects.
type quotas noun

// Quota returns the limits and the usage of an object.
func (q quotas) Quota(ctx context.Context, id string) (*types.Quota, error) {
	return get[types.Quota](ctx, q.c, at(q.path, id, "quota"))
}

// SetQuota replaces all limits of an object.
func (q quotas) SetQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error) {
	return q.c.change(ctx, http.MethodPut, at(q.path, id, "quota"), limits)
}

// UpdateQuota changes the given limits of an object and keeps the others.
func (q quotas) UpdateQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error) {
	return q.c.update(ctx, at(q.path, id, "quota"), limits)
}

// ExcludeQuota removes the given limits from an object.
func (q quotas) ExcludeQuota(ctx context.Context, id string, limits map[string]types.QuotaStatus) (*types.Task, error) {
	return q.c.change(ctx, http.MethodDelete, at(q.path, id, "quota"), limits)
}

// roles reads and changes the role bindings of a noun's objects.
type roles noun

// RoleBindings lists the role bindings of an object.
func (r roles) RoleBindings(ctx context.Context, id string) ([]types.RoleBinding, error) {
	bindings, err := get[[]types.RoleBinding](ctx, r.c, at(r.path, id, "iam"))
	if err != nil {
		return nil, err
	}
	return *bindings, nil
}

// SetRoleBindings replaces all role bindings of an object.
func (r roles) SetRoleBindings(ctx context.Context, id string, bindings []types.RoleBinding) (*types.Task, error) {
	return r.c.create(ctx, at(r.path, id, "iam"), bindings)
}

// ChangeRoleBinding adds a role on an object or removes it.
func (r roles) ChangeRoleBinding(ctx context.Context, id string, d types.RoleBindingDelta) (*types.Task, error) {
	return r.c.update(ctx, at(r.path, id, "iam"), d)
}

// items wraps names the way Photon's API expects them.
func items(names []string) types.ResourceList[string] {
	return types.ResourceList[string]{Items: names}
}
