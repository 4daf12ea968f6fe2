package lxdhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/base/process"
)

// machineDir holds the registry of daemons. A reboot clears it, along with everything it describes.
const machineDir = "/run/pleiad-lxdhost"

const (
	lxcfsMount    = "/var/lib/lxcfs"
	sysctlForward = "net/ipv4/ip_forward" // LXD turns it on for a NAT bridge
)

// nodeLimits are the minimums of the kernel limits that cluster nodes share with the machine.
var nodeLimits = map[string]int64{
	"fs/inotify/max_user_instances": 1024,
	"net/core/wmem_default":         8 << 20, // limits the number of firewall rules in one update
}

// machine describes what all our daemons on this machine share.
type machine struct {
	// Users are the directories of the daemons.
	Users []string `json:"users"`
	// LXCFS is the lxcfs that we started; zero if the machine already had one.
	LXCFS process.Process `json:"lxcfs"`
	// Before has the kernel settings from before our first daemon.
	Before map[string]string `json:"before"`
	// Set has the values of the kernel settings that we changed.
	Set map[string]string `json:"set"`
}

// withMachine locks the shared registry, runs change on it, and saves it. It saves even if
// change fails, so that partial changes can be undone.
func withMachine(change func(*machine) error) error {
	lock, err := lockMachine()
	if err != nil {
		return err
	}
	defer lock.Close()
	file := filepath.Join(machineDir, "machine.json")
	var m machine
	data, err := os.ReadFile(file)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	default:
		if err := json.Unmarshal(data, &m); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	err = change(&m)
	if len(m.Users) == 0 && m.LXCFS.PID == 0 && len(m.Before) == 0 {
		return errors.Join(err, os.RemoveAll(machineDir))
	}
	return errors.Join(err, writeJSON(file, m))
}

// lockMachine creates and locks the registry's directory. While it waits for the lock, the
// last daemon may remove the directory, so it checks afterwards that it locked the existing
// one.
func lockMachine() (*os.File, error) {
	for {
		if err := os.MkdirAll(machineDir, 0o700); err != nil {
			return nil, err
		}
		dir, err := os.Open(machineDir)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", machineDir, err), dir.Close())
		}
		locked, err := dir.Stat()
		if err != nil {
			return nil, errors.Join(err, dir.Close())
		}
		if named, err := os.Stat(machineDir); err == nil && os.SameFile(locked, named) {
			return dir, nil
		}
		dir.Close()
	}
}

// Users returns the directories of the daemons that use a bridge, whether they run or not. The
// daemon that created the bridge comes first.
func Users(bridge string) (dirs []string, err error) {
	err = withMachine(func(m *machine) error {
		for _, dir := range m.Users {
			if st, err := readState(dir); err == nil && st.Config.Bridge == bridge {
				dirs = append(dirs, dir)
			}
		}
		return nil
	})
	return dirs, err
}

// prepareMachine makes the machine ready for a daemon, and registers the daemon.
func prepareMachine(ctx context.Context, c Config, progress func(string)) error {
	return withMachine(func(m *machine) error {
		if m.Before == nil {
			m.Before, m.Set = map[string]string{}, map[string]string{}
		}
		if !slices.Contains(m.Users, c.Dir) {
			m.Users = append(m.Users, c.Dir)
		}
		if err := m.remember(sysctlForward); err != nil {
			return err
		}
		if c.Nodes {
			for key, want := range nodeLimits {
				if err := m.raise(key, want, progress); err != nil {
					return err
				}
			}
		}
		loadBridgeFilter(ctx, progress)
		return m.startLXCFS(ctx, progress)
	})
}

// loadBridgeFilter loads the module that address filters need. The daemons do not load it.
func loadBridgeFilter(ctx context.Context, progress func(string)) {
	if _, err := os.Stat("/proc/sys/net/bridge"); err == nil {
		return
	}
	progress("loading the kernel module br_netfilter, which stays loaded until the next boot")
	if out, err := exec.CommandContext(ctx, "modprobe", "br_netfilter").CombinedOutput(); err != nil {
		progress(fmt.Sprintf("nodes may not start, because modprobe failed: %v: %s", err, strings.TrimSpace(string(out))))
	}
}

// restoreMachine removes a daemon from the registry. After the last daemon it restores the
// machine, unless other programs may depend on the changes by now.
func restoreMachine(ctx context.Context, dir string, progress func(string)) error {
	return withMachine(func(m *machine) error {
		m.Users = slices.DeleteFunc(m.Users, func(u string) bool { return u == dir })
		if len(m.Users) > 0 {
			return nil
		}
		if users := otherUsers(); users != "" {
			progress("keeping the kernel settings: " + users + " on this machine may need them")
			*m = machine{LXCFS: m.LXCFS}
			return m.releaseLXCFS(ctx, progress)
		}
		var errs []error
		for key, value := range m.Before {
			if err := m.restore(key, value); err != nil {
				errs = append(errs, err)
				continue
			}
			delete(m.Before, key)
		}
		if m.LXCFS.PID != 0 {
			errs = append(errs, m.stopLXCFS(ctx))
		}
		// LXC creates these groups once for all containers.
		removeGroups("lxc.pivot")
		return errors.Join(errs...)
	})
}

