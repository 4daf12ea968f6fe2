package devbox

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"strings"
)

// userName is the tenant's user. She contributes to the project, and has no other role.
const userName = "ada"

// asUser returns options whose commands use the user's own context file.
func (o *Options) asUser() *Options {
	return &Options{Dir: o.path(userName), Exe: o.Exe, Out: o.Out}
}

// user creates the tenant's user and grants her role, unless that was done before.
func (o *Options) user(ctx context.Context) error {
	users, err := o.list(ctx, "user", "list")
	if err != nil {
		return err
	}
	if ada := o.asUser(); !users.has("name", userName) {
		if err := errors.Join(os.MkdirAll(ada.Dir, 0o700), os.WriteFile(ada.path("password"), []byte(rand.Text()+"\n"), 0o600)); err != nil {
			return err
		}
		if err := o.run(ctx, "user", "create", userName, "--password-file", ada.path("password")); err != nil {
			return err
		}
	}
	bindings, err := o.list(ctx, "access", "list", "project/web")
	if err != nil || bindings.has("principal", userName) {
		return err
	}
	return o.run(ctx, "access", "grant", userName, "contributor", "project/web")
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
