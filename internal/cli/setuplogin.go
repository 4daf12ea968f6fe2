package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/cli/wizard"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// setupLogin implements wizard.Login. It finds the server, creates its first administrator, and
// logs in.
type setupLogin struct {
	*session
	loginChoice
	setupMachine
	clusterType string // whose requirements the server's status lists
	server      wizard.Server
}

// loginChoice is what the user says about the server and its administrator.
type loginChoice struct {
	link                 setupLink
	fingerprint          string
	admin, adminPassword string
}

func (u *setupLogin) MissingPassword() bool { return u.admin != "" && u.adminPassword == "" }

// Connect chooses the server, and logs in if that is possible without a password.
func (u *setupLogin) Connect(ctx context.Context) (*wizard.Server, error) {
	current, err := u.config.load()
	if err != nil {
		return nil, err
	}
	server, err := u.chooseServer(ctx, *current)
	if err != nil {
		return nil, err
	}
	switch {
	case !sameInstallation(server, *current):
		if current.Token != "" {
			if err := u.prompt.confirm(fmt.Sprintf("set up %s and forget your login at %s", server.Target, current.Target)); err != nil {
				return nil, err
			}
		}
		*current = server
	case !slices.Contains(current.servers(), server.Target):
		current.Others = append(current.Others, server.Target) // kubeconfigs name the other URL
	}
	if err := u.useToken(ctx, current.Token, current.RefreshToken); err != nil {
		return nil, err
	}
	if u.server.Status == nil && u.local != nil && u.local.fingerprint == current.Fingerprint {
		if err := u.useToken(ctx, u.local.token, ""); err != nil {
			return nil, err
		}
	}
	u.out.say("Setting up the server at %s", u.publicURL())
	return &u.server, nil
}

// chooseServer prefers the server of a link, then that of this machine, then the target.
func (u *setupLogin) chooseServer(ctx context.Context, current config) (_ config, err error) {
	switch {
	case u.link.target != "":
	case u.local != nil && !u.config.overridden():
		return config{Login: serverlogin.Login{Target: u.local.url, Fingerprint: u.local.fingerprint}}, nil
	case current.Target != "":
		return current, nil
	case u.noAccess != nil:
		return config{}, u.noAccess
	case !u.prompt.interactive:
		return config{}, withAction(usagef("this machine has no server, and no target is set: %v", u.noServer), "pass the server's setup link with --link-file; "+noServerAdvice)
	default:
		fmt.Fprintf(u.env.Stderr, "This machine has no server: %v.\n%s.\n", u.noServer, capitalized(noServerAdvice))
		fmt.Fprintln(u.env.Stderr, `If yours is elsewhere and has an administrator, press Ctrl+C and run "pleiad target set URL".`)
		if err := u.askForLink(); err != nil {
			return config{}, err
		}
	}
	pin, err := u.trust(ctx, u.link.target, u.fingerprint, false)
	return config{Login: serverlogin.Login{Target: u.link.target, Fingerprint: pin}}, err
}

func (u *setupLogin) askForLink() error {
	text, err := u.prompt.readSecret("", "link-file", "Setup link that the server printed (hidden)")
	if err == nil {
		u.link, err = parseSetupLink(text)
	}
	return err
}

func sameInstallation(a, b config) bool {
	return a.Fingerprint == b.Fingerprint && (a.Fingerprint != "" || a.Target == b.Target)
}

// publicURL returns the server's URL for people.
func (u *setupLogin) publicURL() string {
	if c := u.config.loaded; u.local == nil || u.local.fingerprint != c.Fingerprint {
		return c.Target
	}
	return u.local.publicURL
}

// useToken connects with a token. It leaves u.server.Status nil unless the token is an operator's.
func (u *setupLogin) useToken(ctx context.Context, token, refreshToken string) (err error) {
	u.conn.close()
	u.conn.client, u.server.Status = nil, nil
	u.config.loaded.Token, u.config.loaded.RefreshToken = token, refreshToken
	if u.server.API, err = u.conn.api(); err != nil {
		return err
	}
	if err := u.server.API.System.Available(ctx); err != nil {
		return withAction(err, `check that the server runs, such as with "systemctl status pleiad" on its machine`)
	}
	if token == "" {
		return nil
	}
	status, err := lookup.SetupStatus(ctx, u.server.API, u.clusterType)
	switch {
	case err == nil && mayOperate(status):
		u.server.Status = status
	case err != nil && types.AsError(err).Code.Status() != http.StatusUnauthorized:
		return err
	}
	return nil
}

