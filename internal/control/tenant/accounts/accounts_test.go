package accounts_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// gate tests the accounts of a controller whose clock moves only when the test says so.
type gate struct {
	*accounts.Service
	t        *testing.T
	w        *controltest.World
	firstKey *pki.Tokens
	now      time.Time
}

func newGate(t *testing.T, providers string) *gate {
	g := &gate{t: t, w: controltest.New(t, nil), now: time.Now()}
	pair, err := pki.NewKeyPair()
	g.ok(err)
	g.Service = g.w.Controller("a").Accounts
	g.Clock = func() time.Time { return g.now }
	g.firstKey, err = pki.NewTokens(pair.Key, g.Clock)
	g.ok(err)
	g.Auth = g.replica(providers, g.Writer)
	return g
}

func (g *gate) replica(providers string, w tasks.Writer) *accounts.Authenticator {
	parsed, err := idp.Parse([]byte(providers))
	g.ok(err)
	return accounts.NewAuthenticator(g.Base, w, g.firstKey, parsed)
}

// overtakenWriter lets another request run before each update.
type overtakenWriter struct {
	tasks.Writer
	other func()
}

func (w overtakenWriter) Update(ctx context.Context, fn func(*store.Tx) error) error {
	w.other()
	return w.Writer.Update(ctx, fn)
}

func (g *gate) ok(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *gate) advance(d time.Duration) { g.now = g.now.Add(d) }

func (g *gate) issued(token model.Token, err error) model.Token {
	g.t.Helper()
	g.ok(err)
	return token
}

func (g *gate) login(spec model.LoginSpec) model.Token {
	g.t.Helper()
	return g.issued(g.Auth.Login(g.t.Context(), "home", spec))
}

func (g *gate) loginFails(source string, spec model.LoginSpec, code model.Code) {
	g.t.Helper()
	_, err := g.Auth.Login(g.t.Context(), source, spec)
	controltest.Refused(g.t, err, code)
}

// is checks that a token yields a subject with its groups, or an error code.
func (g *gate) is(token model.Token, want string) model.Caller {
	g.t.Helper()
	c, err := g.Auth.Authenticate(g.t.Context(), token.AccessToken)
	got := strings.Join(append([]string{c.Subject}, c.Groups...), " ")
	if err != nil {
		got = string(model.AsError(err).Code)
	}
	if got != want || c.Admin != (want == "admin") {
		g.t.Errorf("got %s (administrator: %t), want %s", got, c.Admin, want)
	}
	return c
}

func withPassword(name string) model.LoginSpec {
	return model.LoginSpec{Username: name, Password: idptest.Password}
}

func renewalOf(t model.Token) model.LoginSpec { return model.LoginSpec{RefreshToken: t.RefreshToken} }

func TestSessionsOfLocalUsers(t *testing.T) {
	t.Parallel()
	g, ctx := newGate(t, ""), t.Context()
	for _, spec := range []model.UserCreateSpec{{Name: "ada", Password: "short"}, {Name: "admin", Password: idptest.Password}, {Name: "corp:ada", Password: idptest.Password}} {
		_, err := g.CreateUser(ctx, spec)
		controltest.Refused(t, err, model.CodeInvalidEntity)
	}
	id := g.w.Done(g.CreateUser(ctx, model.UserCreateSpec{Name: "ada", Password: idptest.Password}))
	for range 5 {
		g.loginFails("attacker", model.LoginSpec{Username: "ada", Password: "guess"}, model.CodeLoginFailed)
	}
	for range 100 {
		g.loginFails("attacker", withPassword("Ada"), model.CodeTooManyRequests)
	}
	g.loginFails("home", model.LoginSpec{Username: "admin"}, model.CodeLoginFailed)

	session := g.login(withPassword("ada"))
	g.is(model.Token{AccessToken: session.RefreshToken}, "InvalidAuthToken")
	g.w.Done(g.Auth.RotateSigningKey(ctx))
	g.is(session, "ada")
	g.advance(accounts.AccessLifetime)
	g.is(session, "ExpiredAuthToken")
	g.is(g.login(renewalOf(session)), "ada")
	g.advance(accounts.SessionLifetime)
	g.loginFails("home", renewalOf(session), model.CodeExpiredAuthToken)

	session = g.login(withPassword("ada"))
	_, err := g.ChangePassword(ctx, "ada", "home", model.PasswordChangeSpec{Password: "guess", NewPassword: idptest.Password})
	controltest.Refused(t, err, model.CodeLoginFailed)
	g.w.Done(g.UpdateUser(ctx, id, model.UserUpdateSpec{Disabled: new(true)}))
	g.loginFails("home", withPassword("ada"), model.CodeLoginFailed)
	g.w.Done(g.UpdateUser(ctx, id, model.UserUpdateSpec{Disabled: new(false)}))
	g.is(session, "InvalidAuthToken")
	for range 100 {
		if refused, err := g.Auth.Login(ctx, "home", renewalOf(session)); err == nil || refused != (model.Token{ID: session.ID, Subject: "ada"}) {
			t.Fatalf("got %+v, %v; want an error with the session's id and subject", refused, err)
		}
	}
	g.loginFails("home", renewalOf(session), model.CodeTooManyRequests)
	g.login(renewalOf(g.login(withPassword("ada"))))
}

