package accounts_test

import (
	"testing"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

func TestProlongedTokenFollowsTheProvider(t *testing.T) {
	t.Parallel()
	directory := idptest.StartLDAP(t)
	directory.AddUser("ada")
	directory.AddGroup("dev", "ada")
	g := newGate(t, directory.Config)
	token := g.issued(accounts.Browsers{Auth: g.Auth}.Prolong(g.login(withPassword("ada@corp"))))
	g.advance(2 * accounts.AccessLifetime)
	g.is(token, "corp:ada "+policy.Group("corp", "dev"))
	directory.Delete("ada")
	g.advance(accounts.AccessLifetime)
	g.is(token, "InvalidAuthToken")
}
