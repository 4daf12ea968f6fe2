package e2e

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/uplink"
)

// box is a devbox for one test. It does not disturb other devboxes on the machine.
type box struct {
	dir, pleiad, image, swarmImage string

	site

	serverFlags []string
	// config is the context file of a user. It is empty for the administrator.
	config string
	// excused has parts of the messages of conditions that awaitHealthy ignores.
	excused []string
}

// env returns a variable that `make e2e` sets.
func env(t *testing.T, name string) string {
	t.Helper()
	v := os.Getenv(name)
	if v == "" {
		t.Fatalf("%s is not set: run these tests with `make e2e`", name)
	}
	return v
}

// newBox starts a server with two hosts, an image, a subnet and a project.
func newBox(t *testing.T, serverFlags ...string) *box {
	t.Helper()
	b := &box{
		pleiad: env(t, "PLEIAD"), image: env(t, "PLEIAD_NODE_IMAGE"), swarmImage: env(t, "PLEIAD_SWARM_IMAGE"),
		site: claimSite(t),
	}
	b.removeLeftovers(t)
	b.dir = filepath.Join(fastDir(t), "box")
	b.confine(t)
	t.Cleanup(func() {
		b.logFailure(t)
		b.down(t)
	})
	b.serverFlags = serverFlags
	startBox(t, b)
	return b
}

// startBox brings up a box that is down, and adds the tests' flavors.
func startBox(t *testing.T, b *box) {
	t.Helper()
	b.up(t)
	// LXD pins a VM with at most one CPU to a core, and our daemons would all pick the same one.
	b.run(t, time.Minute, "flavor", "create", "-n", "small", "-k", "vm", "-c", "vm.cpu 1.25 COUNT, vm.memory 1.5 GB")
	b.run(t, time.Minute, "flavor", "create", "-n", "tiny", "-k", "vm", "-c", "vm.cpu 0.75 COUNT, vm.memory 1.5 GB")
}

// removeLeftovers removes the box of a test that was killed, because it still has the bridge.
func (b *box) removeLeftovers(t *testing.T) {
	t.Helper()
	daemons := must(lxdhost.Users(b.bridge))
	if len(daemons) == 0 {
		return
	}
	dir := filepath.Dir(daemons[0])
	t.Logf("removing the devbox that an earlier test left in %s", dir)
	b.run(t, 5*time.Minute, "devbox", "down", "--dir", dir)
	_ = unix.Unmount(filepath.Dir(dir), unix.MNT_DETACH) // it is not always in memory
	check(t, os.Remove(filepath.Dir(dir)))
}

