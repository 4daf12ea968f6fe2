package lxdhost

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/process"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// ErrNotRunning is returned by Find if no daemon runs in the directory.
var ErrNotRunning = errors.New("no LXD daemon is running")

// Daemon is a running daemon.
type Daemon struct {
	Kind Kind
	// Socket is the path of its unix socket; hypervisor addresses write it unix:PATH.
	Socket string
	// HTTPSAddress is the address that it listens on, empty if it uses only its socket.
	HTTPSAddress string
	// Fingerprint is the SHA-256 of its certificate, hexadecimal.
	Fingerprint string
	// Pool and PoolDriver describe its storage pool, such as "default" and "btrfs".
	Pool, PoolDriver string
	// PID of the process.
	PID int
	// Started is set if Up had to start it.
	Started bool
}

// state is stored by Up for the next Up and for Down.
type state struct {
	Config Config          `json:"config"`
	Daemon process.Process `json:"daemon"`
	// Ready is set once the pool, the network and the profile exist.
	Ready bool `json:"ready"`
}

// Up makes sure that the daemon described by c is running, and reports to progress, which
// may be nil. It does not touch a running daemon. It restarts a daemon that was killed or
// ended with a reboot, with its existing files.
func Up(ctx context.Context, c Config, progress func(string)) (*Daemon, error) {
	if progress == nil {
		progress = func(string) {}
	}
	c.Dir = filepath.Clean(c.Dir)
	if c.PoolSize == 0 {
		c.PoolSize = defaultPoolSize
	}
	if err := c.validate(); err != nil {
		return nil, err
	}
	st, err := readState(c.Dir)

	c.Kind = cmp.Or(c.Kind, st.Config.Kind)
	c.PoolSize = cmp.Or(st.Config.PoolSize, c.PoolSize)
	st.Config.Firewall = c.Firewall

	switch {
	case errors.Is(err, os.ErrNotExist):
		if c.Kind == "" {
			if c.Kind, err = chooseKind(); err != nil {
				return nil, err
			}
		}
		st = state{Config: c}
	case err != nil:
		return nil, err
	case st.Config != c:
		return nil, fmt.Errorf("%s has a daemon with different settings: take it down first", c.Dir)
	case st.Ready && st.Daemon.Alive():
		if d, err := find(ctx, st); err == nil {
			// Somebody may have reset the machine's settings; checking them is cheap.
			return d, errors.Join(prepareMachine(ctx, c, progress), allowBridge(ctx, c, progress))
		}
	}
	program, err := c.Kind.program()
	if err != nil {
		return nil, err
	}
	if err := checkRequirements(); err != nil {
		return nil, err
	}
	if c.CreateBridge && !st.Ready {
		if err := c.checkConflicts(); err != nil && !st.Daemon.Alive() {
			return nil, err
		}
	}
	if err := makeDir(c); err != nil {
		return nil, err
	}
	if err := writeJSON(c.stateFile(), st); err != nil {
		return nil, err
	}
	if err := prepareMachine(ctx, c, progress); err != nil {
		return nil, err
	}
	if !st.Daemon.Alive() {
		progress("starting " + c.Kind.Title() + " in " + c.Dir)
		// The path of the log file in the arguments lets processesOf find the process.
		command := stoppedWithMachine(ctx, program, "--group", "root", "--logfile", filepath.Join(c.lxdDir(), "daemon.log"))
		st.Daemon, err = process.Start(c.log(), c.environment(), command...)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", c.Kind.Title(), err)
		}
		if err := writeJSON(c.stateFile(), st); err != nil {
			return nil, err
		}
	}
	if err := waitReady(ctx, st); err != nil {
		return nil, err
	}
	if err := configure(ctx, c, progress); err != nil {
		return nil, err
	}
	if err := allowBridge(ctx, c, progress); err != nil {
		return nil, err
	}
	st.Ready = true
	if err := writeJSON(c.stateFile(), st); err != nil {
		return nil, err
	}
	d, err := find(ctx, st)
	if d != nil {
		d.Started = true
	}
	return d, err
}

// AddressOf returns the address of the bridge that the daemon of a directory has created. It is zero if there is none.
func AddressOf(dir string) netip.Prefix {
	st, _ := readState(filepath.Clean(dir)) // Up reports the error
	return st.Config.Address
}

// Find returns the running daemon of a directory, or ErrNotRunning.
func Find(ctx context.Context, dir string) (*Daemon, error) {
	st, err := readState(filepath.Clean(dir))
	if errors.Is(err, os.ErrNotExist) || (err == nil && !(st.Ready && st.Daemon.Alive())) {
		return nil, ErrNotRunning
	}
	if err != nil {
		return nil, err
	}
	return find(ctx, st)
}