// otherUsers describes anything else that may depend on our changes to the machine, or returns "".
func otherUsers() string {
	if n := containerMonitors(); n > 0 {
		return fmt.Sprintf("%d other containers", n)
	}
	if bridges, err := filepath.Glob("/sys/class/net/*/bridge"); err == nil && len(bridges) > 0 {
		return "another bridge"
	}
	return ""
}

func (m *machine) remember(key string) error {
	if _, ok := m.Before[key]; ok {
		return nil
	}
	value, err := readSysctl(key)
	if err == nil {
		m.Before[key] = value
	}
	return err
}

// restore resets a kernel setting, unless somebody else has changed it since.
func (m *machine) restore(key, before string) error {
	now, err := readSysctl(key)
	if err != nil {
		return err
	}
	if ours, ok := m.Set[key]; ok && now != ours {
		return nil
	}
	return writeSysctl(key, before)
}

func (m *machine) raise(key string, want int64, progress func(string)) error {
	now, err := readSysctl(key)
	if err != nil {
		return err
	}
	have, err := strconv.ParseInt(now, 10, 64)
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	if have >= want {
		return nil
	}
	if err := m.remember(key); err != nil {
		return err
	}
	progress(fmt.Sprintf("raising %s of this machine from %d to %d until its last daemon is taken down", strings.ReplaceAll(key, "/", "."), have, want))
	m.Set[key] = strconv.FormatInt(want, 10)
	return writeSysctl(key, m.Set[key])
}

// startLXCFS starts lxcfs unless it is running. It shows containers their own memory and CPUs.
func (m *machine) startLXCFS(ctx context.Context, progress func(string)) error {
	running, err := unmountDead(ctx, lxcfsMount)
	if err != nil || running {
		return err
	}
	if err := os.MkdirAll(lxcfsMount, 0o755); err != nil {
		return err
	}
	if err := m.LXCFS.Stop(ctx, unix.SIGTERM, 5*time.Second); err != nil { // it has outlived its mount
		return err
	}

	progress("starting lxcfs")
	log := filepath.Join(machineDir, "lxcfs.log")
	m.LXCFS, err = process.Start(log, nil, "lxcfs", "--foreground", "--pidfile="+filepath.Join(machineDir, "lxcfs.pid"), lxcfsMount)
	if err != nil {
		return fmt.Errorf("start lxcfs: %w", err)
	}
	return process.WaitFor(ctx, "lxcfs", 10*time.Second, func() (bool, error) {
		if !m.LXCFS.Alive() {
			return false, fmt.Errorf("lxcfs exited: %s", lastLines(log))
		}
		mounts, err := mountsUnder(lxcfsMount)
		return len(mounts) > 0, err
	})
}

// releaseLXCFS stops our lxcfs unless containers may use it. It then stays in the registry, so that a later daemon stops it.
func (m *machine) releaseLXCFS(ctx context.Context, progress func(string)) error {
	switch {
	case m.LXCFS.PID == 0:
		return nil
	case containerMonitors() > 0:
		progress("keeping lxcfs for the other containers")
		return nil
	}
	return m.stopLXCFS(ctx)
}

func (m *machine) stopLXCFS(ctx context.Context) error {
	if err := m.LXCFS.Stop(ctx, unix.SIGTERM, 5*time.Second); err != nil {
		return err
	}
	m.LXCFS = process.Process{}
	mounts, err := mountsUnder(lxcfsMount)
	if err != nil {
		return err
	}
	for _, at := range mounts {
		if err := unix.Unmount(at, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", at, err)
		}
	}
	return nil
}

// containerMonitors counts the running containers of all LXC, LXD and Incus installations.
func containerMonitors() int {
	n := 0
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		return 0
	}
	for _, f := range files {
		if data, err := os.ReadFile(f); err == nil && strings.HasPrefix(string(data), "[lxc monitor]") {
			n++
		}
	}
	return n
}

func readSysctl(key string) (string, error) {
	data, err := os.ReadFile(filepath.Join("/proc/sys", key))
	return strings.TrimSpace(string(data)), err
}

func writeSysctl(key, value string) error {
	return os.WriteFile(filepath.Join("/proc/sys", key), []byte(value), 0o644)
}

// writeJSON replaces a file atomically, with mode 0600.
func writeJSON(file string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(file, data, 0o600)
}
