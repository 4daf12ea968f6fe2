// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Role is what a user may do with an object, as in Photon 1.2.
type Role string

// Roles.
const (
	RoleOwner       Role = "owner"
	RoleContributor Role = "contributor"
	RoleViewer      Role = "viewer"

	// Roles on the system.
	RoleAdministrator Role = "administrator"
	RoleOperator      Role = "operator"
	RoleAuditor       Role = "auditor"
)

// RoleBinding gives a user or a group roles on an object.
type RoleBinding struct {
	// NAME of a local user, PROVIDER:USER, PROVIDER\GROUP, or the principal of a service account.
	Principal string `json:"principal"`
	// Values: owner, contributor, viewer, administrator, operator, auditor.
	Roles []Role `json:"roles"`
}

// RoleBindingDelta adds a role to a user or group, or removes it.
type RoleBindingDelta struct {
	Principal string `json:"principal"`
	// Values: ADD, REMOVE.
	Action string `json:"action"`
	// Values: owner, contributor, viewer, administrator, operator, auditor.
	Role Role `json:"role"`
	// Refuse to add a principal that is malformed, or whose provider or local user does not exist.
	Verify bool `json:"verify,omitempty"`
}

// Access says who has a role on an object.
type Access struct {
	Grants []Grant `json:"grants"`
	// Objects whose roles also apply, but which the caller may not view.
	Hidden []string `json:"hidden,omitempty"`
}

// Grant is a role binding, and where it comes from.
type Grant struct {
	RoleBinding
	// Object that has the binding: system, or NOUN/NAME.
	From string `json:"from"`
	// Whether the binding is on an object that contains this one.
	Inherited bool `json:"inherited,omitempty"`
	// Whether the principal has the role as a security group.
	SecurityGroup bool `json:"securityGroup,omitempty"`
	// Whether the role lasts only while the principal contributes to the project, as for the creator of a cluster.
	WhileMember bool `json:"whileMember,omitempty"`
}
