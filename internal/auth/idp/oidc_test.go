package idp

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	pageURI     = "https://127.0.0.1/v1/session/callback"
	loopbackURI = "http://localhost:1234/callback"
)

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// result is an identity or the error in its place.
type result struct {
	Identity
	err error
}

func resultOf(id Identity, err error) result { return result{id, err} }

// is matches "NAME [GROUPS] [WARNINGS]", "refused: CAUSE" or "unavailable: CAUSE".
func (r result) is(t *testing.T, pattern string) Identity {
	t.Helper()
	got := fmt.Sprint(r.Name, " ", r.Groups)
	switch {
	case errors.Is(r.err, ErrRefused):
		got = "refused: " + r.err.Error()
	case r.err != nil:
		got = "unavailable: " + r.err.Error()
	case r.Warnings != nil:
		got += fmt.Sprint(" ", r.Warnings)
	}
	if !regexp.MustCompile("(?s)^" + pattern + "$").MatchString(got) {
		t.Errorf("got %s, want %s", got, pattern)
	}
	return r.Identity
}

// sso is a provider, and Pleiad's settings for it.
type sso struct {
	*idptest.OIDC
	t         *testing.T
	providers Providers
}

// configure adds settings, such as "a: b, ", to those of a running provider.
func configure(t *testing.T, running *idptest.OIDC, settings string) sso {
	config := strings.Replace(running.Config, "issuer:", settings+"issuer:", 1)
	return sso{running, t, must(Parse([]byte(config)))(t)}
}

func (s sso) login(redirectURI string) result {
	o, spec := s.providers.OIDC["sso"], model.LoginSpec{RedirectURI: redirectURI, CodeVerifier: oauth2.GenerateVerifier()}
	prompt, err := o.Start(s.t.Context(), model.LoginStartSpec{RedirectURI: redirectURI, CodeChallenge: oauth2.S256ChallengeFromVerifier(spec.CodeVerifier)})
	switch {
	case err != nil:
		return result{err: err}
	case redirectURI == "":
		s.EnterCode(s.t, prompt.UserCode)
		spec = model.LoginSpec{DeviceCode: prompt.DeviceCode}
	default:
		spec.Code = s.Authorize(s.t, prompt.URL)
	}
	return resultOf(o.Redeem(s.t.Context(), spec))
}

func (s sso) renew(was Identity) result {
	return resultOf(s.providers.Confirm(s.t.Context(), "sso", was))
}

func failing(path string, status int, code string) map[string]idptest.Failure {
	return map[string]idptest.Failure{path: {Status: status, Code: code, Description: "AADSTS50076: about the secret s3cret"}}
}

const adaInDev = `ada@example.com \[dev\]`

func TestClaimsAsProvidersSendThem(t *testing.T) {
	running := idptest.StartOIDC(t, "s3cret")
	running.SetGroups("dev")
	thin, verified := claims{"email": "ada@example.com"}, claims{"email": "ada@example.com", "email_verified": true}
	overage := claims{"oid": "7", "_claim_names": claims{"groups": "src1"}, "_claim_sources": claims{"src1": claims{"endpoint": "https://127.0.0.1:1/retired"}}}
	const entra = "usernameClaim: oid, "
	for name, c := range map[string]struct {
		settings string
		habits   idptest.Habits
		want     string
	}{
		"Okta's org server":       {"", idptest.Habits{IDToken: thin}, adaInDev},
		"GitLab":                  {"", idptest.Habits{IDToken: verified}, adaInDev},
		"only the subject":        {"", idptest.Habits{IDToken: claims{}}, adaInDev},
		"Google":                  {"", idptest.Habits{IDToken: verified, UserInfo: verified}, `ada@example.com \[\]`},
		"verified as text":        {"", idptest.Habits{IDToken: thin, UserInfo: claims{"email": "ada@example.com", "email_verified": "true", "groups": "dev"}}, adaInDev},
		"complete ID token":       {"", idptest.Habits{Failures: failing(idptest.UserInfoPath, 500, "")}, adaInDev},
		"another verified email":  {"", idptest.Habits{IDToken: claims{"email": "bob@example.com"}}, "refused: .*whether the email address is verified"},
		"unverified in the token": {"", idptest.Habits{IDToken: claims{"email": "ada@example.com", "email_verified": false}}, "refused: .*not verified"},
		"another subject":         {"", idptest.Habits{IDToken: verified, UserInfo: claims{"sub": "bob", "groups": "admins"}}, "unavailable: .*another user"},
		"UserInfo is down":        {"", idptest.Habits{IDToken: verified, Failures: failing(idptest.UserInfoPath, 503, "")}, "unavailable: .*skipUserInfo.*503 Service Unavailable"},
		"UserInfo is skipped":     {"skipUserInfo: true, ", idptest.Habits{IDToken: verified}, `ada@example.com \[\]`},
		"UserInfo refuses":        {"", idptest.Habits{IDToken: verified, Failures: failing(idptest.UserInfoPath, 401, "")}, `ada@example.com \[\] .*401.*`},
		"groups as an object":     {"", idptest.Habits{IDToken: verified, UserInfo: claims{"groups": claims{"dev": 1}}}, `ada@example.com \[\] .*not text.*`},
		"Entra's overage":         {entra, idptest.Habits{IDToken: overage, UserInfo: claims{}, Graph: true}, `7 \[dev\]`},
		"Entra's hasgroups":       {entra, idptest.Habits{IDToken: claims{"oid": "7", "hasgroups": true}, UserInfo: claims{}, Graph: true}, `7 \[dev\]`},
		"Entra's app roles":       {entra + "groupsClaim: roles, ", idptest.Habits{IDToken: overage, UserInfo: claims{}, Graph: true}, `7 \[\]`},
		"Graph refuses":           {entra, idptest.Habits{IDToken: overage, Graph: true, Failures: failing(idptest.GraphPath, 403, "")}, "refused: .*too many groups.*403 Forbidden"},
		"Graph is busy":           {entra, idptest.Habits{IDToken: overage, Graph: true, Failures: failing(idptest.GraphPath, 429, "")}, "unavailable: .*Graph.*"},
		"overage without Graph":   {entra, idptest.Habits{IDToken: overage, UserInfo: claims{}}, "refused: .*left the user's groups out.*"},
	} {
		t.Run(name, func(t *testing.T) {
			running.Imitate(c.habits)
			s := configure(t, running, c.settings)
			login := s.login(pageURI)
			if login.is(t, c.want); login.err == nil {
				s.renew(login.Identity).is(t, c.want)
			}
		})
	}
}

