package cli

import (
	"encoding/json"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/internal/cli/setupcmd"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestSetupFromFlags(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c, operator := in.here(t), in.withToken(t)
	objects := func() (all string) {
		for _, noun := range []string{"user", "host", "subnet", "image", "tenant"} {
			all += operator.mustRun("", "-n", noun, "list")
		}
		return all
	}
	half := writeFile(t, filepath.Join(c.home, "half.tar"), readFile(t, in.image)[:30_000])
	short := writeFile(t, filepath.Join(c.home, "short"), "secret")
	for want, flags := range map[string][]string{
		"requires --host-address and --image":  {"--host-address=", "--image="},
		"is incomplete":                        {"--image", half},
		"use a node image":                     {"--image", in.password},
		"at least 12 characters":               {"--admin-password-file", short},
		"--admin-password-file":                {"--admin-password-file="},
		"--cluster must be 1 to 63":            {"--cluster", "my cluster"},
		"--host-driver must be one of sim":     {"--host-driver", "kvm"},
		"nowhere":                              {"--host-address", "nowhere"},
		"the datastore is full":                {"--host-address", "full"},
		"pass --cidr":                          {"--host-address", "plain"},
		"--network must be one of vmnet":       {"--network", "br7"},
		"--range must be in 100.64.30.0/24":    {"--range", "100.64.31.10-100.64.31.20"},
		"--cidr must be an IPv4 network":       {"--cidr", "100.64.30.1/24"},
		"--cpu-overcommit must be 1 to 64":     {"--cpu-overcommit", "0.5"},
		"--add-on must be one of none":         {"--add-on", "ingres"},
		"not a kubeconfig":                     {"--kubeconfig", short},
		"not a setup link":                     {"--link-file", short},
		"flag: must be 0 or more":              {"--worker-count=-1"},
		"--range must not end before it start": {"--range", "100.64.30.20-100.64.30.10"},
	} {
		wantAll(t, c.mustFail("", in.setupLine(flags...)...), want)
		if got := objects(); got != "" {
			t.Fatalf("%v: got objects\n%s\nwant none after a refusal", flags, got)
		}
	}

	// The quota is too small for the cluster, so the first run stops at its last step.
	wantAll(t, c.mustFail("", in.setupLine("--limits", "vm 1 COUNT")...), "quota")
	before := objects()
	first := strings.Fields(c.mustRun("", in.setupLine("--worker-count", "0")...))
	wantAll(t, c.mustRun("", "-n", "cluster", "list"), first[0], "first", "READY")
	wantAll(t, c.mustRun("", "-n", "auth", "whoami"), "ada")
	wantAll(t, readFile(t, filepath.Join(c.home, ".kube", "config")), "current-context: ada@first", "command: pleiad", first[0])

	var again setupcmd.SetupResult
	if err := json.Unmarshal([]byte(c.mustRun("", "setup", "-o", "json")), &again); err != nil || again.ClusterID != first[0] {
		t.Errorf("got %+v, %v; want cluster %s again", again, err, first[0])
	}
	if got := objects(); got != before {
		t.Errorf("got objects\n%s\nwant those of the first run\n%s", got, before)
	}
	if got := c.mustRun("", "system", "status"); strings.Contains(got, "not complete") {
		t.Errorf("got\n%s\nwant nothing missing", got)
	}
	wantAll(t, c.mustFail("", "setup", "link"), "SetupNotRequired")

	c.mustRun("", "target", "logout")
	c.mustRun(adminPassword+"\n", "target", "login")
	wantAll(t, c.mustRun("", "-n", "auth", "whoami"), "ada")
}

