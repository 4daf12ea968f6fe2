package accounts_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
)

// A cookie and a kubeconfig last for hours, but follow the directory within minutes.
func TestBrowsersFollowTheProvider(t *testing.T) {
	t.Parallel()
	directory := idptest.StartLDAP(t)
	directory.AddUser("ada")
	directory.AddGroup("dev", "ada")
	g, ctx := newGate(t, directory.Config), t.Context()
	browsers, cookie := accounts.Browsers{Auth: g.Auth}, g.login(withPassword("ada@corp")).RefreshToken
	caller, err := browsers.Resume(ctx, cookie)
	g.ok(err)
	caller.Expires = g.now.Add(accounts.SessionLifetime)
	token := g.issued(browsers.IssueClusterToken(ctx, caller, &model.Cluster{Meta: model.Meta{ID: "demo"}}))

	g.is(token, "InvalidAuthToken")
	_, err = browsers.Resume(ctx, token.AccessToken)
	controltest.Refused(t, err, model.CodeInvalidAuthToken)
	_, err = browsers.ResumeForCluster(ctx, "other", token.AccessToken)
	controltest.Refused(t, err, model.CodeInvalidAuthToken)

	soonBoth := func(b accounts.Browsers, want string) {
		t.Helper()
		check := func(c model.Caller, err error) {
			t.Helper()
			if got := fmt.Sprint(c.Subject, c.Groups, err); !strings.Contains(got, want) || c.Expires.Sub(g.now) > accounts.AccessLifetime {
				t.Errorf("got %s until %s, want %s for at most five minutes", got, c.Expires, want)
			}
		}
		g.advance(accounts.AccessLifetime)
		check(b.ResumeForCluster(ctx, "demo", token.AccessToken))
		g.advance(accounts.AccessLifetime)
		check(b.Resume(ctx, cookie))
	}
	soonBoth(browsers, "dev]")
	down := regexp.MustCompile(`://[\w.:]+`).ReplaceAllString(directory.Config, "://127.0.0.1:1")
	soonBoth(accounts.Browsers{Auth: g.replica(down, g.Writer)}, "ProviderUnavailable")
	directory.Delete("dev")
	soonBoth(browsers, "corp:ada[]")
	directory.Delete("ada")
	soonBoth(browsers, "revoked")
}
