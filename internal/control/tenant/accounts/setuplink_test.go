package accounts_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const firstPassword = "correct horse battery"

func printedLink(t *testing.T, c *control.Controller) string {
	t.Helper()
	link, err := c.Accounts.SetupLinkIfNeeded(t.Context())
	if err != nil || link == nil {
		t.Fatalf("got %v, %v; want a link", link, err)
	}
	return link.Token
}

func TestSetupLinkWorksOnce(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	c := w.Controller("a")
	_, err := c.Accounts.Auth.Login(ctx, "here", model.LoginSpec{Username: "admin", Password: "x"})
	if e := controltest.Refused(t, err, model.CodeLoginFailed); !strings.Contains(e.Action, "setup link") {
		t.Errorf("got %v, want advice about the setup link", e)
	}
	old := printedLink(t, c)
	w.Clock.Advance(accounts.SetupLinkLifetime)
	link := printedLink(t, c)
	earlier, err := c.Accounts.Auth.IssueToken(ctx, model.Caller{}, model.TokenCreateSpec{Subject: "ada"})
	if err != nil {
		t.Fatal(err)
	}
	w.Done(c.Accounts.CreateUser(ctx, model.UserCreateSpec{Name: "bob", Password: firstPassword}))
	for spec, want := range map[model.SetupSpec]model.Code{
		{Token: "", Name: "ada", Password: firstPassword}:       model.CodeSetupLinkInvalid,
		{Token: link[1:], Name: "ada", Password: firstPassword}: model.CodeSetupLinkInvalid,
		{Token: old, Name: "ada", Password: firstPassword}:      model.CodeSetupLinkExpired,
		{Token: link, Name: "ada", Password: "short"}:           model.CodeInvalidEntity,
		{Token: link, Name: "admin", Password: firstPassword}:   model.CodeInvalidEntity,
		{Token: link, Name: "bob", Password: firstPassword}:     model.CodeNameTaken,
	} {
		_, err := c.Accounts.CreateFirstAdministrator(ctx, spec)
		_ = controltest.Refused(t, err, want)
	}

	ada := w.Done(c.Accounts.CreateFirstAdministrator(ctx, model.SetupSpec{Token: link, Name: "ada", Password: firstPassword}))
	if _, err := c.Accounts.Auth.Login(ctx, "here", model.LoginSpec{Username: "ada", Password: firstPassword}); err != nil {
		t.Errorf("login: got %v, want success", err)
	}
	_, err = c.Accounts.Auth.Login(ctx, "here", model.LoginSpec{Username: "ada", Password: "x"})
	if e := controltest.Refused(t, err, model.CodeLoginFailed); strings.Contains(e.Action, "directory") {
		t.Errorf("got %v, want no word of a directory", e)
	}
	_, err = c.Accounts.Auth.Authenticate(ctx, earlier.AccessToken)
	_ = controltest.Refused(t, err, model.CodeInvalidAuthToken)
	if again, err := c.Accounts.SetupLinkIfNeeded(ctx); again != nil || err != nil {
		t.Errorf("after a restart: got %v, %v; want no link", again, err)
	}
	w.Done(c.Accounts.DeleteUser(ctx, ada))
	_ = controltest.Refused(t, c.Accounts.CheckSetupLink(link), model.CodeSetupLinkUsed)

	record, err1 := accounts.SetupLinks.Get(w.Store, "setup")
	entries, _, err2 := store.AuditEntries.List(w.Store, store.Query{})
	stored, err3 := json.Marshal([]any{record, entries})
	if err1 != nil || err2 != nil || err3 != nil || len(entries) != 2 || bytes.Contains(stored, []byte(link)) {
		t.Errorf("got %s (%v, %v, %v), want two audit entries and no token", stored, err1, err2, err3)
	}
}

func TestSetupLinksOfReplicasCreateOneAdministrator(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	replicas := []*control.Controller{w.Controller("a"), w.Controller("b"), w.Controller("c")}
	var links []string
	for _, c := range replicas {
		links = append(links, printedLink(t, c))
	}
	errs := make([]error, 6)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			_, errs[i] = replicas[i%3].Accounts.CreateFirstAdministrator(t.Context(),
				model.SetupSpec{Token: links[i/2], Name: fmt.Sprint("user", i), Password: firstPassword})
		})
	}
	wg.Wait()
	accepted := 0
	for _, err := range errs {
		if err == nil {
			accepted++
		} else {
			_ = controltest.Refused(t, err, model.CodeSetupLinkUsed)
		}
	}
	users, err1 := store.Users.Count(w.Store, store.Query{})
	d, err2 := store.Deployments.Get(w.Store, "default")
	if err1 != nil || err2 != nil || accepted != 1 || users != 1 || len(d.RoleBindings) != 1 {
		t.Errorf("got %d accepted, %d users and %+v (%v, %v); want one administrator", accepted, users, d, err1, err2)
	}
}

func TestSetupIsRequiredUnlessAnAdministratorCanSignIn(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	config := w.Config("a")
	config.Providers = idp.Providers{LDAP: map[string]*idp.LDAP{"corp": {}}}
	c := control.New(config)
	w.Done(c.Accounts.CreateUser(ctx, model.UserCreateSpec{Name: "ada", Password: firstPassword}))
	bob := w.Done(c.Accounts.CreateUser(ctx, model.UserCreateSpec{Name: "bob", Password: firstPassword}))
	w.Done(c.Accounts.UpdateUser(ctx, bob, model.UserUpdateSpec{Disabled: new(true)}))
	for principal, want := range map[string]bool{
		"ada": false, "corp:eve": false, `corp\admins`: false, "bob": true, "nobody": true, "gone:eve": true, "serviceaccount:a/b/c": true,
	} {
		w.Done(c.Deployment.SetDeploymentGroups(ctx, []string{principal}))
		if got, err := c.Accounts.SetupRequired(); got != want || err != nil {
			t.Errorf("%s is administrator: got %t, %v; want %t", principal, got, err, want)
		}
	}
}

func TestSetupLinkDoesNotOutliveAnotherAdministrator(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	link := printedLink(t, s.Controller)
	w.Done(s.Deployment.SetDeploymentGroups(ctx, []string{"ada"}))
	ada := w.Done(s.Accounts.CreateUser(ctx, model.UserCreateSpec{Name: "ada", Password: firstPassword}))
	_ = controltest.Refused(t, s.Accounts.CheckSetupLink(link), model.CodeSetupNotRequired)
	controltest.Await(w, accounts.SetupLinks, "the link to end", func() bool {
		record, err := accounts.SetupLinks.Get(w.Store, "setup")
		return err == nil && record.Links[0].Ended != ""
	})
	w.Done(s.Accounts.UpdateUser(ctx, ada, model.UserUpdateSpec{Disabled: new(true)}))
	_ = controltest.Refused(t, s.Accounts.CheckSetupLink(link), model.CodeSetupLinkExpired)
}
