package accounts_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/model"
)

// recipeFor returns the YAML of a product's recipe in the manual. It skips the test unless
// "make test-providers" runs it.
func recipeFor(t *testing.T, product string) []string {
	if os.Getenv("PLEIAD_REAL_PROVIDERS") == "" {
		t.Skip("PLEIAD_REAL_PROVIDERS is not set")
	}
	t.Parallel()
	return idptest.Recipes(t, "../../../../docs/operate/sign-in-recipes.md")[product]
}

func TestRealDex(t *testing.T) {
	recipe := recipeFor(t, "Dex")
	program, err := exec.LookPath(cmp.Or(os.Getenv("PLEIAD_DEX"), "dex"))
	if err != nil {
		t.Skipf("%v; set PLEIAD_DEX to Dex's program", err)
	}
	directory := idptest.StartLDAP(t)
	directory.AddUser("ada")
	directory.AddUser("dex")
	directory.AddGroup("dev", "ada")
	oneClient := fmt.Sprintf("  - {id: all, name: all, public: true, redirectURIs: [%q, 'http://127.0.0.1:1/callback', /device/callback]}\n", pageCallback)
	dex := idptest.StartDex(t, program, directory, strings.Replace(recipe[0], "SERVER:PORT", "127.0.0.1", 1)+oneClient)
	settings := strings.NewReplacer("dex:", "sso:", "https://dex.example.com", fmt.Sprintf("%s\n    ca: %q", dex.Issuer, dex.CA),
		"clientSecretFile: client-secret", "clientSecret: SECRET").Replace(recipe[1])

	g := newGate(t, fmt.Sprintf("oidc: {sso: {issuer: %q, ca: %q, clientId: all, scopes: [email, groups, offline_access]}}", dex.Issuer, dex.CA))
	sessionsSurviveLogins(g, dex, "http://127.0.0.1:1/callback", pageCallback, "")

	g = newGate(t, settings)
	session := sessionsSurviveLogins(g, dex, "http://127.0.0.1:1/callback", pageCallback, "", "http://localhost:2/callback", pageCallback)
	directory.Set("dex", "userPassword", "changed")
	g.renewalFails(session, model.CodeProviderUnavailable)
	directory.Set("dex", "userPassword", idptest.Password)
	directory.Delete("dev")
	g.renewsAs("sso:ada@example.com", session)
}

func TestRealSamba(t *testing.T) {
	recipe := recipeFor(t, "Active Directory")
	dc := idptest.StartSamba(t)
	dc.AddUser("pleiad")
	dc.AddUser("ada")
	dc.AddGroup("dev", "ada")
	dc.AddGroup("staff", "Domain Users")
	settings := regexp.MustCompile(`url: .*`).ReplaceAllString(recipe[0], fmt.Sprintf("url: ['%s:1', '%[1]s']", dc.URL))
	settings = strings.NewReplacer("caFile: ca.cer", fmt.Sprintf("ca: %q", dc.CA), "bindPasswordFile: bind-password", "bindPassword: "+idptest.Password).Replace(settings)
	const ada = `corp:ada corp\Domain Users corp\Users corp\dev corp\staff`

	// The domain locks an account after five wrong passwords.
	g := newGate(t, strings.Replace(settings, idptest.Password, "outdated", 1))
	for i := range 10 {
		g.loginFails(fmt.Sprint("source ", i), withPassword("ada@corp"), model.CodeProviderUnavailable)
	}
	g = newGate(t, settings)
	g.loginFails("home", model.LoginSpec{Username: `CORP\ada`, Password: "wrong"}, model.CodeLoginFailed)
	for attribute, values := range map[string][2]string{"accountExpires": {"132000000000000000", "0"}, "userAccountControl": {"514", "512"}} {
		session := g.login(withPassword(`CORP\ada`))
		g.renewsAs(ada, session)
		dc.Set("ada", attribute, values[0])
		g.renewalFails(session, model.CodeLoginFailed)
		dc.Set("ada", attribute, values[1])
	}
}
