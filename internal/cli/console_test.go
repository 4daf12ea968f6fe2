package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
)

// console runs command lines with a home directory of its own.
type console struct {
	t    *testing.T
	home string
	env  map[string]string
}

// newConsole returns a console without a context file.
func newConsole(t *testing.T) *console {
	home := t.TempDir()
	return &console{t, home, map[string]string{"HOME": home, "XDG_CONFIG_HOME": filepath.Join(home, "config")}}
}

// loggedIn returns a console that is logged in to the server. Its current tenant is
// acme and its current project is web.
func loggedIn(t *testing.T, s *testServer) *console {
	t.Helper()
	c := newConsole(t)
	context := kit.Config{
		Login:  serverlogin.Login{Target: s.url, Fingerprint: s.fingerprint, Token: testToken},
		Tenant: &kit.Ref{ID: tenantID, Name: "acme"}, Project: &kit.Ref{ID: projectID, Name: "web"},
	}
	if err := context.Save(c.configPath()); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *console) configPath() string {
	return filepath.Join(c.home, "config", "pleiad", "config.json")
}

// mustRun runs a command line that has to succeed, and returns its output.
func (c *console) mustRun(stdin string, args ...string) string {
	c.t.Helper()
	stdout, stderr, code := c.run(stdin, args...)
	if code != ExitOK {
		c.t.Fatalf("pleiad %s: got exit %d, want 0: %s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// run runs a command line and returns its output and its exit code.
func (c *console) run(stdin string, args ...string) (stdout, stderr string, code int) {
	c.t.Helper()
	return c.runWith(strings.NewReader(stdin), args...)
}

func (c *console) runWith(stdin io.Reader, args ...string) (stdout, stderr string, code int) {
	c.t.Helper()
	var out, errs strings.Builder
	code = Run(c.t.Context(), Env{
		Stdin: stdin, Stdout: &out, Stderr: &errs, Version: "test",
		Getenv: func(name string) string { return c.env[name] },
	}, args)
	return out.String(), errs.String(), code
}

// config returns the content of the context file.
func (c *console) config() kit.Config {
	c.t.Helper()
	loaded, err := kit.LoadConfig(c.configPath())
	if err != nil {
		c.t.Fatal(err)
	}
	return loaded
}

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