func TestAClientForEachFlow(t *testing.T) {
	running := idptest.StartOIDC(t, "s3cret")
	running.SetGroups("dev")
	const cli = "commandLine: {clientId: pleiad-cli}, "
	for settings, clients := range map[string]map[string]string{
		cli: {pageURI: "pleiad", loopbackURI: "pleiad-cli", "": "pleiad-cli"},
		cli + "deviceCode: {clientId: pleiad-device}, ": {loopbackURI: "pleiad-cli", "": "pleiad-device"},
	} {
		s := configure(t, running, settings)
		for uri, client := range clients {
			id := s.renew(s.login(uri).is(t, adaInDev)).is(t, adaInDev)
			if got, want := fmt.Sprint(id.Answers), "azp "+client+"}"; !strings.Contains(got, want) {
				t.Errorf("%q: got the claims %s, want %s", uri, got, want)
			}
		}
	}
	s := configure(t, running, cli)
	stored := s.login(pageURI).is(t, adaInDev)
	s.renew(Identity{Name: stored.Name, Upstream: stored.Upstream}).is(t, adaInDev) // as earlier releases stored it
}

func TestDeviceCodes(t *testing.T) {
	s := configure(t, idptest.StartOIDC(t, "s3cret"), "")
	s.SetGroups("dev")
	s.Imitate(idptest.Habits{DevicePKCE: true})
	s.login("").is(t, adaInDev)
	s.Imitate(idptest.Habits{Failures: failing(idptest.TokenPath, 400, "authorization_declined")})
	s.login("").is(t, "refused: .*authorization_declined AADSTS50076")
	s.Imitate(idptest.Habits{Failures: failing(idptest.DevicePath, 400, "unauthorized_client")})
	s.login("").is(t, "refused: .*unauthorized_client.*needs a browser")
	s.Imitate(idptest.Habits{Failures: failing(idptest.DevicePath, 500, "invalid_request")})
	s.login("").is(t, "unavailable: .*")
}

func TestRenewals(t *testing.T) {
	s := configure(t, idptest.StartOIDC(t, "s3cret"), "")
	s.SetGroups("dev")
	id := s.login(pageURI).is(t, adaInDev)
	for f, want := range map[idptest.Failure]string{
		{Status: 400, Code: "interaction_required"}: "refused: .*interaction_required AADSTS50076",
		{Status: 400, Code: "invalid_request"}:      "refused: .*",
		{Status: 500, Code: "invalid_request"}:      "unavailable: .*500.*",
		{Status: 401, Code: "invalid_client"}:       `unavailable: .*"invalid_client AADSTS50076"`,
	} {
		s.Imitate(idptest.Habits{Failures: failing(idptest.TokenPath, f.Status, f.Code)})
		s.renew(id).is(t, want)
	}

	s.Imitate(idptest.Habits{RefreshedIDToken: new("damaged")})
	id.Upstream = s.renew(id).is(t, "unavailable: verify the ID token.*").Upstream
	s.SetGroups("ops")
	s.Imitate(idptest.Habits{RefreshedIDToken: new("")})
	id = s.renew(id).is(t, `ada@example.com \[ops\]`)
	for want, info := range map[string]claims{
		`ada@example.com \[dev\]`:     {"groups": "dev"},
		"refused: .*no claim groups":  {},
		"refused: .*renamed":          {"email": "bob@example.com", "email_verified": true, "groups": "dev"},
		"unavailable: .*another user": {"sub": "bob", "groups": "dev"},
		"refused: .*is not verified":  {"email": "ada@example.com", "email_verified": false, "groups": "dev"},
	} {
		s.Imitate(idptest.Habits{RefreshedIDToken: new(""), UserInfo: info})
		id.Upstream = s.renew(id).is(t, want).Upstream
	}
}

func TestRevoke(t *testing.T) {
	running := idptest.StartOIDC(t, "s3cret")
	const cli = "commandLine: {clientId: pleiad-cli}, "
	for _, c := range []struct {
		settings, uri string
		left          int
	}{{cli, pageURI, 0}, {cli, loopbackURI, 0}, {"skipRevocation: true, ", pageURI, 1}} {
		s := configure(t, running, c.settings)
		err := s.providers.OIDC["sso"].Revoke(t.Context(), s.login(c.uri).Identity)
		if got := s.RefreshTokens(t); got != c.left || err != nil {
			t.Errorf("%v: got %d valid tokens and %v, want %d", c, got, err, c.left)
		}
	}
	for status, wantRetry := range map[int]bool{http.StatusBadRequest: false, http.StatusBadGateway: true} {
		running.Imitate(idptest.Habits{Failures: failing(idptest.RevokePath, status, "invalid_token")})
		if err := configure(t, running, "").providers.OIDC["sso"].Revoke(t.Context(), Identity{Upstream: "x"}); (err != nil) != wantRetry {
			t.Errorf("status %d: got %v, want an error: %t", status, err, wantRetry)
		}
	}
}
