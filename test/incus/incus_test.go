package incus

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/devbox"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/test/uplink"
)

const bridge = "plincus0"

// box is the directory of a devbox.
type box string

// run runs a program in the devbox's environment, and returns its output.
func (b box) run(t *testing.T, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "PLEIAD_CONFIG="+b.path("config.json"), "PATH="+b.path("bin")+":"+os.Getenv("PATH"),
		"INCUS_DIR="+b.path("h0", "lxd"), "INCUS_CONF="+b.path("incus"), "KUBECONFIG="+b.path("demo.kubeconfig"))
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func (b box) path(elem ...string) string { return filepath.Join(string(b), filepath.Join(elem...)) }

func TestCluster(t *testing.T) {
	pleiad, image := os.Getenv("PLEIAD"), os.Getenv("PLEIAD_NODE_IMAGE")
	if pleiad == "" || image == "" {
		t.Fatal("PLEIAD or PLEIAD_NODE_IMAGE is not set: run this test with `make test-incus`")
	}
	lxdtest.RemoveDaemons(t, bridge)
	const address = "100.64.217.1/24"
	if err := uplink.Block(bridge, netip.MustParsePrefix(address)); err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("/var/tmp", "plincus") // the paths of t.TempDir are too long for sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(devbox.Down(context.Background(), dir, t.Output()), uplink.Unblock(bridge)); err != nil {
			t.Error(err)
		}
	})
	b := box(dir)
	up := []string{"devbox", "up", "--dir", dir, "--image", image, "--bridge", bridge, "--address", address, "--port", "17443"}
	t.Setenv(lxdhost.KindVariable, string(lxdhost.Incus))
	t.Log(b.run(t, pleiad, up...))
	t.Log(b.run(t, pleiad, "host", "check", "host-0"))
	if hosts := b.run(t, pleiad, "host", "list", "-o", "json"); !strings.Contains(hosts, `"incus `) {
		t.Errorf("got hosts %s, want one with Incus", hosts)
	}
	kubectl := b.path("bin", "kubectl")
	b.run(t, kubectl, "wait", "--for=condition=Available", "deployments", "--all", "--all-namespaces", "--timeout=5m")
	if nodes := b.run(t, kubectl, "get", "nodes"); strings.Count(nodes, " Ready ") != 3 {
		t.Errorf("got nodes\n%s\nwant three that are Ready", nodes)
	}

	// The devbox has room for a second cluster, even on two cores.
	t.Log(b.run(t, pleiad, "cluster", "create", "-n", "second", "-k", "KUBERNETES", "-c", "2", "--dry-run"))

	t.Setenv(lxdhost.KindVariable, "")
	b.run(t, pleiad, up...) // fails if it tries to change the daemon to LXD
	b.run(t, pleiad, "-n", "cluster", "delete", "demo")
	if left := b.run(t, "incus", "list", "--format", "csv"); left != "" {
		t.Errorf("got instances %s, want none after the cluster was deleted", left)
	}
}