func TestSetupAsksOnAnotherMachine(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	link := strings.TrimSpace(in.here(t).mustRun("", "setup", "link"))
	c := elsewhere(t)
	wantAll(t, c.mustFail(in.url+"/setup#wrong\nyes\nn\n", "setup"), "SetupLinkInvalid")

	in.nodesFail.Store(true)
	answers := []string{
		link, "yes",
		"ada", "short", "short", "y", "ada", adminPassword, adminPassword,
		"", "nowhere", "", "secret", "y", "", "plain", "", "secret", // the driver, the address, the user and the password
		"", "100.64.31.0/24", "100.64.31.10-100.64.31.99", "100.64.31.1", "",
		"missing.tar", "y", in.image,
		"acme", "", "demo", "2", "n",
	}
	stdout, stderr, code := c.run(strings.Join(answers, "\n")+"\n", "setup")
	if code != ExitError {
		t.Fatalf("got exit %d, want %d\n%s\n%s", code, ExitError, stdout, stderr)
	}
	wantAll(t, stderr, "at least 12 characters", "the host accepts the server", "missing.tar", "the disk is full", "continues from here")
	if token := link[strings.Index(link, "#"):]; strings.Contains(stdout+stderr, token) || strings.Contains(stdout+stderr, adminPassword) {
		t.Errorf("got a secret in\n%s\n%s", stdout, stderr)
	}

	in.nodesFail.Store(false)
	wantAll(t, c.mustRun("", "setup"), "Using tenant acme", "Resumed cluster", "kubectl get nodes")
	wantAll(t, c.mustRun("", "cluster", "show", "demo"), "READY", "3 of 3 nodes ready", "100.64.31.")

	other, file := elsewhere(t), writeFile(t, filepath.Join(c.home, "link"), "Open this link:\r\n  "+link+"\r\n")
	flags := []string{"-n", "setup", "--link-file", file, "--fingerprint", in.fingerprint}
	wantAll(t, other.mustFail("", flags...), "already has an administrator")
	other.mustRun("", append(flags, "--admin", "ada", "--admin-password-file", in.password)...)
}

func TestSetupOffersTheHostsSubnet(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := loggedIn(t, newTestServer(t))
	c.env["PLEIAD_SERVER_CONFIG"], c.env["PLEIAD_DATA_DIR"] = os.DevNull, in.dir
	line := append(in.setupLine("--host-password-file", in.password, "--cluster=")[1:], "--tenant", "acme", "--project", "web")
	c.mustRun("n\n", line...)
	if got := c.config().Token; got != testToken {
		t.Errorf("got token %q, want the login at the other server to stay", got)
	}
	wantAll(t, c.mustRun("y\n\n100.64.30.50-100.64.30.60\n100.64.30.2\n", line...), "pleiad cluster create")
	wantAll(t, c.mustRun("", "subnet", "show", "vmnet"), "100.64.30.0/24", "100.64.30.50 to 100.64.30.60", "100.64.30.1\n", "100.64.30.2\n")
}

func TestSetupContinuesManualWork(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := in.withToken(t)
	c.mustRun("", "-n", "host", "create", "--address", "plain")
	c.mustRun("", "-n", "image", "create", in.image, "--name", "mine")
	c.mustRun("", "-n", "deployment", "disable-cluster-type")
	c.mustRun("", "-n", "tenant", "create", "acme")
	c.mustRun("", "-n", "resource-ticket", "create", "--name", "gold", "--limits", "vm 9 COUNT")
	line := []string{"-n", "setup", "--admin", "ada", "--admin-password-file", in.password}
	wantAll(t, c.mustFail("", line...), "pass --cidr")
	if got := c.mustRun("", "-n", "user", "list"); got != "" {
		t.Errorf("got users %q, want none after a refusal", got)
	}
	c.mustRun("", append(line, "--cidr", "100.64.32.0/24")...)
	wantAll(t, c.mustRun("", "project", "show", "main"), "gold")
	wantAll(t, c.mustRun("", "cluster", "show", "first"), "READY", "100.64.32.")
}

