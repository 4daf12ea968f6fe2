package policy

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// The creator of a cluster owns it, but gets no role binding for that. A binding would outlast the
// role on the project, and Pleiad does not learn when a user leaves a group. So each decision checks
// again that the creator may still create clusters there.

// ownsAsMember reports whether the caller is one of the object's MemberOwners, and still belongs to its project.
func (o Object) ownsAsMember(c model.Caller) bool {
	named := func(principal string) bool { return principal == c.Subject || slices.Contains(c.Groups, principal) }
	contributes := func(s Scope) bool { return (s.Noun == "project" || s.Noun == "tenant") && s.heldBy(c)&writers != 0 }
	return slices.ContainsFunc(o.MemberOwners, named) && slices.ContainsFunc(o.Scopes, contributes)
}

// ClusterOwners returns the principals that own a cluster through its own bindings, or as its creator.
func ClusterOwners(cl *model.Cluster) (principals []string) {
	for _, b := range cl.RoleBindings {
		if slices.Contains(b.Roles, model.RoleOwner) && b.Principal != cl.Creator {
			principals = append(principals, b.Principal)
		}
	}
	if cl.Creator != "" {
		principals = append(principals, cl.Creator)
	}
	return principals
}

// memberGrants lists the MemberOwners for a review. innermost is the cluster's scope, or the first one of a disk.
func (o Object) memberGrants(innermost Scope) (grants []model.Grant) {
	noun, name := innermost.Noun, innermost.Name
	if o.Protected {
		noun, name = o.Noun, o.Name
	}
	for _, principal := range o.MemberOwners {
		grants = append(grants, model.Grant{RoleBinding: Bind(principal, model.RoleOwner), From: noun + "/" + name, Inherited: noun != o.Noun, WhileMember: true})
	}
	return grants
}
