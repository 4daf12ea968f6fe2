package lxdhost_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
)

// TestUpAndDown starts two daemons on one bridge with a container on each, and checks that
// Down removes everything.
func TestUpAndDown(t *testing.T) {
	image := lxdtest.BuildImage(t)
	checkMachine := machineState(t)
	first := lxdtest.StartHost(t, "100.64.212.1/24")
	if !first.Started || first.Fingerprint == "" || first.PoolDriver == "" {
		t.Errorf("got %+v, want a started daemon with a fingerprint and a pool", first.Daemon)
	}

	again, err := lxdhost.Up(t.Context(), first.Config, nil)
	if err != nil {
		t.Fatal(err)
	}
	if again.Started || again.PID != first.PID || again.Fingerprint != first.Fingerprint {
		t.Errorf("second Up: got %+v, want the running daemon %+v", again, first.Daemon)
	}
	if found, err := lxdhost.Find(t.Context(), first.Config.Dir); err != nil || found.PID != first.PID {
		t.Errorf("find: got %+v, %v, want PID %d", found, err, first.PID)
	}
	other := first.Config
	other.HTTPSAddress = "127.0.0.1:1"
	if _, err := lxdhost.Up(t.Context(), other, nil); err == nil || !strings.Contains(err.Error(), "different settings") {
		t.Errorf("Up with different settings: got error %v", err)
	}
	overlapping := first.Config
	overlapping.Dir, overlapping.Bridge = t.TempDir(), "pltestx"
	if _, err := lxdhost.Up(t.Context(), overlapping, nil); err == nil || !strings.Contains(err.Error(), "overlaps") {
		t.Errorf("Up with an overlapping network: got error %v", err)
	}
	overlapping.Bridge = first.Config.Bridge
	if _, err := lxdhost.Up(t.Context(), overlapping, nil); err == nil || !strings.Contains(err.Error(), first.Config.Dir) {
		t.Errorf("Up with the bridge of another daemon: got error %v, want that daemon's directory in it", err)
	}

	second := lxdtest.StartSecond(t, first)
	if got, err := lxdhost.Users(first.Config.Bridge); err != nil || !slices.Equal(got, []string{first.Config.Dir, second.Config.Dir}) {
		t.Errorf("got users %q and error %v, want both daemons", got, err)
	}
	a := runVM(t, first, image, "100.64.212.10")
	b := runVM(t, second, image, "")
	checkReachable(t, a)
	checkReachable(t, b)

	// Remove the first daemon while the second still has a container on its bridge.
	for _, h := range []lxdtest.Host{first, second} {
		checkRemoved := findTraces(t, h)
		if err := lxdhost.Down(t.Context(), h.Config.Dir, nil); err != nil {
			t.Fatal(err)
		}
		checkRemoved(t)
		if err := lxdhost.Down(t.Context(), h.Config.Dir, nil); err != nil {
			t.Errorf("second Down: %v", err)
		}
		if _, err := lxdhost.Find(t.Context(), h.Config.Dir); !errors.Is(err, lxdhost.ErrNotRunning) {
			t.Errorf("find after Down: got error %v, want %v", err, lxdhost.ErrNotRunning)
		}
	}
	checkMachine(t)
}

// TestCrash kills the daemon. Its container must keep running, and Up must restart the daemon.
// After a second kill, Down must remove everything without the daemon's help.
func TestCrash(t *testing.T) {
	image := lxdtest.BuildImage(t)
	checkMachine := machineState(t)
	host := lxdtest.StartHost(t, "100.64.213.1/24")
	address := runVM(t, host, image, "100.64.213.10")
	kill(t, host.Daemon)
	if _, err := lxdhost.Find(t.Context(), host.Config.Dir); !errors.Is(err, lxdhost.ErrNotRunning) {
		t.Errorf("find after a crash: got error %v, want %v", err, lxdhost.ErrNotRunning)
	}
	again, err := lxdhost.Up(t.Context(), host.Config, func(s string) { t.Log(s) })
	if err != nil {
		t.Fatal(err)
	}
	if !again.Started || again.PID == host.PID || again.Fingerprint != host.Fingerprint {
		t.Errorf("got %+v, want a new process of the daemon %+v", again, host.Daemon)
	}
	checkReachable(t, address)
	kill(t, again)
	checkRemoved := findTraces(t, host)
	if err := lxdhost.Down(t.Context(), host.Config.Dir, nil); err != nil {
		t.Fatal(err)
	}
	checkRemoved(t)
	checkMachine(t)
}

