package idp

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
)

// The tests of packages control and server log in at real providers.

const (
	someOIDC = "oidc: {corp: {issuer: 'https://id.example', clientId: a}}\n"
	someLDAP = "ldap: {corp: {url: 'ldaps://id.example', bindDn: a, bindPassword: b, userBase: c, groupBase: d}}\n"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		someOIDC:            "<nil>",
		someLDAP:            "<nil>",
		someOIDC + someLDAP: "two providers",
		"oidc: {corp: }":    "missing",
		strings.Replace(someOIDC, "https", "http", 1):          "https URL",
		strings.Replace(someOIDC, "corp", "serviceaccount", 1): "reserved",
		strings.Replace(someOIDC, "corp", "'a:b'", 1):          "lower-case",
		strings.Replace(someLDAP, "bindDn", "bind", 1):         "unknown key",
		strings.Replace(someLDAP, "url", "ca: x, url", 1):      "no PEM",
	} {
		if _, err := Parse([]byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func FuzzClaims(f *testing.F) {
	f.Add(`{"email":"a@b","email_verified":true,"groups":["x",1]}`, `{}`)
	f.Add(`{"email":"a@b","email_verified":"false","groups":"x"}`, `{"email":"a@b","email_verified":true}`)
	f.Add(`{"email":"a@b"}`, `{"email":"c@d","email_verified":true}`)
	f.Add(`{"email_verified":true}`, `{"email":"a@b"}`)
	f.Fuzz(func(t *testing.T, text, other string) {
		var token, info claims
		_ = json.Unmarshal([]byte(text), &token)
		_ = json.Unmarshal([]byte(other), &info)
		merged, o := claims{}, &OIDC{UsernameClaim: "email", GroupsClaim: "groups"}
		maps.Copy(merged, token)
		merged.merge(info)
		o.addGroups(merged, new(Identity))
		name, err := o.nameIn(merged)
		vouches := func(c claims) bool { return c["email"] == name && isTrue(c["email_verified"]) }
		if err == nil && (name == "" || !vouches(token) && !vouches(info)) {
			t.Errorf("got %q, want a refusal without a verified address", name)
		}
	})
}