func TestTokensAndTheirRecords(t *testing.T) {
	t.Parallel()
	g, ctx := newGate(t, ""), t.Context()
	first := g.issued(g.Auth.IssueFirstToken(ctx, model.TokenSpec{TTLSeconds: 3600}))
	admin := g.is(first, "admin")
	g.is(model.Token{AccessToken: first.AccessToken + "x"}, "InvalidAuthToken")
	g.loginFails("home", model.LoginSpec{RefreshToken: first.AccessToken}, model.CodeInvalidAuthToken)
	child := g.issued(g.Auth.IssueToken(ctx, admin, model.TokenCreateSpec{Subject: "admin"}))
	grandchild := g.issued(g.Auth.IssueToken(ctx, g.is(child, "admin"), model.TokenCreateSpec{Subject: "admin"}))
	if grandchild.ExpiresTime != first.ExpiresTime {
		t.Errorf("got expiry %d for a derived token, want %d", grandchild.ExpiresTime, first.ExpiresTime)
	}
	other := g.issued(g.Auth.IssueToken(ctx, admin, model.TokenCreateSpec{Subject: "bob"}))
	g.w.Done(g.Auth.RevokeToken(ctx, first.ID))
	g.is(grandchild, "InvalidAuthToken")
	for _, subject := range []string{"ci@example.com", "CI", `corp\bob`, "Admin"} {
		token := g.issued(g.Auth.IssueToken(ctx, g.is(other, "bob"), model.TokenCreateSpec{Subject: subject}))
		if caller := g.is(token, subject); caller.Admin {
			t.Errorf("got an administrator for the subject %s, want a caller without rights", subject)
		}
	}
	for _, subject := range []string{"admin", "admin ", "corp:ada", "serviceaccount:a/b/c", "a\nb", "a\u200b", strings.Repeat("a", 256)} {
		_, err := g.Auth.IssueToken(ctx, g.is(other, "bob"), model.TokenCreateSpec{Subject: subject})
		controltest.Refused(t, err, model.CodeInvalidEntity)
	}

	signed := func(id, subject, audience string) model.Token {
		token, err := g.firstKey.Sign(pki.Claims{ID: id, Subject: subject, Audience: audience, Expires: g.now.AddDate(1, 0, 0)})
		return g.issued(model.Token{AccessToken: token}, err)
	}
	g.is(signed("1", "admin", pki.AudienceNode), "InvalidAuthToken")
	g.is(signed("1", "admin", pki.AudienceSession), "InvalidAuthToken")
	g.is(signed("1", "corp:ada", pki.AudienceUser), "InvalidAuthToken")
	old := signed("old", "eve", pki.AudienceUser) // as earlier versions issued them
	g.w.Done(g.Auth.RevokeToken(ctx, g.is(old, "eve").TokenID))

	stepper := g.w.Step()
	g.ok(stepper.Audit.Record(ctx, model.AuditEntry{User: "earlier"}))
	g.w.Clock.Advance(audit.DefaultRetention + time.Hour)
	g.ok(stepper.Audit.Record(ctx, model.AuditEntry{User: "recent"}))
	_, err := stepper.Reconcile(ctx, deployment.PruneTasks, "")
	g.ok(err)
	if left, _, _ := store.Tokens.List(g.Store, store.Query{}); len(left) != 2 {
		t.Errorf("got %d records after pruning, want those of the first and the old token", len(left))
	}
	if left, _, _ := store.AuditEntries.List(g.Store, store.Query{}); len(left) != 1 || left[0].User != "recent" {
		t.Errorf("got audit entries %v after pruning, want the recent one", left)
	}
	g.is(old, "InvalidAuthToken")

	used, unused := signed("used", "grace", pki.AudienceUser), signed("unused", "grace", pki.AudienceUser)
	g.is(used, "grace")
	g.w.Done(g.CreateUser(ctx, model.UserCreateSpec{Name: "grace", Password: idptest.Password}))
	g.is(used, "InvalidAuthToken")
	g.is(unused, "InvalidAuthToken")

	account := &model.ServiceAccount{Meta: g.NewMeta("service-account", "ci"), ProjectID: "web", Principal: "serviceaccount:ci"}
	g.w.Update(func(tx *store.Tx) error { return store.ServiceAccounts.Put(tx, account) })
	ci := g.is(g.issued(g.IssueServiceToken(ctx, admin, account.ID, model.TokenSpec{})), account.Principal)
	derived := g.issued(g.Auth.IssueToken(ctx, ci, model.TokenCreateSpec{Subject: ci.Subject}))
	if r, err := store.Tokens.Get(g.Store, derived.ID); err != nil || r.ProjectID != "web" {
		t.Errorf("got %+v, %v; want a token that the project's owners see", r, err)
	}

	g.w.Done(g.Auth.RotateSigningKey(ctx))
	g.is(signed("2", "admin", pki.AudienceUser), "admin")
	g.advance(accounts.AccessLifetime)
	g.is(signed("3", "admin", pki.AudienceUser), "ExpiredAuthToken")
}