// saveLoaded stores the server, the login, the tenant and the project for later commands. A token
// from the environment stays there.
func (cf *contextFile) saveLoaded() error {
	if cf.getenv("PLEIAD_TOKEN") != "" {
		return nil
	}
	return cf.change(func(c *config) { *c = *cf.loaded })
}

func (u *setupLogin) EnsureAdministrator(ctx context.Context) (err error) {
	defer restoreOnError(&err, &u.loginChoice, u.loginChoice)
	auth, err := u.server.API.Auth.Info(ctx)
	if err != nil {
		return err
	}
	loggedIn := u.server.Status != nil
	switch {
	case auth.SetupRequired && loggedIn && u.admin == "" && !u.prompt.interactive:
		u.out.say("Skipped without --admin: nobody can sign in to the web page yet")
	case auth.SetupRequired:
		err = u.createAdministrator(ctx)
	case !loggedIn || u.adminPassword != "":
		err = u.logIn(ctx)
	default:
		u.out.say("%s", u.server.SkipText(types.SetupAdministrator))
	}
	if err != nil {
		return err
	}
	if err := u.config.saveLoaded(); err != nil {
		return err
	}
	if u.local != nil && u.config.loaded.Token == u.local.token {
		u.out.say("Your context file has a copy of admin.token. To replace it with a login of your own, run \"pleiad target login --username NAME\".")
	}
	return nil
}

func (u *setupLogin) createAdministrator(ctx context.Context) error {
	if u.server.Status == nil {
		if err := u.checkLink(ctx); err != nil {
			return err
		}
	}
	proposed := u.caller
	if policy.ValidateName("", proposed) != nil {
		proposed = ""
	}
	err := u.prompt.ask(question{flag: "admin", prompt: "Name of the first administrator", value: &u.admin, fallback: proposed})
	if err != nil {
		return err
	}
	if err := policy.ValidateName("the name", u.admin); err != nil { // before the user types a password twice
		return err
	}
	if u.adminPassword == "" {
		u.out.say("The password must have at least %d characters.", minPassword)
		if u.adminPassword, err = readNewPassword(u.session, "", "admin-password-file"); err != nil {
			return err
		}
	}
	token := u.link.token
	if u.server.Status != nil {
		link, err := u.server.API.NewSetupLink(ctx)
		if err != nil {
			return err
		}
		token = link.Token
	}
	if _, err := u.server.API.Setup(ctx, types.SetupSpec{Token: token, Name: u.admin, Password: u.adminPassword}); err != nil {
		return err
	}
	u.out.say("Created administrator %s", u.admin)
	return u.logIn(ctx)
}

// checkLink refuses a link that no longer works, before the user has typed a password.
func (u *setupLogin) checkLink(ctx context.Context) error {
	if u.link.token == "" {
		if !u.prompt.interactive {
			return cmp.Or(u.noAccess, usagef("the server has no administrator; pass its setup link with --link-file"))
		}
		if err := u.askForLink(); err != nil {
			return err
		}
	}
	return u.server.API.CheckSetupLink(ctx, u.link.token)
}

func (u *setupLogin) logIn(ctx context.Context) error {
	err := u.prompt.ask(question{
		prompt: "Name of an administrator", value: &u.admin, fallback: u.config.loaded.Username,
		missing: `the server already has an administrator; log in with "pleiad target login", or pass --admin and --admin-password-file`,
	})
	if err != nil {
		return err
	}
	if u.adminPassword == "" {
		if u.adminPassword, err = u.prompt.readSecret("", "admin-password-file", "Password of "+u.admin); err != nil {
			return err
		}
	}
	t, err := u.server.API.Auth.Login(ctx, types.LoginSpec{Username: u.admin, Password: u.adminPassword})
	if err != nil {
		return err
	}
	if err := u.useToken(ctx, t.AccessToken, t.RefreshToken); err != nil {
		return err
	}
	if u.server.Status == nil {
		return errors.New(u.admin + " has no role on the system; only an administrator can set it up")
	}
	u.config.loaded.Username = u.admin
	u.out.say("Logged in as %s", u.admin)
	return nil
}
