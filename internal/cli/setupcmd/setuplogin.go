package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/accesscmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/cli/wizard"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// setupLogin implements wizard.Login. It finds the server, creates its first administrator, and
// logs in.
type setupLogin struct {
	*kit.Session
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
	current, err := u.Config.Load()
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
			if err := u.Prompt.Confirm(fmt.Sprintf("set up %s and forget your login at %s", server.Target, current.Target)); err != nil {
				return nil, err
			}
		}
		*current = server
	case !slices.Contains(current.Servers(), server.Target):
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
	u.Out.Say("Setting up the server at %s", u.publicURL())
	return &u.server, nil
}

// chooseServer prefers the server of a link, then that of this machine, then the target.
func (u *setupLogin) chooseServer(ctx context.Context, current kit.Config) (_ kit.Config, err error) {
	switch {
	case u.link.target != "":
	case u.local != nil && !u.Config.Overridden():
		return kit.Config{Login: serverlogin.Login{Target: u.local.url, Fingerprint: u.local.fingerprint}}, nil
	case current.Target != "":
		return current, nil
	case u.noAccess != nil:
		return kit.Config{}, u.noAccess
	case !u.Prompt.Interactive:
		return kit.Config{}, kit.WithAction(kit.Usagef("this machine has no server, and no target is set: %v", u.noServer), "pass the server's setup link with --link-file; "+noServerAdvice)
	default:
		fmt.Fprintf(u.Env.Stderr, "This machine has no server: %v.\n%s.\n", u.noServer, kit.Capitalized(noServerAdvice))
		fmt.Fprintln(u.Env.Stderr, `If yours is elsewhere and has an administrator, press Ctrl+C and run "pleiad target set URL".`)
		if err := u.askForLink(); err != nil {
			return kit.Config{}, err
		}
	}
	pin, err := accesscmd.TrustServer(ctx, u.Session, u.link.target, u.fingerprint, false)
	return kit.Config{Login: serverlogin.Login{Target: u.link.target, Fingerprint: pin}}, err
}

func (u *setupLogin) askForLink() error {
	text, err := u.Prompt.ReadSecret("", "link-file", "Setup link that the server printed (hidden)")
	if err == nil {
		u.link, err = parseSetupLink(text)
	}
	return err
}

func sameInstallation(a, b kit.Config) bool {
	return a.Fingerprint == b.Fingerprint && (a.Fingerprint != "" || a.Target == b.Target)
}

// publicURL returns the server's URL for people.
func (u *setupLogin) publicURL() string {
	if c := u.Config.Loaded; u.local == nil || u.local.fingerprint != c.Fingerprint {
		return c.Target
	}
	return u.local.publicURL
}

// useToken connects with a token. It leaves u.server.Status nil unless the token is an operator's.
func (u *setupLogin) useToken(ctx context.Context, token, refreshToken string) (err error) {
	u.Conn.Close()
	u.Conn.Client, u.server.Status = nil, nil
	u.Config.Loaded.Token, u.Config.Loaded.RefreshToken = token, refreshToken
	if u.server.API, err = u.Conn.API(); err != nil {
		return err
	}
	if err := u.server.API.System.Available(ctx); err != nil {
		return kit.WithAction(err, `check that the server runs, such as with "systemctl status pleiad" on its machine`)
	}
	if token == "" {
		return nil
	}
	status, err := lookup.SetupStatus(ctx, u.server.API, u.clusterType)
	switch {
	case err == nil && kit.MayOperate(status):
		u.server.Status = status
	case err != nil && types.AsError(err).Code.Status() != http.StatusUnauthorized:
		return err
	}
	return nil
}

func (u *setupLogin) EnsureAdministrator(ctx context.Context) (err error) {
	defer restoreOnError(&err, &u.loginChoice, u.loginChoice)
	auth, err := u.server.API.Auth.Info(ctx)
	if err != nil {
		return err
	}
	loggedIn := u.server.Status != nil
	switch {
	case auth.SetupRequired && loggedIn && u.admin == "" && !u.Prompt.Interactive:
		u.Out.Say("Skipped without --admin: nobody can sign in to the web page yet")
	case auth.SetupRequired:
		err = u.createAdministrator(ctx)
	case !loggedIn || u.adminPassword != "":
		err = u.logIn(ctx)
	default:
		u.Out.Say("%s", u.server.SkipText(types.SetupAdministrator))
	}
	if err != nil {
		return err
	}
	if err := u.Config.SaveLoaded(); err != nil {
		return err
	}
	if u.local != nil && u.Config.Loaded.Token == u.local.token {
		u.Out.Say("Your context file has a copy of admin.token. To replace it with a login of your own, run \"pleiad target login --username NAME\".")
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
	err := u.Prompt.Ask(kit.Question{Flag: "admin", Prompt: "Name of the first administrator", Value: &u.admin, Fallback: proposed})
	if err != nil {
		return err
	}
	if err := policy.ValidateName("the name", u.admin); err != nil { // before the user types a password twice
		return err
	}
	if u.adminPassword == "" {
		u.Out.Say("The password must have at least %d characters.", minPassword)
		if u.adminPassword, err = accesscmd.ReadNewPassword(u.Session, "", "admin-password-file"); err != nil {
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
	u.Out.Say("Created administrator %s", u.admin)
	return u.logIn(ctx)
}

// checkLink refuses a link that no longer works, before the user has typed a password.
func (u *setupLogin) checkLink(ctx context.Context) error {
	if u.link.token == "" {
		if !u.Prompt.Interactive {
			return cmp.Or(u.noAccess, kit.Usagef("the server has no administrator; pass its setup link with --link-file"))
		}
		if err := u.askForLink(); err != nil {
			return err
		}
	}
	return u.server.API.CheckSetupLink(ctx, u.link.token)
}

func (u *setupLogin) logIn(ctx context.Context) error {
	err := u.Prompt.Ask(kit.Question{
		Prompt: "Name of an administrator", Value: &u.admin, Fallback: u.Config.Loaded.Username,
		Missing: `the server already has an administrator; log in with "pleiad target login", or pass --admin and --admin-password-file`,
	})
	if err != nil {
		return err
	}
	if u.adminPassword == "" {
		if u.adminPassword, err = u.Prompt.ReadSecret("", "admin-password-file", "Password of "+u.admin); err != nil {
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
	u.Config.Loaded.Username = u.admin
	u.Out.Say("Logged in as %s", u.admin)
	return nil
}