func TestLDAP(t *testing.T) {
	t.Parallel()
	dir := idptest.StartLDAP(t)
	dir.AddUser("ada")
	dir.AddUser("admin")
	dir.AddGroup("dev(web)", "ada", "staff") // a cycle, and a name that filters must escape
	dir.AddGroup("staff", "dev(web)")
	dir.AddGroup("chess", "ada")
	g := newGate(t, dir.Config)
	for _, spec := range []model.LoginSpec{
		{Username: "ada@corp"}, {Username: "ada@corp", Password: "wrong"},
		withPassword("ada"), withPassword("ada*@corp"), withPassword("ada @corp"), withPassword("ada)(uid=*@corp"),
	} {
		g.loginFails("home", spec, model.CodeLoginFailed)
	}
	g.is(g.login(withPassword("admin@branch")), "branch:admin")
	session := g.login(withPassword("ADA@corp"))
	ada := g.is(session, `corp:ada corp\chess corp\dev(web) corp\staff`)
	derived := g.issued(g.Auth.IssueToken(t.Context(), ada, model.TokenCreateSpec{Subject: ada.Subject}))

	dir.Delete("dev(web)")
	g.advance(accounts.AccessLifetime)
	g.is(session, "ExpiredAuthToken")
	g.is(derived, "ExpiredAuthToken")
	g.is(g.login(renewalOf(session)), `corp:ada corp\chess`)
	dir.Delete("ada")
	g.advance(accounts.AccessLifetime)
	g.loginFails("home", renewalOf(session), model.CodeLoginFailed)
	dir.AddUser("ada")
	g.loginFails("home", renewalOf(session), model.CodeInvalidAuthToken)

	// The search for groups fails, but only users with the password get that far.
	g.Auth = g.replica(strings.ReplaceAll(dir.Config, "groupBase: o=corp", "groupBase: o=none"), g.Writer)
	g.loginFails("home", model.LoginSpec{Username: "ada@corp", Password: "wrong"}, model.CodeLoginFailed)
	g.loginFails("home", withPassword("ada@corp"), model.CodeProviderUnavailable)

	distrusting := newGate(t, regexp.MustCompile(`ca: "[^"]*",`).ReplaceAllString(dir.Config, ""))
	distrusting.loginFails("home", withPassword("admin@corp"), model.CodeProviderUnavailable)
	distrusting.loginFails("home", withPassword("admin@branch"), model.CodeProviderUnavailable)
}

