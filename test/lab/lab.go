// Package lab runs the daemons and scripts of a test in one directory, with the same variables.
package lab

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/process"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

// Lab is a directory that is removed when its test ends.
type Lab struct {
	Dir string
	// Values are the variables of files and scripts. They start as IP, DIR, PASSWORD and the ports.
	Values   map[string]string
	testdata fs.FS
}

// New reserves a port on ip for each name, and PLEIAD_PORT.
func New(t *testing.T, testdata fs.FS, ip string, ports ...string) *Lab {
	t.Helper()
	if os.Getenv("PLEIAD") == "" {
		t.Fatal("PLEIAD is not set: run these tests with their make target")
	}
	l := &Lab{Dir: t.TempDir(), testdata: testdata}
	l.Values = map[string]string{"IP": ip, "DIR": l.Dir, "PASSWORD": rand.Text()[:16]}
	for _, name := range append(ports, "PLEIAD_PORT") {
		_, l.Values[name], _ = net.SplitHostPort(porttest.On(t, ip))
	}
	return l
}

// At returns the address of a port that New has reserved.
func (l *Lab) At(port string) string { return net.JoinHostPort(l.Values["IP"], l.Values[port]) }

// Render copies files of testdata to the directory. It fills in their variables, except in scripts.
func (l *Lab) Render(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		text, err := fs.ReadFile(l.testdata, "testdata/"+name)
		Check(t, err)
		if filepath.Ext(name) != ".sh" {
			text = []byte(os.Expand(string(text), func(name string) string { return l.Values[name] }))
		}
		Check(t, os.WriteFile(filepath.Join(l.Dir, name), text, 0o600))
	}
}

func (l *Lab) environment() []string {
	env := []string{
		"HOME=" + l.Dir, "LC_ALL=C.UTF-8", "PATH=/usr/sbin:/usr/bin:/sbin:/bin:" + filepath.Dir(os.Getenv("PLEIAD")),
		"PLEIAD_SERVER_CONFIG=" + os.DevNull, "PLEIAD_CONFIG=" + filepath.Join(l.Dir, "pleiad.json"),
	}
	for name, value := range l.Values {
		env = append(env, name+"="+value)
	}
	return env
}

// Start runs a daemon until the test ends. Its output is in NAME.log.
func (l *Lab) Start(t *testing.T, name string, argv ...string) {
	t.Helper()
	log := filepath.Join(l.Dir, name+".log")
	daemon, err := process.Start(log, l.environment(), append([]string{"env", "--chdir", l.Dir}, argv...)...)
	Check(t, err)
	t.Cleanup(func() {
		if err := daemon.Stop(context.Background(), syscall.SIGTERM, 10*time.Second); err != nil {
			t.Error(err)
		}
		if text, _ := os.ReadFile(log); t.Failed() {
			t.Logf("end of the log of %s:\n%s", name, text[max(0, len(text)-3000):])
		}
	})
}

// Shell runs a script, and returns its output.
func (l *Lab) Shell(t *testing.T, script string, args ...string) string {
	t.Helper()
	out, err := l.Try(script, args...)
	Check(t, err)

	return out
}

// Try is Shell for other goroutines than the test's own.
func (l *Lab) Try(script string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()

	cmd := exec.CommandContext(ctx, "sh", append([]string{"-exc", script, "sh"}, args...)...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = l.Dir, l.environment(), &stderr, time.Minute
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s%s", err, out, &stderr)
	}

	return strings.TrimSpace(string(out)), nil
}

// StartPleiad starts a server on ip. Scripts are then its administrator, in a project.
func (l *Lab) StartPleiad(t *testing.T, ip string) {
	t.Helper()
	address := net.JoinHostPort(ip, l.Values["PLEIAD_PORT"])
	l.Start(t, "pleiad", os.Getenv("PLEIAD"), "server", "--data-dir", "server", "--listen", address, "--advertise", ip, "--allow-local-containers", "--ready-file", "ready")
	l.Shell(t, `timeout 120 sh -c 'until [ -s ready ]; do sleep 0.1; done'
		pleiad -n target set https://$1 --fingerprint $(cat ready)
		pleiad -n target login --token-file server/admin.token
		pleiad -n tenant create acme --limits 'vm 10'
		pleiad -n tenant set acme
		pleiad -n project create web --percent 100
		pleiad -n project set web`, address)
}

// AwaitAgent waits until the agent of a node has registered, and shows an address in a shell.
func (l *Lab) AwaitAgent(t *testing.T, node, address string) {
	t.Helper()
	Await(t, "the agent to register", 15*time.Minute, func() bool { return strings.Contains(l.Shell(t, "cat pleiad.log"), "node registered") })
	Await(t, "the agent to answer", 15*time.Minute, func() bool {
		return strings.Contains(l.Shell(t, "pleiad -n node shell $1 -- ip -brief address </dev/null || true", node), address)
	})
}

// CreateBridge creates a bridge with a tap device for one emulated machine, whose packets stay on it.
func CreateBridge(t *testing.T, bridge, tap, prefix string) {
	t.Helper()
	ip := func(args string) error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		return exec.CommandContext(ctx, "ip", strings.Fields(args)...).Run()
	}
	remove := func() { _, _ = ip("link delete "+tap), ip("link delete "+bridge) } // they exist only after a run
	remove()
	t.Cleanup(remove)
	for _, args := range []string{
		"link add " + bridge + " address 02:69:72:6f:00:01 up type bridge", "address add " + prefix + " dev " + bridge,
		"tuntap add " + tap + " mode tap", "link set " + tap + " up master " + bridge,
	} {
		Check(t, ip(args))
	}
	Check(t, os.WriteFile("/proc/sys/net/ipv4/conf/"+bridge+"/forwarding", []byte("0"), 0o600))
}

// Await polls a system that has no events to wait for.
func Await(t *testing.T, what string, limit time.Duration, done func() bool) {
	t.Helper()
	for timeout := time.After(limit); !done(); {
		select {
		case <-time.After(limit / 600): // slowly, to leave the CPUs to an emulated machine
		case <-timeout:
			t.Fatalf("timed out after %s waiting for %s", limit, what)
		}
	}
}

// Check ends the test if err is not nil.
func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Mentions expects texts within got.
func Mentions(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("got this, want %q in it:\n%s", want, got)
		}
	}
}

// Refused expects an error with a code, a next action and a text.
func Refused(t *testing.T, err error, code model.Code, text string) {
	t.Helper()
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != code || e.Action == "" {
		t.Errorf("got error %v, want code %s, %q and a next action", err, code, text)
		return
	}
	Mentions(t, e.Message+" "+e.Action, text)
}
