// Package lxdtest gives tests a real LXD daemon and an image that boots within a second.
//
// Both need root and the Debian packages lxd, squashfs-tools and nftables. Tests that use
// them fail if these are missing. Only -short skips them. With PLEIAD_DEVBOX_DAEMON=incus, the
// daemon is Incus. To test another version, put its program first on the PATH.
package lxdtest

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
	"github.com/pleiad/pleiad/internal/testutil/programtest"
)

//go:embed tinyinit
var tinyinit embed.FS

// Image is an LXD image in two parts.
type Image struct {
	Metadata, Squashfs []byte
	// SHA256 is the checksum of both parts, hexadecimal.
	SHA256 string
}

// BuildImage builds the image whose only program is tinyinit.
func BuildImage(t testing.TB) Image {
	t.Helper()
	if testing.Short() {
		t.Skip("needs LXD")
	}
	dir := t.TempDir()
	root := filepath.Join(dir, "root")
	for _, d := range []string{"dev", "proc", "sys", "run", "tmp", "etc", "sbin"} {
		if err := os.MkdirAll(filepath.Join(root, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	programtest.Build(t, tinyinit, "tinyinit", filepath.Join(root, "sbin", "init"))
	squashfs := filepath.Join(dir, "root.squashfs")
	run(t, exec.Command("mksquashfs", root, squashfs, "-comp", "gzip", "-Xcompression-level", "1", "-all-root", "-no-progress"))
	data, err := os.ReadFile(squashfs)
	if err != nil {
		t.Fatal(err)
	}
	image := Image{Metadata: metadata(t), Squashfs: data}
	sum := sha256.Sum256(append(bytes.Clone(image.Metadata), data...))
	image.SHA256 = hex.EncodeToString(sum[:])
	return image
}

func metadata(t testing.TB) []byte {
	t.Helper()
	machine := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]
	// The test's name makes the content unique, so that tests that run in parallel do not share an image.
	content := fmt.Sprintf("architecture: %s\ncreation_date: 1\nproperties:\n  description: %s\n", machine, t.Name())
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	if err := w.WriteHeader(&tar.Header{Name: "metadata.yaml", Mode: 0o644, Size: int64(len(content))}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(content)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// Host is a daemon that runs for one test.
type Host struct {
	*lxdhost.Daemon
	Config lxdhost.Config
}

// StartHost starts a daemon with its own bridge, and removes both when the test ends.
// bridge is the address of the bridge, such as 100.64.210.1/24. Tests that can run in
// parallel must use different networks.
func StartHost(t testing.TB, bridge string) Host {
	t.Helper()
	return start(t, withBridge(bridge), parentDir())
}

func withBridge(bridge string) lxdhost.Config {
	prefix := netip.MustParsePrefix(bridge)
	a := prefix.Addr().As4()
	return lxdhost.Config{Bridge: fmt.Sprintf("pltest%d", a[2]), CreateBridge: true, Address: prefix}
}

// StartIncus is like StartHost, but always starts Incus.
func StartIncus(t testing.TB, bridge string) Host {
	t.Helper()
	c := withBridge(bridge)
	c.Kind = lxdhost.Incus
	return start(t, c, parentDir())
}

// StartSecond starts a daemon on the bridge of another one.
func StartSecond(t testing.TB, first Host) Host {
	t.Helper()
	return start(t, lxdhost.Config{Kind: first.Kind, Bridge: first.Config.Bridge}, parentDir())
}

func start(t testing.TB, c lxdhost.Config, parent string) Host {
	t.Helper()
	if testing.Short() {
		t.Skip("needs LXD")
	}
	if c.CreateBridge {
		RemoveDaemons(t, c.Bridge)
	}
	// The paths of t.TempDir are too long for sockets.
	dir, err := os.MkdirTemp(parent, "pllxd")
	if err != nil {
		t.Fatal(err)
	}
	c.Dir, c.HTTPSAddress, c.PoolSize = dir, porttest.Loopback(t), cmp.Or(c.PoolSize, 2<<30)
	t.Cleanup(func() {
		if t.Failed() {
			showLogs(t, dir)
		}
		// The test's context has already ended.
		if err := lxdhost.Down(context.Background(), dir, nil); err != nil {
			t.Errorf("remove the test's LXD: %v", err)
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	d, err := lxdhost.Up(t.Context(), c, func(s string) { t.Log(s) })
	if err != nil {
		t.Fatalf("start LXD: %v", err)
	}
	return Host{Daemon: d, Config: c}
}

// RemoveDaemons removes a bridge and the daemons on it, which a test that was killed leaves behind.
func RemoveDaemons(t testing.TB, bridge string) {
	t.Helper()
	dirs, err := lxdhost.Users(bridge)
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range slices.Backward(dirs) {
		t.Logf("removing the daemon that an earlier test left in %s", dir)
		if err := lxdhost.Down(t.Context(), dir, nil); err != nil {
			t.Fatal(err)
		}
	}
}

// parentDir returns where to create a daemon's directory: in memory if there is enough.
// LXD cannot start a VM if a commit to its database takes half a minute, which happens
// on a disk that other tests keep busy.
func parentDir() string {
	const memory, enough = "/dev/shm", 8 << 30
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memory, &fs); err != nil || int64(fs.Bavail)*fs.Bsize < enough {
		return ""
	}
	return memory
}

// showLogs copies the ends of a daemon's log files to the test's log before they are deleted.
func showLogs(t testing.TB, dir string) {
	files, err := filepath.Glob(filepath.Join(dir, "lxd", "logs", "*", "lxc.log"))
	if err != nil {
		t.Error(err)
	}
	for _, name := range append(files, filepath.Join(dir, "lxd", "daemon.log")) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Error(err)
		}
		t.Logf("%s ends with\n%s", name, text[max(0, len(text)-4096):])
	}
}

func run(t testing.TB, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
