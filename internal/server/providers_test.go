package server

import (
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

// logsInAt makes a person follow the instructions of a login. The browser stays open until the test ends.
func (p *person) logsInAt(sso *idptest.OIDC) {
	var browser sync.WaitGroup
	p.t.Cleanup(browser.Wait)
	p.env["BROWSER"] = "true"
	p.reads = func(text string) {
		if _, code, ok := strings.Cut(text, "enter the code "); ok {
			sso.EnterCode(p.t, strings.TrimSpace(code))
		} else if _, page, ok := strings.Cut(text, "browser at "); ok {
			browser.Go(func() {
				//nolint:noctx // the command may end the test before the answer is complete
				if r, err := sso.Browser.Get(strings.TrimSpace(page)); err != nil || r.Body.Close() != nil {
					p.t.Errorf("the browser got %v", err)
				}
			})
		}
	}
}

func TestCheckProvider(t *testing.T) {
	t.Parallel()
	sso, directory, dir := idptest.StartOIDC(t, "s3cret"), idptest.StartLDAP(t), t.TempDir()
	sso.SetGroups("dev")
	directory.AddUser("bob")
	directory.AddGroup("Staff", "bob")
	_, port, err := net.SplitHostPort(porttest.Loopback(t))
	check(t, err)
	redirect := "http://localhost:" + port + "/callback"
	settings := strings.Replace(sso.Config, "issuer", "commandLine: {clientId: pleiad-cli}, redirectUri: '"+redirect+"', issuer", 1) +
		strings.ReplaceAll(directory.Config, "bindPassword: root", "bindPasswordFile: password")
	o := Options{IdentityProviders: filepath.Join(dir, "providers.yaml")}
	check(t, os.WriteFile(o.IdentityProviders, []byte(settings), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "password"), []byte("\ufeffroot\r\n"), 0o600))
	r := start(t, o)
	admin, ada := r.person(t), r.person(t)
	admin.logsInAt(sso)
	ada.logsInAt(sso)
	admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	admin.does(`access grant sso\dev operator system`, "")
	admin.does(`access grant corp:bob auditor system`, "")
	admin.does(`access grant corp\staff operator system`, "")

	admin.does("auth check-provider corp", "OK +connection +ldaps://")
	admin.does(`auth check-provider corp CORP\Bob`, `(?s)grant the role to corp\\Staff.*cn=bob,o=corp.*Roles: +auditor on system, as corp:bob\n$`)
	admin.cannot("auth check-provider corp eve", "no single entry below o=corp")
	admin.cannot("auth check-provider other", "no identity provider")
	admin.cannot("auth check-provider sso ada@example.com", "has no session")
	const isOperator = `ID token +email +ada@example.com\n.*Roles: +operator on system, as sso\\dev`

	ada.does("target login", url.QueryEscape(redirect))
	ada.cannot("auth check-provider corp bob", "AccessForbidden")
	admin.does("auth check-provider sso ada@example.com", "(?s)"+isOperator)
	admin.does("auth check-provider sso", "(?s)OK +renewal.*"+isOperator)
	sso.Imitate(idptest.Habits{IDToken: map[string]any{"oid": "7"}, UserInfo: map[string]any{"email": "ada@example.com"}})
	admin.cannot("auth check-provider sso --device-code", "(?s)Next: choose another usernameClaim.*ID token +oid +7\n.*UserInfo +email")
	admin.does("auth whoami", "Principal: +admin")
	admin.does("-o json audit list --operation checkProvider", `"detail": "corp:bob"`)

	// The token of the failed check belongs to no known user.
	ada.does("target logout", "")
	sso.AwaitRefreshTokens(t, 1)
}
