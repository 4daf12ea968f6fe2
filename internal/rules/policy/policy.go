// Package policy decides who may do what. A role binding gives a principal a role in a scope:
// the system, a tenant, a project or a single object. The role applies to everything inside
// the scope. Whatever no rule allows is denied.
package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Permission is something that a caller may do with an object.
type Permission string

// Permissions.
const (
	Find       Permission = "find"       // learn its name and id
	View       Permission = "view"       // read it
	Connect    Permission = "connect"    // get a credential for a cluster, with the rights of the caller's role
	Use        Permission = "use"        // reach and change the data in it
	Console    Permission = "console"    // open the console of a VM, or a root shell on a cluster's node
	Create     Permission = "create"     // create objects in it
	Change     Permission = "change"     // change it; for a tenant or project, its quota
	Delete     Permission = "delete"     // delete it
	Grant      Permission = "grant"      // decide who has roles on it
	Audit      Permission = "audit"      // read the audit log and the list of users
	Administer Permission = "administer" // manage tenants, users, keys and backups
)

// Permissions lists all permissions.
var Permissions = []Permission{Find, View, Connect, Use, Console, Create, Change, Delete, Grant, Audit, Administer}

// System is the noun of the outermost scope.
const System = "deployment"

// Scope is an object that has role bindings.
type Scope struct {
	Noun, Name string
	Bindings   []model.RoleBinding
	// Groups is how many of the bindings stand for security groups. These come last.
	Groups int
}

// Object is what a decision is about.
type Object struct {
	Noun, Name string
	// Scopes are the object itself and those that contain it, the innermost first.
	Scopes []Scope
	// Shared is set for objects that operators provide to all users, such as flavors.
	Shared bool
	// RoleInside is set if the caller has a role on something that the object contains.
	RoleInside bool
	// Node is set for the nodes of clusters.
	Node bool
	// MemberOwners own the object while they contribute to its project: the creator of a cluster,
	// or the owners of the cluster that left a disk behind.
	MemberOwners []string
	// Protected is set for disks that only owners may use, change and delete.
	Protected bool
}

// holders is a set of roles.
type holders uint

const (
	viewer holders = 1 << iota
	contributor
	owner
	tenantOwner
	auditor
	operator
	administrator
	everyone

	staff   = auditor | operator
	writers = contributor | owner
	readers = viewer | writers | staff
)

type rule map[Permission]holders

var (
	workload       = rule{View: readers, Connect: viewer | writers, Use: writers, Change: writers, Delete: writers, Grant: owner}
	cluster        = rule{View: readers, Connect: viewer | writers, Use: writers, Console: owner, Change: writers, Delete: writers, Grant: owner}
	machine        = rule{View: readers, Use: writers, Console: writers, Change: writers, Delete: writers, Grant: owner}
	infrastructure = rule{View: staff, Change: operator, Delete: operator}
	shared         = rule{View: everyone, Use: everyone, Change: operator, Delete: operator, Grant: owner}
)

// rules says for each noun which roles have a permission. Administrators have all of them.
var rules = map[string]rule{
	System:            {Find: everyone, View: staff, Create: operator, Change: operator, Audit: auditor},
	"tenant":          {View: readers, Create: owner, Grant: owner},
	"resource-ticket": {View: readers},
	"project":         {View: readers, Connect: viewer | writers, Create: writers, Change: tenantOwner, Delete: tenantOwner, Grant: owner},
	"cluster":         cluster,
	"vm":              machine,
	"persistent-disk": workload,
	"image":           workload,
	"host":            infrastructure,
	"datastore":       infrastructure,
	"portgroup":       infrastructure,
	"warm-pool":       infrastructure,
	"machine":         infrastructure,
	"orphan":          infrastructure,
	"subnet":          {View: readers, Change: operator, Delete: operator},
	"backup":          {View: readers, Use: owner, Delete: owner}, // it has all secrets of its cluster
	"data-backup":     {View: readers, Use: owner, Delete: owner},
	"deleted":         {View: readers, Change: writers, Use: owner, Delete: owner},
	"webhook":         {View: owner | staff, Change: owner | operator, Delete: owner | operator},
	"task":            {View: readers},
	"service-account": {View: readers, Use: owner, Delete: owner},
	"token":           {View: owner | auditor, Delete: owner},
	"user":            {View: auditor},
	"audit-entry":     {View: auditor},
}

