package accounts_test

import (
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	pageCallback = "https://127.0.0.1" + accounts.CallbackPath
	adaInDev     = `sso:ada@example.com sso\dev`
)

// signsIn is a user at an OpenID Connect provider.
type signsIn interface {
	Authorize(t testing.TB, page string) (code string)
	EnterCode(t testing.TB, userCode string)
}

// visit goes through a login at the provider sso. Without a redirect URI, it uses a device code.
func (g *gate) visit(user signsIn, redirectURI string) model.LoginSpec {
	g.t.Helper()
	verifier := oauth2.GenerateVerifier()
	prompt, err := g.Auth.StartLogin(g.t.Context(), model.LoginStartSpec{
		Provider: "sso", RedirectURI: redirectURI, State: "state", CodeChallenge: oauth2.S256ChallengeFromVerifier(verifier),
	})
	g.ok(err)
	if redirectURI == "" {
		user.EnterCode(g.t, prompt.UserCode)
		return model.LoginSpec{Provider: "sso", DeviceCode: prompt.DeviceCode}
	}
	return model.LoginSpec{Provider: "sso", RedirectURI: redirectURI, CodeVerifier: verifier, Code: user.Authorize(g.t, prompt.URL)}
}

// renewsAs renews each session after its access token has expired.
func (g *gate) renewsAs(want string, sessions ...model.Token) {
	g.t.Helper()
	for _, session := range sessions {
		g.advance(accounts.AccessLifetime)
		g.is(g.login(renewalOf(session)), want)
	}
}

func (g *gate) renewalFails(session model.Token, code model.Code) {
	g.t.Helper()
	g.advance(accounts.AccessLifetime)
	g.loginFails("home", renewalOf(session), code)
}

func (g *gate) logOut(session model.Token) {
	g.t.Helper()
	g.w.Done(g.Auth.RevokeToken(g.t.Context(), session.ID))
}

// sessionsSurviveLogins logs in again and again at a provider that keeps one refresh token, and
// returns a session whose own token is long gone.
func sessionsSurviveLogins(g *gate, user signsIn, redirectURIs ...string) model.Token {
	var sessions []model.Token
	for _, uri := range redirectURIs {
		sessions = append(sessions, g.login(g.visit(user, uri)))
		g.renewsAs(adaInDev, sessions...)
	}
	last := len(sessions) - 1
	g.logOut(sessions[last])
	_, err := accounts.Revoker{Auth: g.Auth}.Reconcile(g.t.Context(), nil, "sso:ada@example.com")
	g.ok(err)
	g.renewsAs(adaInDev, sessions[:last]...)
	g.renewalFails(sessions[last], model.CodeInvalidAuthToken)

	checks, proof := accounts.ProviderChecks{Auth: g.Auth}, g.visit(user, "")
	for _, spec := range []model.ProviderCheckSpec{{Provider: "sso", DeviceCode: proof.DeviceCode}, {Provider: "sso", Username: "ada@example.com"}} {
		check, err := checks.CheckProvider(g.t.Context(), spec)
		if got := check.Subject + " " + strings.Join(check.Groups, " "); got != adaInDev || err != nil {
			g.t.Errorf("got %+v and %v, want %s", check, err, adaInDev)
		}
		g.renewsAs(adaInDev, sessions[:last]...)
	}
	return sessions[0]
}

func TestOneRefreshTokenForAllSessions(t *testing.T) {
	t.Parallel()
	sso := idptest.StartOIDC(t, "")
	sso.SetGroups("dev")
	sso.Imitate(idptest.Habits{OneRefreshToken: true})
	g := newGate(t, sso.Config)
	first := sessionsSurviveLogins(g, sso, "http://127.0.0.1:1/callback", pageCallback, "", pageCallback, pageCallback)
	sso.SetGroups("ops")
	g.renewsAs(`sso:ada@example.com sso\ops`, first)
	sso.LogOut(t)
	g.renewalFails(first, model.CodeLoginFailed)
}

// A session that the provider has ended may have been stolen.
func TestLoginDoesNotReviveASession(t *testing.T) {
	t.Parallel()
	sso := idptest.StartOIDC(t, "")
	g := newGate(t, sso.Config)
	ended := g.login(g.visit(sso, pageCallback))
	sso.LogOut(t)
	g.login(g.visit(sso, pageCallback))
	g.renewalFails(ended, model.CodeLoginFailed)
}

func TestSessionSurvivesFailuresOfItsProvider(t *testing.T) {
	t.Parallel()
	sso := idptest.StartOIDC(t, "s3cret")
	sso.SetGroups("dev")
	g := newGate(t, strings.Replace(sso.Config, "issuer", "commandLine: {clientId: pleiad-cli}, issuer", 1))
	page, commandLine := g.login(g.visit(sso, pageCallback)), g.login(g.visit(sso, "http://localhost:1/callback"))
	for _, failure := range []idptest.Habits{
		{RefreshedIDToken: new("damaged")},
		{Failures: map[string]idptest.Failure{idptest.TokenPath: {Status: 500, Code: "invalid_request"}}},
	} {
		sso.Imitate(failure)
		g.renewalFails(page, model.CodeProviderUnavailable)
		sso.Imitate(idptest.Habits{})
		g.renewsAs(adaInDev, page, commandLine)
	}
}

func TestRefreshTokensEndWithTheLastSession(t *testing.T) {
	t.Parallel()
	sso := idptest.StartOIDC(t, "")
	g := newGate(t, sso.Config)
	leaves := func(want int, wantError bool) {
		t.Helper()
		_, err := accounts.Revoker{Auth: g.Auth}.Reconcile(t.Context(), nil, "sso:ada@example.com")
		if got := sso.RefreshTokens(t); got != want || (err != nil) != wantError {
			t.Errorf("got %d valid tokens and %v, want %d", got, err, want)
		}
	}
	first := g.login(g.visit(sso, pageCallback))
	g.login(g.visit(sso, pageCallback))
	g.logOut(first)
	leaves(2, false)
	g.advance(accounts.SessionLifetime)
	sso.Imitate(idptest.Habits{Failures: map[string]idptest.Failure{idptest.RevokePath: {Status: 503}}})
	leaves(2, true)
	sso.Imitate(idptest.Habits{})
	leaves(0, false)
	if left, err := (accounts.Revoker{Auth: g.Auth}).IDs(); len(left) > 0 || err != nil {
		t.Errorf("got stored tokens of %v and %v, want none", left, err)
	}
}

func TestLoginNamesOfADirectory(t *testing.T) {
	t.Parallel()
	directory := idptest.StartLDAP(t)
	directory.AddUser("ada")
	g := newGate(t, directory.Config)
	for _, name := range []string{`corp\ada`, `CORP\Ada`, "corp:ada", "ada@corp"} {
		g.is(g.login(withPassword(name)), "corp:ada")
	}
	_, err := g.Auth.Login(t.Context(), "home", withPassword(`example\ada`))
	if want := "PROVIDER is branch or corp"; err == nil || !strings.Contains(model.AsError(err).Action, want) {
		t.Errorf("got %v, want %q", err, want)
	}
	// All spellings share one allowance of wrong passwords.
	for range 5 {
		g.loginFails("elsewhere", model.LoginSpec{Username: `corp\ada`, Password: "wrong"}, model.CodeLoginFailed)
	}
	g.loginFails("elsewhere", withPassword("ada@corp"), model.CodeTooManyRequests)
}
