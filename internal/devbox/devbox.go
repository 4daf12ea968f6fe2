// Package devbox runs a complete Pleiad on one machine: LXD or Incus daemons as hosts, a server, and
// everything that an operator and a tenant would set up with the command line, including a
// running cluster.
//
// All its files are below one directory. Up only changes what is missing or outdated, even
// after an earlier Up failed or was interrupted, and Down removes everything. Up and Down
// must not run at the same time. The processes that Up starts keep running after it ends.
package devbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/base/process"
	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
)

// Options describe a devbox.
type Options struct {
	// Dir holds all of the devbox's files. The path must be absolute and short, because LXD creates
	// sockets below it.
	Dir string
	// Exe is the path of the pleiad program.
	Exe string
	// Hosts is the number of LXD daemons, 1 if 0.
	Hosts int
	// Bridge is the network interface that connects the hosts, and Address its own address.
	// If that is zero, a devbox keeps its address, and a new one gets DefaultAddress if that works here.
	Bridge  string
	Address netip.Prefix
	// KeepFirewall forbids changes to the machine's firewall. If it is nil, the last choice stays.
	KeepFirewall *bool
	// Port is the port of the server on the bridge's address.
	Port int
	// ServerFlags are additional flags for the server.
	ServerFlags []string
	// Image is the path of the node image, which decides the type of the cluster.
	Image string
	// Cluster is the name of the cluster to create, or empty for none.
	Cluster string
	// Workers is nil for the default of the cluster's type.
	Workers *int
	// AddOns is the cluster's --add-on flag. If it is empty, the cluster has the default add-ons.
	AddOns string
	// Out receives the progress.
	Out io.Writer
}

// DefaultDir is the directory of a devbox, unless the user chooses another.
const DefaultDir = "/var/lib/pleiad/devbox"

// poolSize is the size limit of each host's storage pool in bytes. The file that backs the
// pool is sparse, and nodes share most of their blocks with their image. Clusters reserve their whole
// disks in it, so it is far larger than what they write.
const poolSize = 500 << 30

// state is stored by Up for the next Up, for Env and for Down.
type state struct {
	Server process.Process `json:"server"`
	// Exe is the SHA-256 of the server's program, and Flags are its flags. Up restarts the
	// server if they change.
	Exe     string   `json:"exe"`
	Flags   []string `json:"flags,omitempty"`
	URL     string   `json:"url"`
	Hosts   int      `json:"hosts"`
	Cluster string   `json:"cluster"`

	KeepFirewall bool `json:"keepFirewall,omitempty"`
}

func (o *Options) path(elem ...string) string {
	return filepath.Join(append([]string{o.Dir}, elem...)...)
}

func (o *Options) hostDir(i int) string { return o.path("h" + strconv.Itoa(i)) }

// say prints one line of progress.
func (o *Options) say(format string, args ...any) { fmt.Fprintf(o.Out, format+"\n", args...) }

// Up creates or starts everything that is missing, and reports its progress.
func Up(ctx context.Context, o Options) error {
	if o.Hosts == 0 {
		o.Hosts = 1
	}
	// Unprivileged containers must be able to reach their root directories below Dir.
	// Secret files have stricter modes.
	if err := os.MkdirAll(o.Dir, 0o711); err != nil {
		return err
	}
	if err := os.Chmod(o.Dir, 0o711); err != nil {
		return err
	}
	start := time.Now()
	st, err := readState(o.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if st.Hosts > 0 && st.Hosts != o.Hosts {
		return fmt.Errorf("the devbox in %s has %d hosts, not %d: take it down first", o.Dir, st.Hosts, o.Hosts)
	}
	if !o.Address.IsValid() {
		if o.Address, err = chooseAddress(ctx, o.hostDir(0)); err != nil {
			return err
		}
	}
	st.Hosts, st.Cluster, st.KeepFirewall = o.Hosts, o.Cluster, *cmp.Or(o.KeepFirewall, &st.KeepFirewall)
	o.KeepFirewall = &st.KeepFirewall
	// The state must exist before anything else, so that Down can clean up after a failure.
	if err := writeState(o.Dir, st); err != nil {
		return err
	}
	daemons := make([]*lxdhost.Daemon, o.Hosts)
	var kind lxdhost.Kind // all hosts run the same program as the first
	for i := range o.Hosts {
		if daemons[i], err = o.host(ctx, i, kind); err != nil {
			return fmt.Errorf("daemon %d: %w", i+1, err)
		}
		kind = daemons[i].Kind
	}
	if err := o.server(ctx, &st); err != nil {
		return err
	}
	if err := writeState(o.Dir, st); err != nil {
		return err
	}
	o.checkBridge(ctx)
	image, err := readImage(o.Image)
	if err != nil {
		return err
	}
	if err := o.setUp(ctx, st, daemons, image); err != nil {
		return err
	}

	o.say("\ndevbox is up (%.0f s)", time.Since(start).Seconds())
	o.showNext(st, image)

	return nil
}

// host makes sure that a daemon runs. The first one creates the bridge, and the others use it.
func (o *Options) host(ctx context.Context, i int, kind lxdhost.Kind) (*lxdhost.Daemon, error) {
	c := lxdhost.Config{
		Kind: kind, Dir: o.hostDir(i), Bridge: o.Bridge,
		HTTPSAddress: netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(o.Port+1+i)).String(),
		Nodes:        true,
		PoolSize:     poolSize,
	}
	if i == 0 {
		c.CreateBridge, c.Address = true, o.Address
		c.Firewall = lxdhost.Firewall{Keep: *o.KeepFirewall, Port: o.Port}
	}
	start := time.Now()
	d, err := lxdhost.Up(ctx, c, func(s string) { o.say("  %s", s) })
	if err == nil && d.Started {
		o.say("%s daemon %d of %d started (%.1f s)", d.Kind.Title(), i+1, o.Hosts, time.Since(start).Seconds())
	}
	return d, err
}