// fastDir returns a temporary directory, in memory if the machine has enough. Nodes read and write
// tens of gigabytes during a test, and a busy disk would make them miss their deadlines.
// Only one box at a time gets the memory, because it may fill most of it.
func fastDir(t *testing.T) string {
	t.Helper()
	const enoughMemory = 20 << 30
	dir := must(os.MkdirTemp("/var/tmp", "pl")) // the paths of LXD's sockets must be short
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	check(t, os.Chmod(dir, 0o711)) // containers must reach their files

	var machine unix.Sysinfo_t
	check(t, unix.Sysinfo(&machine))
	fits := uint64(machine.Totalram)*uint64(machine.Unit) >= enoughMemory && !*databases // their data is too large

	if fits && claim(t, "ple2e-memory") {
		check(t, unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=711,size=75%"))
		t.Cleanup(func() { check(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	}
	return dir
}

// confine keeps the packets of the box's two subnets on this machine.
func (b *box) confine(t *testing.T) {
	t.Helper()
	check(t, uplink.Block(b.bridge, netip.PrefixFrom(b.address.Addr(), 23)))
	t.Cleanup(func() { check(t, uplink.Unblock(b.bridge)) })
}

// logFailure shows what the server, its clusters and the machine were doing if the test has failed.
func (b *box) logFailure(t *testing.T) {
	t.Helper()
	if !t.Failed() {
		return
	}
	if log, err := os.ReadFile(filepath.Join(b.dir, "server.log")); err == nil {
		t.Logf("end of the server's log:\n%s", tail(log, 2000))
	}
	var clusters []model.Cluster
	if out, _, err := b.try(t, time.Minute, "cluster", "list", "-o", "json"); err == nil && json.Unmarshal([]byte(out), &clusters) == nil {
		for _, c := range clusters {
			t.Logf("cluster %s is %s: %v", c.Name, c.State, c.Conditions)
		}
	}
	for _, resource := range []string{"cpu", "io", "memory"} {
		if pressure, err := os.ReadFile("/proc/pressure/" + resource); err == nil {
			t.Logf("pressure on %s:\n%s", resource, pressure)
		}
	}
}

func (b *box) up(t *testing.T) string {
	t.Helper()
	return b.run(t, 10*time.Minute, append([]string{"devbox", "up", "--dir", b.dir, "--hosts", "2", "--bridge", b.bridge,
		"--address", b.address.String(), "--port", strconv.Itoa(b.port), "--image", b.image, "--cluster", "", "--"}, b.serverFlags...)...)
}

func (b *box) down(t *testing.T) {
	t.Helper()
	b.run(t, 5*time.Minute, "devbox", "down", "--dir", b.dir)
	if _, err := os.Stat(b.dir); err == nil {
		t.Errorf("devbox down left %s", b.dir)
	}
	if out, err := exec.Command("ip", "link", "show", b.bridge).CombinedOutput(); err == nil {
		t.Errorf("devbox down left the bridge: %s", out)
	}
}

// try runs a pleiad command and returns its output.
func (b *box) try(t *testing.T, timeout time.Duration, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	if t.Context().Err() != nil { // cleaning up
		ctx, cancel = context.WithTimeout(context.Background(), timeout)
	}
	defer cancel()
	asked := args
	if args[0] != "devbox" && !slices.Contains(args, "-o") {
		asked = append([]string{"-n"}, args...) // the output for scripts
	}
	cmd := exec.CommandContext(ctx, b.pleiad, asked...)
	cmd.Env = append(os.Environ(), "PLEIAD_CONFIG="+cmp.Or(b.config, filepath.Join(b.dir, "config.json")))
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	began := time.Now()
	err = cmd.Run()
	if took := time.Since(began); took > 2*time.Second { // do not log the many quick reads
		t.Logf("pleiad %s: %.1f s", strings.Join(args, " "), took.Seconds())
	}
	return out.String(), errOut.String(), err
}

func (b *box) run(t *testing.T, timeout time.Duration, args ...string) string {
	t.Helper()
	stdout, stderr, err := b.try(t, timeout, args...)
	if err != nil {
		t.Fatalf("pleiad %s: %v\n%s\n%s", strings.Join(args, " "), err, tail([]byte(stdout), 4000), stderr)
	}
	return stdout
}

// refuse runs a command that must fail with an error that contains want.
func (b *box) refuse(t *testing.T, want string, args ...string) {
	t.Helper()
	stdout, stderr, err := b.try(t, 2*time.Minute, args...)
	if err == nil {
		t.Errorf("pleiad %s succeeded, want an error:\n%s", strings.Join(args, " "), stdout)
	} else if !strings.Contains(stderr, want) {
		t.Errorf("pleiad %s: got\n%s\nwant %q in it", strings.Join(args, " "), stderr, want)
	}
}

// get decodes a command's JSON.
func get[T any](t *testing.T, b *box, args ...string) T {
	t.Helper()
	var v T
	out := b.run(t, time.Minute, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		t.Fatalf("pleiad %s: %v in\n%s", strings.Join(args, " "), err, out)
	}
	return v
}

// kube runs kubectl against a cluster.
func (b *box) kube(t *testing.T, cluster string, args ...string) string {
	t.Helper()
	out, err := b.tryKube(t, cluster, "", args...)
	if err != nil {
		t.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// tryKube runs kubectl with a new kubeconfig.
func (b *box) tryKube(t *testing.T, cluster, stdin string, args ...string) (string, error) {
	t.Helper()
	return b.kubectl(t, b.kubeconfig(t, cluster), stdin, args...)
}

// kubeconfig writes a kubeconfig and returns its path.
func (b *box) kubeconfig(t *testing.T, cluster string, flags ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	b.run(t, time.Minute, append([]string{"cluster", "kubeconfig", cluster, "--file", path}, flags...)...)
	return path
}

func (b *box) kubectl(t *testing.T, config, stdin string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(b.dir, "bin", "kubectl"), append([]string{"--kubeconfig", config}, args...)...)
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(b.pleiad)+":"+os.Getenv("PATH")) // kubeconfigs run pleiad
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// instances returns the names of the instances that LXD lists on a host.
func (b *box) instances(t *testing.T, host int) string {
	t.Helper()
	return strings.TrimSpace(b.lxc(t, host, "list", "--format", "csv", "-c", "n"))
}

// lxc runs LXD's own client on a host.
func (b *box) lxc(t *testing.T, host int, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "lxc", args...)
	cmd.Env = append(os.Environ(), "LXD_DIR="+b.hostDir(host))
	var errOut bytes.Buffer
	cmd.Stderr = &errOut
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("lxc %s: %v\n%s", strings.Join(args, " "), err, &errOut)
	}
	return string(out)
}

// hostDir returns the directory of a host's LXD daemon, which contains its socket.
func (b *box) hostDir(host int) string {
	return filepath.Join(b.dir, fmt.Sprintf("h%d", host), "lxd")
}

// eventually polls until ok reports true, for states that offer no event to wait for. Each
// poll starts processes that compete with the clusters for CPU, so it slows down over time.
func eventually(t *testing.T, what string, timeout time.Duration, ok func() (bool, string)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for pause := 200 * time.Millisecond; ; pause = min(pause*5/4, 2*time.Second) {
		done, state := ok()
		if done {
			return
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			t.Fatalf("timed out after %s waiting until %s; last state: %s", timeout, what, state)
		}
	}
}

func tail(b []byte, n int) string {
	if len(b) > n {
		return fmt.Sprintf("…%s", b[len(b)-n:])
	}
	return string(b)
}