func TestOIDC(t *testing.T) {
	t.Parallel()
	sso := idptest.StartOIDC(t, "s3cret")
	sso.SetGroups("dev", "ops")
	sso.Browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/callback" {
			return http.ErrUseLastResponse
		}
		return nil
	}
	g := newGate(t, sso.Config)
	authorize := func(tamper ...string) model.LoginSpec {
		spec := model.LoginSpec{Provider: "sso", RedirectURI: "http://127.0.0.1:1/callback", CodeVerifier: oauth2.GenerateVerifier()}
		prompt, err := g.Auth.StartLogin(t.Context(), model.LoginStartSpec{
			Provider: "sso", RedirectURI: spec.RedirectURI, CodeChallenge: oauth2.S256ChallengeFromVerifier(spec.CodeVerifier)})
		g.ok(err)
		page, err := sso.Browser.Get(strings.NewReplacer(tamper...).Replace(prompt.URL))
		g.ok(err)
		defer page.Body.Close()
		callback, err := page.Location()
		g.ok(err)
		spec.Code = callback.Query().Get("code")
		return spec
	}
	_, err := g.Auth.StartLogin(t.Context(), model.LoginStartSpec{Provider: "sso", RedirectURI: "http://127.0.0.1:1@evil.example/callback"})
	controltest.Refused(t, err, model.CodeInvalidEntity)
	stolen := authorize()
	stolen.CodeVerifier = oauth2.GenerateVerifier()
	g.loginFails("attacker", stolen, model.CodeLoginFailed)
	g.loginFails("attacker", authorize("nonce=", "nonce=x"), model.CodeLoginFailed)
	spec := authorize()
	session := g.login(spec)
	g.is(session, `sso:ada@example.com sso\dev sso\ops`)
	g.loginFails("attacker", spec, model.CodeLoginFailed)
	for _, group := range []string{"dev", "ops"} { // the provider replaces its refresh token each time
		sso.SetGroups(group)
		g.advance(accounts.AccessLifetime)
		g.is(g.login(renewalOf(session)), `sso:ada@example.com sso\`+group)
	}
	g.advance(accounts.AccessLifetime)
	updates := 0
	slow := g.replica(sso.Config, overtakenWriter{g.Writer, func() {
		if updates++; updates == 2 { // the provider's token is spent, and its successor is not stored yet
			g.loginFails("home", renewalOf(session), model.CodeTooManyRequests)
		}
	}})
	if g.issued(slow.Login(t.Context(), "home", renewalOf(session))); updates != 2 {
		t.Errorf("got %d updates, want one before and one after asking the provider", updates)
	}
	g.login(renewalOf(session))
	sso.LogOut(t)
	g.advance(accounts.AccessLifetime)
	g.loginFails("home", renewalOf(session), model.CodeLoginFailed)

	prompt, err := g.Auth.StartLogin(t.Context(), model.LoginStartSpec{Provider: "sso"})
	g.ok(err)
	g.loginFails("home", model.LoginSpec{Provider: "sso", DeviceCode: prompt.DeviceCode}, model.CodeLoginPending)
	sso.EnterCode(t, prompt.UserCode)
	g.is(g.login(model.LoginSpec{Provider: "sso", DeviceCode: prompt.DeviceCode}), `sso:ada@example.com sso\ops`)
}

func TestAuditFloodSparesOtherUsers(t *testing.T) {
	var all []*model.AuditEntry
	for i, tenant := range "aabeeeeee" {
		all = append(all, &model.AuditEntry{Meta: model.Meta{ID: fmt.Sprint(i), CreatedTime: int64(i)}, User: policy.ServiceAccount(string(tenant), "web", fmt.Sprint(i))})
	}
	if got := strings.Join(audit.Obsolete(all, 1, 5), ""); got != "0345" {
		t.Errorf("got obsolete entries %s, want 0345", got)
	}
}

func TestAuditFloodSparesOwnTraces(t *testing.T) {
	all := []*model.AuditEntry{{Operation: "deleteVM", Status: 201}, {Operation: "setVMIam", Status: 201}}
	for range 3 {
		all = append(all, &model.AuditEntry{Operation: "setVMIam", Status: 400, Detail: strings.Repeat("x", 1024)})
	}
	for i, e := range all {
		e.ID = fmt.Sprint(i)
	}
	if got := strings.Join(audit.Obsolete(all, 0, 5), ""); got != "23" {
		t.Errorf("got obsolete entries %s, want 23", got)
	}
}

func TestTasksOfAUserAreLimited(t *testing.T) {
	var all []*model.Task
	for i, user := range []string{"", "", "ada", "eve", "eve", "eve", "eve"} {
		all = append(all, &model.Task{ID: fmt.Sprint(i), State: model.TaskCompleted, RequestedBy: user})
	}
	now := (24 * time.Hour).Milliseconds()
	all[3].State, all[4].EndTime = model.TaskStarted, now
	if got := strings.Join(deployment.ObsoleteTasks(all, now, 1), ""); got != "5" {
		t.Errorf("got obsolete tasks %s, want 5", got)
	}
}

func TestAuditToSyslog(t *testing.T) {
	socket := "@pleiad-" + tasks.NewID()
	daemon, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer daemon.Close()
	w, err := audit.Exporter("syslog:" + socket)
	if err == nil {
		_, err = w.Write([]byte("{}\n"))
	}
	if err != nil {
		t.Fatal(err)
	}
	message := make([]byte, 100)
	if n, _, err := daemon.ReadFrom(message); string(message[:n]) != "<86>pleiad-audit: {}\n" {
		t.Errorf("got %q, %v; want the entry with priority and tag", message[:n], err)
	}
}