// server makes sure that the server runs with the current program and flags.
func (o *Options) server(ctx context.Context, st *state) error {
	sum, err := fileSum(o.Exe)
	if err != nil {
		return err
	}
	listen := netip.AddrPortFrom(o.Address.Addr(), uint16(o.Port)).String()
	st.URL = "https://" + listen
	if st.Server.Alive() && st.Exe == sum && slices.Equal(st.Flags, o.ServerFlags) {
		return o.serverReady(ctx, st)
	}
	if st.Server.Alive() {
		o.say("restarting the server because its program or flags have changed")
		if err := st.Server.Stop(ctx, syscall.SIGTERM, 30*time.Second); err != nil {
			return err
		}
	}
	start := time.Now()
	ready := o.readyFile()
	if err := os.Remove(ready); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	command := append([]string{o.Exe, "server", "--data-dir", o.path("server"), "--listen", listen,
		"--advertise", o.Address.Addr().String(), "--ready-file", ready, "--allow-local-containers"}, o.ServerFlags...)
	// The machine's configuration file belongs to an installed server.
	st.Server, err = process.Start(o.path("server.log"), []string{"PLEIAD_SERVER_CONFIG=" + os.DevNull}, command...)
	if err != nil {
		return fmt.Errorf("start the server: %w", err)
	}
	st.Exe, st.Flags = sum, o.ServerFlags
	if err := writeState(o.Dir, *st); err != nil {
		return err
	}
	if err := o.serverReady(ctx, st); err != nil {
		return err
	}
	o.say("server started at %s (%.1f s)", st.URL, time.Since(start).Seconds())
	return nil
}

// serverReady waits until the server answers.
func (o *Options) serverReady(ctx context.Context, st *state) error {
	return process.WaitFor(ctx, "the server", time.Minute, func() (bool, error) {
		if !st.Server.Alive() {
			return false, fmt.Errorf("the server exited; its log is %s", o.path("server.log"))
		}
		_, err := os.Stat(o.readyFile())
		return err == nil, nil
	})
}

// readyFile is the file that the server writes once it answers, with the SHA-256 of its CA.
func (o *Options) readyFile() string { return o.path("server.ready") }

// Down removes everything that Up created. It continues after errors and returns them all.
func Down(ctx context.Context, dir string, out io.Writer) error {
	st, err := readState(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	say := func(s string) { fmt.Fprintln(out, "  "+s) }
	var errs []error
	if st.Server.Alive() {
		fmt.Fprintln(out, "stopping the server")
		errs = append(errs, st.Server.Stop(ctx, syscall.SIGTERM, 30*time.Second))
	}
	// The first host must be removed last, because the others use its bridge.
	o := Options{Dir: dir}
	for i := max(st.Hosts, 1) - 1; i >= 0; i-- {
		if _, err := os.Stat(o.hostDir(i)); err != nil {
			continue
		}
		fmt.Fprintf(out, "removing daemon %d\n", i+1)
		errs = append(errs, lxdhost.Down(ctx, o.hostDir(i), say))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// Env returns shell commands that make pleiad and the clusters' clients use the devbox.
func Env(dir, exe string) (string, error) {
	_, err := readState(dir)
	if errors.Is(err, os.ErrPermission) {
		return "", fmt.Errorf("only root can use the devbox in %s; run 'sudo -i' first", dir)
	}
	if err != nil {
		return "", fmt.Errorf("no devbox found in %s: %w", dir, err)
	}

	return fmt.Sprintf("export PLEIAD_CONFIG=%s\nexport PATH=%s:%s:\"$PATH\"\n",
		workstation.Quote(configFile(dir)), workstation.Quote(filepath.Dir(exe)), workstation.Quote(filepath.Join(dir, "bin"))), nil
}

func configFile(dir string) string { return filepath.Join(dir, "config.json") }

func readState(dir string) (st state, err error) {
	b, err := os.ReadFile(filepath.Join(dir, "state.json"))
	if err != nil {
		return st, err
	}
	if err := json.Unmarshal(b, &st); err != nil {
		return st, fmt.Errorf("read the state of the devbox in %s: %w", dir, err)
	}
	return st, nil
}

func writeState(dir string, st state) error {
	b, err := json.Marshal(st)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, "state.json"), b, 0o600)
}

func fileSum(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
