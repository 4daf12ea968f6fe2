package devbox

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/pleiad/pleiad/internal/cli/workstation"
)

// userName is the tenant's user. She contributes to the project, and has no other role.
const userName = "ada"

// account is a local user with the role that the description grants.
type account struct{ name, role string }

var accounts = []account{{userName, "contributor"}, {"grace", "administrator"}}

// asUser returns options whose commands use the user's own context file.
func (o *Options) asUser() *Options {
	return &Options{Dir: o.path(userName), Exe: o.Exe, Out: o.Out}
}

// user creates a user, unless that was done before.
func (o *Options) user(ctx context.Context, a account) error {
	users, err := o.list(ctx, "user", "list")
	if err != nil {
		return err
	}
	if file := o.path(a.name, "password"); !users.has("name", a.name) {
		if err := errors.Join(os.MkdirAll(o.path(a.name), 0o700), os.WriteFile(file, []byte(rand.Text()+"\n"), 0o600)); err != nil {
			return err
		}
		if err := o.run(ctx, "user", "create", a.name, "--password-file", file); err != nil {
			return err
		}
	}
	return nil
}

// showNext says how to sign in, and gives one line that uses the cluster from any shell. It prints
// no passwords, because the output often ends up in logs.
func (o *Options) showNext(st state, image nodeImage) {
	o.say("\nThe web page is at %s (your browser will warn about the devbox's own CA).", st.URL)
	for _, a := range accounts {
		o.say("  Sign in as %s (%s) with the password in %s", a.name, a.role, o.path(a.name, "password"))
	}

	if os.Getenv("SUDO_USER") != "" {
		o.say("\nOnly root can read these files and use the devbox from a shell, so run 'sudo -i' first.")
	}
	if o.Cluster == "" {
		return
	}

	devbox := workstation.Quote(o.Exe) + " devbox"
	if o.Dir != DefaultDir {
		devbox += " --dir " + workstation.Quote(o.Dir)
	}

	use := "pleiad cluster show " + o.Cluster
	if image.example != "" {
		use = fmt.Sprintf(`eval "$(pleiad cluster env %s)" && %s`, o.Cluster, image.example)
	}

	o.say("\nUse the cluster %s:", o.Cluster)
	o.say(`  eval "$(%s env)" && %s`, devbox, use)
}

// showUser logs the user in and shows what she may do, and then what the administrator sees
// of it. It does nothing if she has logged in before.
func (o *Options) showUser(ctx context.Context, st state) error {
	ada := o.asUser()
	if ada.quiet(ctx, io.Discard, "project", "get") == nil {
		return nil
	}
	sum, err := os.ReadFile(o.readyFile())
	if err != nil {
		return err
	}
	o.say("\nThe tenant's side, with PLEIAD_CONFIG=%s:", configFile(ada.Dir))
	for _, args := range [][]string{
		{"target", "set", st.URL, "--fingerprint", strings.TrimSpace(string(sum))},
		{"target", "login", "--username", userName, "--password-file", ada.path("password")},
		{"tenant", "set", "demo"},
		{"project", "set", "web"},
		{"cluster", "list"},
		{"auth", "can-i", "use", "cluster/" + o.Cluster},
	} {
		if err := ada.run(ctx, args...); err != nil {
			return err
		}
	}
	if ada.run(ctx, "host", "list") != nil {
		o.say("That refusal is intended: %s works in her project and does not manage hosts.", userName)
	}
	o.say("\nThe administrator's side:")
	return o.run(ctx, "audit", "list", "--user", userName)
}
