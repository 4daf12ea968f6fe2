package tenancy

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// access points to the fields of an object that say who may use it, and names its owners.
type access struct {
	id, tenantID, projectID string
	bindings                *[]model.RoleBinding
	groups                  *[]model.SecurityGroup // tenants and projects only
	administrators          *[]string              // the deployment only
	creator                 *string                // clusters only
	formerOwners            *[]string              // disks only
}

// without removes a principal, and reports whether it was there. It replaces the lists
// instead of changing them.
func (a access) without(principal string) bool {
	bound := remove(a.bindings, func(b model.RoleBinding) bool { return b.Principal == principal })
	grouped := remove(a.groups, func(g model.SecurityGroup) bool { return g.Name == principal })
	named := func(name string) bool { return name == principal }
	created := a.creator != nil && named(*a.creator)
	if created {
		*a.creator = ""
	}
	return remove(a.administrators, named) || remove(a.formerOwners, named) || bound || grouped || created
}

// revokeCreator ends the ownership of a cluster's creator if a change of one role would remove it.
// The creator has no binding, so replacing all bindings does not.
func (a access) revokeCreator(operation string, change func([]model.RoleBinding) []model.RoleBinding) {
	if operation != model.OpModifyRoles || a.creator == nil || *a.creator == "" {
		return
	}
	after := change([]model.RoleBinding{policy.Bind(*a.creator, model.RoleOwner)})
	if len(after) == 0 {
		*a.creator = ""
	}
}

func remove[T any](list *[]T, match func(T) bool) bool {
	if list == nil || !slices.ContainsFunc(*list, match) {
		return false
	}
	*list = slices.DeleteFunc(slices.Clone(*list), match)
	return true
}

// scope is a noun whose objects have role bindings.
type scope struct {
	edit func(tx *store.Tx, id string, change func(access) error) error
	// naming returns the ids of the objects that name a principal.
	naming func(r store.Reader, principal string) ([]string, error)
}

func scopeOf[T any](c *store.Collection[T], missing model.Code, of func(*T) access) scope {
	return scope{
		edit: func(tx *store.Tx, id string, change func(access) error) error {
			v, err := store.Lookup(tx, c, id, missing)
			if err != nil {
				return err
			}
			if err := change(of(v)); err != nil {
				return err
			}

			return c.Put(tx, v)
		},
		naming: func(r store.Reader, principal string) (ids []string, err error) {
			all, _, err := c.List(r, store.Query{})
			for _, v := range all {
				if a := of(new(*v)); a.without(principal) {
					ids = append(ids, a.id)
				}
			}
			return ids, err
		},
	}
}

var scopes = map[string]scope{
	policy.System: scopeOf(store.Deployments, model.CodeDeploymentNotFound, func(d *model.Deployment) access {
		return access{id: d.ID, bindings: &d.RoleBindings, administrators: &d.Auth.SecurityGroups}
	}),
	"tenant": scopeOf(store.Tenants, model.CodeTenantNotFound, func(t *model.Tenant) access {
		return access{id: t.ID, tenantID: t.ID, bindings: &t.RoleBindings, groups: &t.SecurityGroups}
	}),
	"project": scopeOf(store.Projects, model.CodeProjectNotFound, func(p *model.Project) access {
		return access{id: p.ID, projectID: p.ID, bindings: &p.RoleBindings, groups: &p.SecurityGroups}
	}),
	"cluster": scopeOf(store.Clusters, model.CodeClusterNotFound, func(c *model.Cluster) access {
		return access{id: c.ID, projectID: c.ProjectID, bindings: &c.RoleBindings, creator: &c.Creator}
	}),
	"vm": scopeOf(store.VMs, model.CodeVMNotFound, func(v *model.VM) access {
		return access{id: v.ID, projectID: v.ProjectID, bindings: &v.RoleBindings}
	}),
	"persistent-disk": scopeOf(store.Disks, model.CodeDiskNotFound, func(d *model.Disk) access {
		return access{id: d.ID, projectID: d.ProjectID, formerOwners: &d.FormerOwners}
	}),
	"image": scopeOf(store.Images, model.CodeImageNotFound, func(i *model.Image) access {
		return access{id: i.ID, projectID: i.ProjectID, bindings: &i.RoleBindings}
	}),
}

// SetRoles changes the role bindings of the deployment, a tenant, project, cluster, VM or image.
func (s *Service) SetRoles(ctx context.Context, operation, noun, id string, change func([]model.RoleBinding) []model.RoleBinding) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: id, Kind: noun})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		err := scopes[noun].edit(tx, id, func(a access) error {
			*a.bindings = change(*a.bindings)
			a.revokeCreator(operation, change)
			if task.TenantID = a.tenantID; a.projectID != "" {
				if err := tasks.SetProject(tx, task, a.projectID); err != nil {
					return err
				}
			}
			return policy.ValidateBindings(noun, *a.bindings)
		})
		if err != nil {
			return err
		}

		return history.PutTask(tx, task)
	})
}

// RemovePrincipal removes a principal from all role bindings and security groups, and ends what it
// owns as a creator.
func (s *Service) RemovePrincipal(ctx context.Context, principal string) error {
	for _, scope := range scopes {
		ids, err := scope.naming(s.Store, principal)
		if err != nil {
			return err
		}
		for _, id := range ids {
			err := s.UpdateLedgers(ctx, func(tx *store.Tx) error {
				return scope.edit(tx, id, func(a access) error {
					a.without(principal)
					return nil
				})
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}
