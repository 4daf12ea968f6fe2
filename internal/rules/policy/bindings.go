package policy

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pleiad/pleiad/internal/model"
)

// A principal is one of:
//
//	ada                          a local user
//	corp:ada                     a user of the identity provider corp
//	corp\developers              a group of that provider, spelled as in Photon
//	serviceaccount:acme/web/ci   a service account
//
// The names of local users and of providers contain neither separator. The first separator
// therefore decides what a principal is, whatever names a provider reports.

const serviceAccounts = "serviceaccount"

// User returns the principal of a provider's user.
func User(provider, name string) string { return provider + ":" + name }

// Group returns the principal of a provider's group.
func Group(provider, name string) string { return provider + `\` + name }

// ServiceAccount returns the principal of a service account.
func ServiceAccount(tenant, project, name string) string {
	return User(serviceAccounts, tenant+"/"+project+"/"+name)
}

// Party returns whom a principal's use of shared resources counts against. All service accounts
// of a tenant are one party, because its owners can create any number of them.
func Party(principal string) string {
	if strings.HasPrefix(principal, User(serviceAccounts, "")) {
		principal, _, _ = strings.Cut(principal, "/")
	}
	return principal
}

// IsLocal reports whether a principal is a local user.
func IsLocal(principal string) bool { return !strings.ContainsAny(principal, `:\`) }

var namePattern = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,62}$`)

// ValidateName checks the name of a new local user or of an identity provider.
func ValidateName(field, name string) error {
	if !namePattern.MatchString(name) {
		return model.Errorf(model.CodeInvalidEntity, "%s must be 1 to 63 characters, start with a letter and contain only "+
			"lower-case letters, digits, dots, underscores and hyphens (was %q)", field, model.Clip(name))
	}
	if name == model.FirstAdministrator || name == serviceAccounts {
		return model.Errorf(model.CodeInvalidEntity, "%s %q is reserved", field, name).WithAction("choose another name")
	}
	return nil
}

// maxSubject is the greatest length of a token's subject in bytes.
const maxSubject = 255

