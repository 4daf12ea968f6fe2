//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/server/localserver"
	"github.com/pleiad/pleiad/internal/server/settings"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// unit plays systemd for a server that runs inside the test.
type unit struct {
	t      *testing.T
	dir    string
	socket *net.UnixConn
	output *os.File
}

func newUnit(t *testing.T) *unit {
	u := &unit{t: t, dir: t.TempDir()}
	var err error
	u.socket, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(u.dir, "notify")})
	succeed(t, err)
	u.output, err = os.Create(filepath.Join(u.dir, "output"))
	succeed(t, err)
	t.Cleanup(func() { _, _ = u.socket.Close(), u.output.Close() })
	t.Setenv("NOTIFY_SOCKET", filepath.Join(u.dir, "notify"))
	t.Setenv(settings.FileVariable, filepath.Join(u.dir, "server.yaml"))
	u.configure("")
	return u
}

func (u *unit) write(name, content string) {
	succeed(u.t, os.WriteFile(filepath.Join(u.dir, name), []byte(content), 0o600))
}

func (u *unit) configure(more string) {
	u.write("server.yaml", "data-dir: data\nlisten: 127.0.0.1:0\nadvertise: 127.0.0.1\n"+more)
}

func (u *unit) run(ctx context.Context, args ...string) int {
	return cli.Run(ctx, cli.Env{Stdin: strings.NewReader(""), Stdout: u.output, Stderr: u.output}, args, commands()...)
}

// start runs the server until the test ends, and checks its notifications.
func (u *unit) start(args ...string) {
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan int, 1)
	go func() { exited <- u.run(ctx, append([]string{"server"}, args...)...) }()
	u.t.Cleanup(func() {
		cancel()
		if code := <-exited; code != cli.ExitOK {
			u.t.Fatalf("got exit code %d and\n%s", code, u.printed(""))
		}
		u.await("STOPPING=1")
	})
	u.await("READY=1")
}

func (u *unit) await(pattern string) {
	u.t.Helper()
	succeed(u.t, u.socket.SetReadDeadline(time.Now().Add(2*time.Minute)))
	message := make([]byte, 1024)
	n, err := u.socket.Read(message)
	if err != nil || !regexp.MustCompile(pattern).Match(message[:n]) {
		u.t.Fatalf("got the notification %q, %v; want %s", message[:n], err, pattern)
	}
}

func (u *unit) reload(status string) {
	u.t.Helper()
	succeed(u.t, syscall.Kill(os.Getpid(), syscall.SIGHUP))
	u.await(`RELOADING=1\nMONOTONIC_USEC=\d+`)
	u.await("READY=1\nSTATUS=" + status)
}

func (u *unit) printed(pattern string) string {
	u.t.Helper()
	text, err := os.ReadFile(u.output.Name())
	if err != nil || !regexp.MustCompile(pattern).Match(text) {
		u.t.Fatalf("got the output\n%s\n%v; want %s", text, err, pattern)
	}
	return string(text)
}

func TestServiceReloads(t *testing.T) {
	u := newUnit(t)
	t.Setenv("JOURNAL_STREAM", "1:2") // inherited, as in a desktop's terminal
	u.start("--audit-max-entries", "5000")
	u.printed(`\n  https://127.0.0.1:\d+/setup#\S{20}`)
	local, err := localserver.Find(os.Getenv)
	succeed(t, err)
	api, err := client.New(client.Options{Endpoints: []string{local.URL}, CAFingerprint: local.Fingerprint})
	succeed(t, err)
	defer api.Close()
	expectProvider := func() {
		t.Helper()
		if info, err := api.Auth.Info(t.Context()); err != nil || len(info.Providers) != 1 {
			t.Fatalf("got %+v, %v; want one provider", info, err)
		}
	}

	u.write("providers.yaml", "oidc: {sso: {issuer: 'https://127.0.0.1:1', clientId: pleiad}}")
	u.configure("identity-providers: providers.yaml\nbackup-limit: 3\naudit-max-entries: 6000")
	u.reload("serving$")
	expectProvider()
	u.printed(`need a restart","settings":\["backup-limit"\]`)

	u.configure("identity-provider: providers.yaml")
	u.reload(".*failed")
	expectProvider()
	u.printed(`cannot reload.*server.yaml:4: unknown key`)
}

func TestSetupLinkStaysOutOfTheJournal(t *testing.T) {
	u := newUnit(t)
	var stat syscall.Stat_t
	succeed(t, syscall.Stat(u.output.Name(), &stat))
	t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", stat.Dev, stat.Ino))
	u.start("--log-level", "debug")
	file := filepath.Join(u.dir, "data", "setup.link")
	link, err := os.ReadFile(file)
	succeed(t, err)
	_, token, _ := strings.Cut(strings.TrimSpace(string(link)), "#")
	if journal := u.printed(regexp.QuoteMeta(file)); strings.Contains(journal, token) {
		t.Errorf("the journal has the token %q:\n%s", token, journal)
	}
}

func TestCommandsReadTheSettings(t *testing.T) {
	u := newUnit(t)
	expect := func(code int, pattern string, args ...string) {
		t.Helper()
		if got := u.run(t.Context(), args...); got != code {
			t.Errorf("%q: got exit code %d, want %d", args, got, code)
		}
		u.printed(pattern + `.*\n$`)
	}
	expect(cli.ExitOK, "are valid", "server", "--check")
	u.configure("log-level: loud")
	expect(cli.ExitError, "server.yaml:4: log-level: must be debug, info, warn or error", "server")
	u.configure("seel-key: x")
	expect(cli.ExitError, `did you mean "seal-key"`, "server")
	expect(cli.ExitOK, "are valid", "server", "--check", "--config", os.DevNull)
	u.write("damaged.key", "x")
	u.configure("seal-key: damaged.key")
	expect(cli.ExitError, "damaged.key", "restore", os.DevNull)
	if _, err := os.Stat(filepath.Join(u.dir, "data")); err == nil {
		t.Error("a refused command created the data directory")
	}
}

// The package's file explains every setting, and each of its examples is valid.
func TestPackagedSettings(t *testing.T) {
	content, err := os.ReadFile("../../deploy/package/server.yaml")
	succeed(t, err)
	active := regexp.MustCompile(`(?m)^#([a-z])`).ReplaceAllString(string(content), "$1")
	new(serverSettings).flags().VisitAll(func(f *pflag.Flag) {
		if !strings.Contains(active, "\n"+f.Name+": ") {
			t.Errorf("deploy/package/server.yaml does not mention %s", f.Name)
		}
	})
	u := newUnit(t)
	u.write("server.yaml", active)
	succeed(t, fill(new(serverSettings).flags(), ""))
}
