package api

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// place says whose an object is. The zero value means that it belongs to the system.
type place struct {
	noun, id, name string // set by noun.placeOf
	// The objects that it is, or is inside of.
	tenantID, projectID, clusterID, vmID string
	// bindings apply in addition to those of these objects.
	bindings []model.RoleBinding
	shared   bool
	// personal objects are not even visible to the system's operators and auditors.
	personal bool
	// disk is set for persistent disks.
	disk *model.Disk
	// owners own the object while they contribute to its project.
	owners []string
}

func sharedPlace[T any](*T) place { return place{shared: true} }

// locator is a noun without its type.
type locator interface {
	describe() description
	locate(ctx context.Context, from objects, id string) (place, error)
}

// rights decides what a user may do during one request. It is not safe for concurrent use.
type rights struct {
	model.Caller
	from   objects
	system policy.Scope
	// all is set for administrators.
	all bool
	// around has the ids of the tenants and projects that contain an object on which the
	// caller has a role. It is nil until it is needed.
	around map[string]bool
}

type rightsKey struct{}

// rightsOf returns the rights of the user who sent a request.
func rightsOf(ctx context.Context) *rights { return ctx.Value(rightsKey{}).(*rights) }

// The sources of the nouns that contain others.
var (
	deploymentSource = stored(store.Deployments)
	tenantSource     = stored(store.Tenants)
	projectSource    = stored(store.Projects, "tenantId")
	clusterSource    = stored(store.Clusters, "projectId", "bound")
	vmSource         = stored(store.VMs, "projectId", "clusterId", "hostId", "bound")
)

func newRights(ctx context.Context, from objects, c model.Caller) (*rights, error) {
	d, err := theDeployment(ctx, from)
	r := &rights{Caller: c, from: from, system: policy.SystemScope(cmp.Or(d, &model.Deployment{}))}
	r.all = r.onSystem(policy.Administer)
	return r, err
}

func (r *rights) systemObject() policy.Object {
	return policy.Object{Noun: policy.System, Scopes: []policy.Scope{r.system}}
}

func (r *rights) onSystem(p policy.Permission) bool {
	return policy.Allows(r.Caller, p, r.systemObject())
}

// require returns an error unless the caller satisfies a rule. An object that the caller may
// not find gets the same error as one that does not exist.
func (r *rights) require(ctx context.Context, needed rule, id string) error {
	if r.all {
		return nil
	}
	o := r.systemObject()
	if needed.on != nil {
		at, err := needed.on.locate(ctx, r.from, id)
		if err != nil {
			return err
		}
		if o = r.object(ctx, at); !policy.Allows(r.Caller, policy.Find, o) {
			return needed.on.describe().missing(id)
		}
	}
	if !policy.Allows(r.Caller, needed.permission, o) {
		return policy.Refusal(r.Caller, needed.permission, o)
	}
	return nil
}

// requireReferences checks the objects that the body of a request names.
func (r *rights) requireReferences(ctx context.Context, body any) error {
	for _, ref := range referencesOf(body) {
		if err := r.require(ctx, ref.rule, ref.id); err != nil {
			return err
		}
	}
	return nil
}

func (r *rights) allows(ctx context.Context, p policy.Permission, at place) bool {
	return r.all || policy.Allows(r.Caller, p, r.object(ctx, at))
}

func (r *rights) has(p policy.Permission, o policy.Object) bool {
	return r.all || policy.Allows(r.Caller, p, o)
}

// permissions lists what the caller may do with an object that they may find.
func (r *rights) permissions(o policy.Object) []policy.Permission {
	return slices.DeleteFunc(slices.Clone(policy.Permissions), func(p policy.Permission) bool { return p == policy.Find || !r.has(p, o) })
}

// object collects the scopes around a place. One that cannot be read grants nothing.
func (r *rights) object(ctx context.Context, at place) policy.Object {
	o := policy.Object{Noun: at.noun, Name: cmp.Or(at.name, at.id), Shared: at.shared, MemberOwners: at.owners}
	add := func(noun, name string, bindings []model.RoleBinding) {
		o.Scopes = append(o.Scopes, policy.Scope{Noun: noun, Name: name, Bindings: bindings})
	}
	if len(at.bindings) > 0 {
		add(o.Noun, o.Name, at.bindings)
	}
	if at.personal {
		return o
	}
	if v := optional(ctx, vmSource(r.from), at.vmID); v != nil {
		add("vm", v.Name, v.RoleBindings)
		o.Node = v.IsNode()
		at.clusterID, at.projectID = v.ClusterID, v.ProjectID
	}
	if c := optional(ctx, clusterSource(r.from), at.clusterID); c != nil {
		add("cluster", c.Name, c.RoleBindings)
		at.projectID = c.ProjectID
		if c.Creator != "" {
			o.MemberOwners = []string{c.Creator}
		}
	}
	if at.disk != nil {
		o.Protected, o.MemberOwners = protectionOf(ctx, r.from, at.disk)
	}
	if p := optional(ctx, projectSource(r.from), at.projectID); p != nil {
		o.Scopes, at.tenantID = append(o.Scopes, policy.ProjectScope(p)), p.TenantID
	}
	if t := optional(ctx, tenantSource(r.from), at.tenantID); t != nil {
		o.Scopes = append(o.Scopes, policy.TenantScope(t))
	}
	o.Scopes = append(o.Scopes, r.system)
	if (at.noun == "tenant" || at.noun == "project") && !policy.Allows(r.Caller, policy.Find, o) {
		o.RoleInside = r.hasRoleInside(ctx, at.id)
	}
	if at.noun == "subnet" && !policy.Allows(r.Caller, policy.Find, o) { // everything inside its owner shares it
		o.Shared = r.hasRoleInside(ctx, cmp.Or(at.projectID, at.tenantID))
	}
	return o
}

// hasRoleInside reports whether the caller has a role on something in a tenant or project.
func (r *rights) hasRoleInside(ctx context.Context, id string) bool {
	if r.around != nil {
		return r.around[id]
	}
	r.around = map[string]bool{}
	mark := func(container string, s policy.Scope) {
		r.around[container] = r.around[container] || s.Includes(r.Caller)
	}
	for _, v := range withBindings(ctx, vmSource(r.from)) {
		mark(v.ProjectID, policy.Scope{Bindings: v.RoleBindings})
	}
	for _, c := range withBindings(ctx, clusterSource(r.from)) {
		mark(c.ProjectID, policy.Scope{Bindings: c.RoleBindings})
	}
	for _, p := range withBindings(ctx, projectSource(r.from)) {
		if mark(p.TenantID, policy.ProjectScope(p)); r.around[p.ID] {
			r.around[p.TenantID] = true
		}
	}
	return r.around[id]
}

// optional returns the object with an id, or nil.
func optional[T any](ctx context.Context, s Source[T], id string) *T {
	if id == "" {
		return nil
	}
	v, _ := s.Get(ctx, id)
	return v
}

// withBindings returns the objects that have role bindings, or all if the source has no such index.
func withBindings[T any](ctx context.Context, s Source[T]) []*T {
	q := Query{Limit: math.MaxInt32}
	if s.Indexed("bound") {
		q.Index, q.Value = "bound", "true"
	}
	all, _ := s.List(ctx, q)
	return all
}