// ValidateSubject checks the subject of a token that an administrator creates for someone else.
// It needs no user record, so nearly any text will do. It must not look like a provider's user or
// a service account, even of a provider that is added later: audit logs would name the wrong one.
func ValidateSubject(subject string) error {
	separator := strings.IndexAny(subject, `:\`)
	switch {
	case subject == "" || len(subject) > maxSubject || !printable(subject):
		return model.Errorf(model.CodeInvalidEntity, "subject must be 1 to %d bytes of printable text, without spaces around it (was %q)",
			maxSubject, model.Clip(subject))
	case subject == model.FirstAdministrator:
		return model.Errorf(model.CodeInvalidEntity, "subject %q is reserved", subject).WithAction("choose another name")
	case separator >= 0 && subject[separator] == ':':
		return model.Errorf(model.CodeInvalidEntity, "subject %q has the form of a provider's user or a service account", model.Clip(subject)).
			WithAction("choose a name without a colon, or run 'pleiad service-account create-token NAME'")
	}
	return nil
}

func printable(s string) bool {
	return utf8.ValidString(s) && s == strings.TrimSpace(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// ValidatePrincipal checks that a user, a group or a service account can have this principal.
func ValidatePrincipal(principal string, providers []string) error {
	refuse := func(why, action string, args ...any) error {
		return model.Errorf(model.CodeInvalidEntity, "principal '%s' %s", model.Clip(principal), why).WithAction(action, args...)
	}
	const forms = `write NAME for a local user, PROVIDER:USER or PROVIDER\GROUP`
	if IsLocal(principal) {
		lower := strings.ToLower(principal)
		switch at := strings.LastIndexByte(lower, '@'); {
		case namePattern.MatchString(principal):
			return nil
		case namePattern.MatchString(lower):
			return refuse("is not in lower case", "did you mean %s?", lower)
		case at > 0 && slices.Contains(providers, lower[at+1:]):
			return refuse("is a login name", "did you mean %s?", User(lower[at+1:], lower[:at]))
		}
		return refuse("is not a valid name", forms)
	}
	i := strings.IndexAny(principal, `:\`)
	switch provider, name := principal[:i], principal[i+1:]; {
	case name == "" || name != strings.TrimSpace(name):
		return refuse("is not a valid name", forms)
	case provider == serviceAccounts && (principal[i] != ':' || strings.Count(name, "/") != 2):
		return refuse("is not a valid service account", "write %s", ServiceAccount("TENANT", "PROJECT", "NAME"))
	case provider == serviceAccounts || slices.Contains(providers, provider):
		return nil
	case len(providers) == 0:
		return refuse("names an identity provider, but the server has none", "ask an operator to set --identity-providers")
	}
	return refuse("names an unknown identity provider", "use one of: %s", strings.Join(providers, ", "))
}

// MaxBindings is the largest number of role bindings, and of security groups, on one object.
const MaxBindings = 200

// ValidateBindings checks the role bindings of an object.
func ValidateBindings(noun string, bindings []model.RoleBinding) error {
	if len(bindings) > MaxBindings {
		return model.Errorf(model.CodeInvalidEntity, "an object can have at most %d role bindings", MaxBindings).
			WithAction("grant roles to groups instead of users")
	}
	valid := Roles(noun)
	for _, b := range bindings {
		for _, r := range b.Roles {
			if !slices.Contains(valid, r) {
				return model.Errorf(model.CodeInvalidEntity, "the role on this %s must be %s, %s or %s (was %q)", noun, valid[0], valid[1], valid[2], r)
			}
		}
	}
	return nil
}

// SystemScope returns the scope of the system. As in Photon, its security groups are administrators.
func SystemScope(d *model.Deployment) Scope {
	s := Scope{Noun: System, Bindings: slices.Clip(d.RoleBindings), Groups: len(d.Auth.SecurityGroups)}
	for _, name := range d.Auth.SecurityGroups {
		s.Bindings = append(s.Bindings, Bind(name, model.RoleAdministrator))
	}
	return s
}

// TenantScope returns the scope of a tenant. Its security groups are owners.
func TenantScope(t *model.Tenant) Scope {
	return Scope{"tenant", t.Name, withGroups(t.RoleBindings, t.SecurityGroups, model.RoleOwner), len(t.SecurityGroups)}
}

// ProjectScope returns the scope of a project. Its security groups are contributors.
func ProjectScope(p *model.Project) Scope {
	return Scope{"project", p.Name, withGroups(p.RoleBindings, p.SecurityGroups, model.RoleContributor), len(p.SecurityGroups)}
}

func withGroups(bindings []model.RoleBinding, groups []model.SecurityGroup, role model.Role) []model.RoleBinding {
	bindings = slices.Clip(bindings)
	for _, g := range groups {
		bindings = append(bindings, Bind(g.Name, role))
	}
	return bindings
}

// Bind returns a binding with one role.
func Bind(principal string, role model.Role) model.RoleBinding {
	return model.RoleBinding{Principal: principal, Roles: []model.Role{role}}
}

// Review lists the roles that apply to an object, as far as the caller may view their scopes.
func Review(c model.Caller, o Object) model.Access {
	access := model.Access{Grants: []model.Grant{}}
	for i, s := range o.Scopes {
		from, scope := s.Noun+"/"+s.Name, Object{Noun: s.Noun, Scopes: o.Scopes[i:]}
		if s.Noun == System {
			from = "system"
		}
		visible := Allows(c, View, scope)
		if o.Shared && s.Noun == o.Noun { // its bindings may name users of other tenants
			visible = Allows(c, Grant, o) || Allows(c, View, Object{Noun: System, Scopes: o.Scopes[i+1:]})
		}
		if !visible {
			access.Hidden = append(access.Hidden, from)
			continue
		}
		if s.Noun == "cluster" || i == 0 && o.Protected {
			access.Grants = append(access.Grants, o.memberGrants(s)...)
		}
		for j, b := range s.Bindings {
			access.Grants = append(access.Grants,
				model.Grant{RoleBinding: b, From: from, Inherited: s.Noun != o.Noun, SecurityGroup: j >= len(s.Bindings)-s.Groups})
		}
	}
	return access
}