// TestDownIsCareful checks that Down refuses directories that may not be ours.
func TestDownIsCareful(t *testing.T) {
	dir := t.TempDir()
	if err := lxdhost.Down(t.Context(), filepath.Join(dir, "nothing"), nil); err != nil {
		t.Errorf("a missing directory: %v", err)
	}
	if err := os.Mkdir(filepath.Join(dir, "lxd"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := lxdhost.Down(t.Context(), dir, nil); err == nil {
		t.Error("Down accepted a directory without a state file")
	}
	if err := os.WriteFile(filepath.Join(dir, "state.json"), []byte(`{"config":{"Dir":"/elsewhere"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := lxdhost.Down(t.Context(), dir, nil); err == nil {
		t.Error("Down accepted a directory with the state of another one")
	}
	if _, err := os.Stat(filepath.Join(dir, "lxd")); err != nil {
		t.Errorf("Down changed a directory that it refused: %v", err)
	}
}

// runVM starts a container and returns its address.
func runVM(t *testing.T, h lxdtest.Host, image lxdtest.Image, address string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	d, _, err := lxd.Connector{}.Connect(ctx, hypervisor.Target{Address: "unix:" + h.Socket})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	part := func(b []byte) hypervisor.Part {
		return hypervisor.Part{Reader: bytes.NewReader(b), Size: int64(len(b))}
	}
	id := uuid.NewString()
	err = d.EnsureImage(ctx, hypervisor.Image{ID: id, SHA256: image.SHA256}, func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"lxd-metadata": part(image.Metadata), "lxd-squashfs": part(image.Squashfs)}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	spec := hypervisor.VMSpec{ID: id, Name: "box", ImageID: id, Networks: []model.VMNetwork{{Network: h.Config.Bridge, IPAddress: address}}}
	if _, err := d.CreateVM(ctx, spec); err != nil {
		t.Fatal(err)
	}
	if err := d.StartVM(ctx, id); err != nil {
		t.Fatal(err)
	}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		vm, err := d.VM(ctx, id)
		if err != nil {
			t.Fatal(err)
		}
		if len(vm.Addresses) > 0 {
			return vm.Addresses[0]
		}
		select {
		case <-ctx.Done():
			t.Fatal("timed out waiting for the container's address")
		case <-tick.C:
		}
	}
}

// checkReachable checks that a container answers: it must refuse connections to a closed port.
func checkReachable(t *testing.T, address string) {
	t.Helper()
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(address, "9"), 10*time.Second)
	if err == nil {
		conn.Close()
	}
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("connect to the container at %s: got error %v, want %v", address, err, syscall.ECONNREFUSED)
	}
}

func kill(t *testing.T, d *lxdhost.Daemon) {
	t.Helper()
	p, err := os.FindProcess(d.PID)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	// In this test it is a child process, which would remain as a zombie.
	if _, err := p.Wait(); err != nil {
		t.Fatal(err)
	}
}

// findTraces finds what a host has on the machine, and returns a check that all of it is gone.
// It ignores other hosts, as other tests and people may use LXD on this machine.
func findTraces(t *testing.T, h lxdtest.Host) func(t *testing.T) {
	t.Helper()
	dir := h.Config.Dir
	names, err := os.ReadDir(filepath.Join(dir, "lxd", "containers"))
	if err != nil {
		t.Fatal(err)
	}
	links := linksOn(t, h.Config.Bridge)
	look := func() map[string][]string {
		found := map[string][]string{}
		found["mounts"], err = lxdhost.MountsUnder(dir)
		if err != nil {
			t.Fatal(err)
		}
		found["processes"] = grepFiles(t, "/proc/[0-9]*/cmdline", dir+"/")
		found["loop devices"] = grepFiles(t, "/sys/block/loop*/loop/backing_file", dir+"/")
		if _, err := os.Stat(dir); err == nil {
			found["files"] = []string{dir}
		}
		for _, n := range names {
			groups, err := filepath.Glob("/sys/fs/cgroup/*/lxc.*." + n.Name())
			if err != nil {
				t.Fatal(err)
			}
			found["control groups"] = append(found["control groups"], groups...)
		}
		if h.Config.CreateBridge {
			rules, err := exec.Command("nft", "list", "ruleset").Output()
			if err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(string(rules)) {
				if strings.Contains(line, h.Config.Bridge) {
					found["firewall rules"] = append(found["firewall rules"], line)
				}
			}
			interfaces := append([]string{h.Config.Bridge}, links...)
			for _, name := range interfaces {
				if _, err := net.InterfaceByName(name); err == nil {
					found["interfaces"] = append(found["interfaces"], name)
				}
			}
		}
		return found
	}
	if before := look(); len(before["mounts"]) == 0 || len(before["processes"]) == 0 || len(before["files"]) == 0 ||
		(h.Config.CreateBridge && (len(before["firewall rules"]) == 0 || len(before["interfaces"]) < 2)) {
		t.Fatalf("got %v, want traces of every sort", before)
	}
	return func(t *testing.T) {
		t.Helper()
		for what, list := range look() {
			if len(list) > 0 {
				t.Errorf("got %s %q after Down, want none", what, list)
			}
		}
	}
}

func linksOn(t *testing.T, bridge string) []string {
	t.Helper()
	ends, err := filepath.Glob("/sys/class/net/" + bridge + "/brif/*")
	if err != nil {
		t.Fatal(err)
	}
	for i := range ends {
		ends[i] = filepath.Base(ends[i])
	}
	return ends
}

func grepFiles(t *testing.T, pattern, text string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(files, func(f string) bool {
		data, err := os.ReadFile(f)
		return err != nil || !bytes.Contains(data, []byte(text))
	})
}

// machineState reads the settings that daemons on a machine share, and returns a check that they
// are unchanged. The check does nothing if others have, or had, a daemon or a bridge.
func machineState(t *testing.T) func(t *testing.T) {
	t.Helper()
	look := func() (state string, alone bool) {
		if _, err := os.Stat(lxdhost.MachineDir); err == nil || lxdhost.OtherUsers() != "" {
			return "", false
		}
		mounts, err := lxdhost.MountsUnder("/var/lib/lxcfs")
		if err != nil {
			t.Fatal(err)
		}
		state = fmt.Sprint(mounts)
		for _, f := range []string{"/proc/sys/net/ipv4/ip_forward", "/proc/sys/fs/inotify/max_user_instances"} {
			data, err := os.ReadFile(f)
			if err != nil {
				t.Fatal(err)
			}
			state += fmt.Sprintf(" %s=%s", f, bytes.TrimSpace(data))
		}
		return state, true
	}
	before, alone := look()
	return func(t *testing.T) {
		t.Helper()
		if after, still := look(); alone && still && after != before {
			t.Errorf("got machine settings %s, want those from before: %s", after, before)
		}
	}
}

// TestMissingBridge starts a daemon on a bridge that does not exist.
func TestMissingBridge(t *testing.T) {
	if testing.Short() {
		t.Skip("needs LXD")
	}
	dir, err := os.MkdirTemp("", "pllxd")
	if err != nil {
		t.Fatal(err)
	}
	c := lxdhost.Config{Dir: dir, Bridge: "plnothere", Address: netip.Prefix{}}
	if _, err := lxdhost.Up(t.Context(), c, nil); err == nil || !strings.Contains(err.Error(), "bridge plnothere does not exist") {
		t.Errorf("got error %v, want one that names the bridge", err)
	}
	// Down must also remove a daemon that did not start completely.
	if err := lxdhost.Down(t.Context(), dir, nil); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got error %v for %s after Down, want %v", err, dir, os.ErrNotExist)
	}
}