// holdersOf returns the roles that have a permission on the object.
func (o Object) holdersOf(p Permission) holders {
	r := rules[o.Noun]
	if o.Shared {
		r = shared
	}
	if p == Console && o.Node { // root on a node can take over its cluster
		return administrator | owner
	}
	if o.Protected && r[p] == writers {
		return administrator | owner
	}
	if p == Find {
		return administrator | r[Find] | r[View]
	}
	return administrator | r[p]
}

// Roles returns the roles that can be granted on objects of a noun, the weakest first.
func Roles(noun string) []model.Role {
	if noun == System {
		return []model.Role{model.RoleAuditor, model.RoleOperator, model.RoleAdministrator}
	}
	return []model.Role{model.RoleViewer, model.RoleContributor, model.RoleOwner}
}

var roleSets = map[model.Role]holders{
	model.RoleViewer: viewer, model.RoleContributor: contributor, model.RoleOwner: owner,
	model.RoleAuditor: auditor, model.RoleOperator: operator, model.RoleAdministrator: administrator,
}

// gives returns what roles amount to in the scope. A role of another scope gives nothing.
func (s Scope) gives(roles ...model.Role) (set holders) {
	for _, r := range roles {
		if slices.Contains(Roles(s.Noun), r) {
			set |= roleSets[r]
		}
	}
	if s.Noun == "tenant" && set&owner != 0 {
		set |= tenantOwner
	}
	return set
}

func (s Scope) heldBy(c model.Caller) (set holders) {
	for _, b := range s.Bindings {
		if b.Principal == c.Subject || slices.Contains(c.Groups, b.Principal) {
			set |= s.gives(b.Roles...)
		}
	}
	return set
}

// Includes reports whether the caller has any role in the scope.
func (s Scope) Includes(c model.Caller) bool { return s.heldBy(c) != 0 }

// Allows reports whether the caller has a permission on an object.
func Allows(c model.Caller, p Permission, o Object) bool {
	held := everyone
	for _, s := range o.Scopes {
		held |= s.heldBy(c)
	}
	if o.ownsAsMember(c) {
		held |= owner
	}
	return c.Admin || held&o.holdersOf(p) != 0 || p == Find && o.RoleInside
}

// Refusal returns the error for a caller who may find an object but does not have a
// permission on it. It names the narrowest role that has the permission, and who can grant it.
func Refusal(c model.Caller, p Permission, o Object) *model.Error {
	e := model.Errorf(model.CodeAccessForbidden, "%s does not have the permission %q on %s", c.Subject, p, title(o.Noun, o.Name)).
		With("permission", string(p))
	if o.Protected {
		e.Message += ", which only owners may use because it has the data of a former cluster"
	}
	for i, s := range o.Scopes {
		for _, role := range Roles(s.Noun) {
			if s.gives(role)&o.holdersOf(p) != 0 {
				return e.With("role", string(role)).
					WithAction("ask %s for the role %s on %s", grantors(o.Scopes[i:]), role, title(s.Noun, s.Name))
			}
		}
	}
	return e
}

// grantors names a few owners of the innermost scope that has any.
func grantors(scopes []Scope) string {
	for _, s := range scopes {
		var names []string
		for _, b := range s.Bindings {
			if s.gives(b.Roles...)&owner != 0 && len(names) < 3 {
				names = append(names, b.Principal)
			}
		}
		if len(names) > 0 {
			return fmt.Sprintf("an owner of %s (%s)", title(s.Noun, s.Name), strings.Join(names, ", "))
		}
	}
	return "a system administrator"
}

func title(noun, name string) string {
	if noun == System {
		return "the system"
	}
	return noun + " " + name
}