// TestSetupUnderSudo runs the test's program again, because setup gives up root for good.
func TestSetupUnderSudo(t *testing.T) {
	if line := os.Getenv("SETUP_LINE"); line != "" {
		os.Exit(Run(t.Context(), Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}, strings.Split(line, "\n")))
	}
	t.Parallel()
	nobody, err := user.Lookup("nobody")
	if os.Geteuid() != 0 || err != nil {
		t.Skip("needs root and the user nobody")
	}
	in := startInstallation(t)
	home, err := os.MkdirTemp("", "setup-") // others cannot enter the parent of t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	if err := os.Chmod(home, 0o777); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ sudoCommand, owner string }{{os.Args[0] + " -n setup", nobody.Uid}, {"/bin/bash", "0"}} {
		files := []string{filepath.Join(home, test.owner, "config.json"), filepath.Join(home, test.owner, "kubeconfig")}
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSetupUnderSudo$")
		cmd.Env = []string{
			"SETUP_LINE=" + strings.Join(in.setupLine(), "\n"), "PLEIAD_CONFIG=" + files[0], "KUBECONFIG=" + files[1],
			"PLEIAD_SERVER_CONFIG=" + os.DevNull, "PLEIAD_DATA_DIR=" + in.dir,
			"SUDO_UID=" + nobody.Uid, "SUDO_GID=" + nobody.Gid, "SUDO_COMMAND=" + test.sudoCommand,
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for _, file := range files {
			var stat syscall.Stat_t
			if err := syscall.Stat(file, &stat); err != nil || strconv.Itoa(int(stat.Uid)) != test.owner {
				t.Errorf("sudo %s: got owner %d of %s, %v; want %s", test.sudoCommand, stat.Uid, file, err, test.owner)
			}
		}
	}
}

// TestMessagesOfANewServer follows an operator who does not use setup.
func TestMessagesOfANewServer(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := in.withToken(t)
	commands := []string{"pleiad host create", "pleiad subnet create", "pleiad image create", "pleiad tenant create", "pleiad project create"}
	dryRun := strings.Fields("-n cluster create --name demo --type kubernetes --dry-run")
	fails := func(line string, want ...string) {
		t.Helper()
		wantAll(t, c.mustFail("", strings.Fields(line)...), want...)
	}
	wantAll(t, c.mustRun("", "system", "status"), append(commands, "pleiad setup link", "\nserver ")...)
	if got := c.mustRun("", "-n", "system", "status"); !strings.HasPrefix(got, "READY\nphoton-controller\tREADY\t\n") || strings.Contains(got, "pleiad") {
		t.Errorf("got %q, want the output for scripts to stay as it is", got)
	}
	wantAll(t, c.mustFail("", dryRun...), commands...)
	fails("target login", "pleiad setup")
	fails("cluster list", "pleiad tenant create NAME --limits")
	fails("-n deployment enable-cluster-type", "no node image", "pleiad image create")
	fails("-n subnet create --name nodes", "pleiad host create")
	fails("host create --driver kvm --address rack1", "--driver must be one of sim")

	c.mustRun("", "tenant", "create", "acme", "--limits", "vm 9 COUNT")
	fails("cluster list", "pleiad project create NAME --percent")
	fails("-n project create web", "--percent or --limits")
	c.mustRun("", "-n", "project", "create", "web", "--percent", "100")
	wantAll(t, c.mustFail("", dryRun...), commands[:3]...)
	fails("-n cluster create --name demo --type kubernetes --disk-size 1", "--disk-size must be")

	c.mustRun("", "-n", "host", "create", "--name", "rack1", "--address", "rack1", "--cpu-overcommit", "2")
	fails("-n subnet create --name nodes", "networks vmnet")
	fails("-n subnet create --name nodes -p vmnet --cidr 100.64.30.0/24 --range 100.64.9.1-100.64.9.9", "the start of --range must be")
	c.mustRun("", "user", "create", "ada", "--password-file", in.password)
	wantAll(t, c.mustRun("", "access", "grant", "ada", "administrator", "system"), "Changed the roles on the installation")

	overcommit := func(want, line string, show ...string) {
		t.Helper()
		c.mustRun("", strings.Fields(line)...)
		_, got, _ := strings.Cut(c.mustRun("", show...), "CPU overcommit:")
		if strings.TrimSpace(got) != want {
			t.Errorf("after %s: got %q, want %q", line, got, want)
		}
	}
	overcommit("4 (default)", "deployment list", "deployment", "show")
	overcommit("2", "deployment update --cpu-overcommit 6.5", "host", "show", "rack1")
	overcommit("6.5 (the installation's setting)", "host update rack1 --cpu-overcommit 0", "host", "show", "rack1")
	fails("host update rack1 --cpu-overcommit 100", "--cpu-overcommit must be 1 to 64")
}
