package cli

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// newInstallation is a real server without any objects. Its hosts and nodes are simulated.
type newInstallation struct {
	dir, url, fingerprint string
	// image and password are files.
	image, password string
	// nodesFail makes all steps of nodes fail.
	nodesFail atomic.Bool
}

const adminPassword = "tulip river lantern"

// addressedFleet is a fleet whose hosts know the addresses of their network, except for host "plain".
type addressedFleet struct{ *sim.Fleet }

func (f addressedFleet) Inspect(ctx context.Context, t hypervisor.Target) (report model.HostReport, err error) {
	if _, _, err := f.Connect(ctx, t); err != nil {
		return report, err
	}
	report.Findings = []model.Finding{{Check: "login", Severity: model.SeverityOK, Message: "the host accepts the server"}}
	report.Networks = []model.HostNetwork{{Name: "vmnet", Address: "100.64.30.1/24", Gateway: "100.64.30.1"}}
	switch t.Address {
	case "plain":
		report.Networks = []model.HostNetwork{{Name: "vmnet"}}
	case "full":
		report.Findings = []model.Finding{{Check: "space", Severity: model.SeverityError, Message: "the datastore is full"}}
	}
	return report, nil
}

// startInstallation takes what a trial node costs, if anything.
func startInstallation(t *testing.T, trialCost ...string) *newInstallation {
	t.Helper()
	files := t.TempDir()
	in := &newInstallation{dir: t.TempDir(), image: writeNodeImage(t, files), password: writeFile(t, filepath.Join(files, "password"), adminPassword+"\n")}
	var controller atomic.Pointer[control.Controller]
	nodes := &simnode.Nodes{
		Dial: func(context.Context) (simnode.Controller, error) { return controller.Load().Nodes, nil },
		Do: func(context.Context, bootstrap.Bootstrap, plan.Step) error {
			if in.nodesFail.Load() {
				return &simnode.Failure{Cause: "the disk is full"}
			}
			return nil
		},
	}
	fleet := sim.New()
	fleet.Agent, fleet.TrialCost = nodes.Run, strings.Join(trialCost, "")
	for _, name := range []string{"rack1", "plain", "full"} {
		fleet.AddHost(name, sim.DefaultFacts(16, 64<<30, 1<<40))
	}
	ctx, stop := context.WithCancel(context.Background())
	ready, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- server.Run(ctx, server.Options{
			DataDir: in.dir, Listen: "127.0.0.1:0", Advertise: []string{"127.0.0.1"}, UnsafeNoFsync: true, DrainTimeout: time.Second,
			Kinds: kind.NewRegistry(kubernetes.Kind{}), Connectors: hypervisor.Connectors{"sim": addressedFleet{fleet}},
			Logger: slog.New(slog.DiscardHandler), Version: "test", Started: controller.Store,
			Ready: func(address, fingerprint string) {
				in.url, in.fingerprint = "https://"+address, fingerprint
				close(ready)
			},
		})
	}()
	select {
	case <-ready:
	case err := <-ended:
		stop()
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		fleet.Close()
	})
	return in
}

func writeNodeImage(t *testing.T, dir string) string {
	t.Helper()
	content := strings.Repeat("root file system", 1<<12)
	payload, err := archive.DescribeReader(strings.NewReader(content), "lxd/rootfs.squashfs", archive.LXDSquashfs)
	if err != nil {
		t.Fatal(err)
	}
	wrapped, err := archive.Wrap(archivetest.Manifest("v1.37.1"), payload, strings.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	image, err := io.ReadAll(wrapped)
	if err != nil {
		t.Fatal(err)
	}
	return writeFile(t, filepath.Join(dir, "node image.tar"), string(image))
}

// elsewhere returns a console on a machine without a server.
func elsewhere(t *testing.T) *console {
	c := newConsole(t)
	c.env["PLEIAD_SERVER_CONFIG"], c.env["PLEIAD_DATA_DIR"] = os.DevNull, t.TempDir()
	return c
}

// here returns a console on the server's machine.
func (in *newInstallation) here(t *testing.T) *console {
	c := elsewhere(t)
	c.env["PLEIAD_DATA_DIR"] = in.dir
	return c
}

// withToken returns a console that is logged in with admin.token.
func (in *newInstallation) withToken(t *testing.T) *console {
	c := elsewhere(t)
	c.mustRun("", "target", "set", in.url, "--fingerprint", in.fingerprint)
	c.mustRun("", "target", "login", "--token-file", filepath.Join(in.dir, "admin.token"))
	return c
}

// setupLine returns a complete command line for a script, with further flags.
func (in *newInstallation) setupLine(more ...string) []string {
	return append([]string{"-n", "setup", "--admin", "ada", "--admin-password-file", in.password, "--host-address", "rack1", "--image", in.image}, more...)
}

// wantAll fails the test unless a text contains all the parts.
func wantAll(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got\n%s\nwant %q in it", got, part)
		}
	}
}

// mustFail runs a command line that has to fail, and returns its error.
func (c *console) mustFail(stdin string, args ...string) string {
	c.t.Helper()
	stdout, stderr, code := c.run(stdin, args...)
	if code == ExitOK {
		c.t.Fatalf("pleiad %s: got exit 0 and %q, want an error", strings.Join(args, " "), stdout)
	}
	return stderr
}
