package policy

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// The tests of package api check the rules themselves, for every route and role.

func TestDeniedByDefault(t *testing.T) {
	ada := model.Caller{Subject: "ada", Groups: []string{Group("corp", "dev")}}
	for _, c := range []struct {
		name, noun, scope, principal string
		role                         model.Role
		want                         bool
	}{
		{"user", "vm", "tenant", "ada", model.RoleOwner, true},
		{"group", "vm", "tenant", `corp\dev`, model.RoleOwner, true},
		{"noun without rules", "widget", "tenant", "ada", model.RoleOwner, false},
		{"system role on a tenant", "vm", "tenant", "ada", model.RoleAdministrator, false},
		{"tenant role on the system", "vm", System, "ada", model.RoleOwner, false},
		{"namesake at a provider", "vm", "tenant", "corp:ada", model.RoleOwner, false},
		{"user named like the group", "vm", "tenant", "corp:dev", model.RoleOwner, false},
		{"group of another provider", "vm", "tenant", `other\dev`, model.RoleOwner, false},
	} {
		o := Object{Noun: c.noun, Scopes: []Scope{{Noun: c.scope, Bindings: []model.RoleBinding{Bind(c.principal, c.role)}}}}
		if got := Allows(ada, View, o); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

// No name that a provider reports yields the principal of someone else.
func FuzzPrincipals(f *testing.F) {
	f.Add("corp", "a:b", "corp:a", "b")
	f.Add("corp", `a\b`, "corp", "a:b")
	f.Add("serviceaccount", "a/b/c", "corp", "admin")
	f.Fuzz(func(t *testing.T, p, a, q, b string) {
		if ValidateName("name", p) != nil || ValidateName("name", q) != nil {
			return
		}
		same := User(p, a) == User(q, b) || Group(p, a) == Group(q, b)
		if same != (p == q && a == b) || User(p, a) == Group(q, b) || User(p, a) == ServiceAccount("a", "b", "c") || IsLocal(User(p, a)) || !IsLocal(p) {
			t.Errorf("%q of %q can be confused with %q of %q", a, p, b, q)
		}
	})
}