func find(ctx context.Context, st state) (*Daemon, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	c := st.Config
	client := lxdapi.Unix(c.socket())
	defer client.Close()
	var server lxdapi.Server
	if err := client.Get(ctx, lxdapi.Path(), &server); err != nil {
		return nil, fmt.Errorf("connect to LXD in %s: %w", c.Dir, err)
	}
	var pool lxdapi.StoragePool
	if err := client.Get(ctx, lxdapi.Path("storage-pools", poolName), &pool); err != nil {
		return nil, fmt.Errorf("read the storage pool of LXD in %s: %w", c.Dir, err)
	}
	return &Daemon{
		Kind: c.Kind, Socket: c.socket(), HTTPSAddress: c.HTTPSAddress,
		Fingerprint: server.Environment.CertificateFingerprint,
		Pool:        poolName, PoolDriver: pool.Driver, PID: st.Daemon.PID,
	}, nil
}

// TrustToken creates a token that makes the daemon trust one client, listed under the given
// name. The token works once.
func (d *Daemon) TrustToken(ctx context.Context, name string) (string, error) {
	client := lxdapi.Unix(d.Socket)
	defer client.Close()
	// The operation lasts until somebody uses the token.
	op, err := client.Start(ctx, http.MethodPost, lxdapi.Path("certificates"),
		map[string]any{"type": "client", "name": name, "token": true})
	if err != nil {
		return "", fmt.Errorf("create a trust token: %w", err)
	}
	token, err := lxdapi.TrustTokenOf(op)
	return token.String(), err
}

// waitReady waits until the daemon has started completely.
func waitReady(ctx context.Context, st state) error {
	client := lxdapi.Unix(st.Config.socket())
	defer client.Close()
	err := process.WaitFor(ctx, st.Config.Kind.Title(), 90*time.Second, func() (bool, error) {
		if !st.Daemon.Alive() {
			return false, errors.New(st.Config.Kind.Title() + " exited")
		}
		_, err := client.Do(ctx, http.MethodGet, "/internal/ready", nil)
		return err == nil, nil
	})
	if err != nil {
		return fmt.Errorf("%w; its log ends with:\n%s", err, lastLines(st.Config.log()))
	}
	return nil
}

// checkRequirements checks that the machine has everything that LXD needs.
func checkRequirements() error {
	if os.Geteuid() != 0 {
		return errors.New("LXD and Incus must run as root")
	}
	for tool, pkg := range map[string]string{"lxcfs": "lxcfs", "nft": "nftables", "dnsmasq": "dnsmasq-base", "unsquashfs": "squashfs-tools"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("%s is missing: install the package %s", tool, pkg)
		}
	}
	var fs syscall.Statfs_t
	const cgroup2Magic, tmpfsMagic = 0x63677270, 0x01021994
	if err := syscall.Statfs("/sys/fs/cgroup", &fs); err != nil {
		return fmt.Errorf("find out the version of control groups: %w", err)
	}
	switch int64(fs.Type) {
	case cgroup2Magic:
	case tmpfsMagic: // cgroup v1 or hybrid: LXC needs four controllers, and systemd in containers needs its own hierarchy
		for _, name := range []string{"devices", "freezer", "memory", "pids", "systemd"} {
			if _, err := os.Stat(filepath.Join("/sys/fs/cgroup", name, "cgroup.procs")); err != nil {
				return fmt.Errorf("the control group hierarchy %s is not mounted: %w", name, err)
			}
		}
	default:
		return errors.New("no control groups are mounted on /sys/fs/cgroup")
	}
	return nil
}

// makeDir creates the directory. The users of unprivileged containers must be able to reach
// their files below it, so makeDir refuses a directory with a parent that denies access.
func makeDir(c Config) error {
	if err := os.MkdirAll(c.lxdDir(), 0o711); err != nil {
		return err
	}
	if err := os.Chmod(c.Dir, 0o711); err != nil {
		return err
	}
	for dir := c.Dir; dir != "/"; dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err != nil {
			return err
		}
		if info.Mode().Perm()&0o001 == 0 {
			return fmt.Errorf("unprivileged containers cannot access %s because %s has mode %#o: choose a directory whose parents all have mode 0711 or more", c.Dir, dir, info.Mode().Perm())
		}
	}
	return nil
}

func readState(dir string) (state, error) {
	var st state
	data, err := os.ReadFile(Config{Dir: dir}.stateFile())
	if err != nil {
		return st, err
	}
	if err := json.Unmarshal(data, &st); err != nil {
		return st, fmt.Errorf("read the state of %s: %w", dir, err)
	}
	st.Config.Kind = cmp.Or(st.Config.Kind, LXD) // earlier versions stored none
	return st, nil
}

// lastLines returns the end of a log, for an error message.
func lastLines(file string) string {
	const limit = 2000
	data, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	if len(data) > limit {
		data = data[len(data)-limit:]
		data = data[bytes.IndexByte(data, '\n')+1:]
	}
	return strings.TrimSpace(string(data))
}
