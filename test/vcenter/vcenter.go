// Package vcenter stands in for a vCenter and a standalone ESXi host whose VMs really run.
//
// govmomi's simulator serves the API, and each power-on starts an LXD system container. The
// container gets its guestinfo variables, MAC addresses, limits and data disks from the
// VM's configuration, and nothing from LXD's own user data.
//
// A container cannot boot a disk. Every VM therefore runs the root file system of one node
// image archive, whatever its template is. The package needs root, and test/vcenter/serve
// runs it as a program.
package vcenter

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/test/lxdimage"
)

// timeout limits each operation on LXD.
const timeout = 5 * time.Minute

// Options describe a lab.
type Options struct {
	// Dir holds the lab's files, including the image's kubectl as bin/kubectl. The path must be
	// absolute and short, because LXD creates sockets below it.
	Dir string
	// Image is the path of a Kubernetes node image archive that has the format lxd.
	Image string
	// Bridge is the network interface behind all port groups, and Address its own address.
	Bridge  string
	Address netip.Prefix
	// VCenter and ESXi are the addresses to listen on. They default to free loopback ports.
	VCenter, ESXi string
	// Password replaces vspheretest.Password if it is set.
	Password string
}

// Lab is a vCenter with two clusters that share a datastore, and a standalone ESXi host.
type Lab struct {
	VCenter, ESXi *vspheretest.Server

	guests guests
	undo   []func() error
}

// Start starts a lab. The caller must close it.
func Start(ctx context.Context, o Options) (*Lab, error) {
	l := &Lab{guests: guests{dir: filepath.Join(o.Dir, "guests"), bridge: o.Bridge}}
	if err := l.start(ctx, o); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (l *Lab) start(ctx context.Context, o Options) error {
	g := &l.guests
	l.undo = append(l.undo, func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		return lxdhost.Down(ctx, g.dir, nil)
	})
	daemon, err := lxdhost.Up(ctx, lxdhost.Config{Dir: g.dir, Bridge: o.Bridge, CreateBridge: true, Address: o.Address, Nodes: true}, nil)
	if err != nil {
		return err
	}
	g.socket, g.api = daemon.Socket, lxdapi.Unix(daemon.Socket)
	if g.lxd, _, err = (lxd.Connector{}).Connect(ctx, hypervisor.Target{Address: "unix:" + daemon.Socket}); err != nil {
		return err
	}
	l.undo = append(l.undo, func() error { g.api.Close(); return g.lxd.Close() })
	if err := os.MkdirAll(g.path(""), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(g.path(rpctool), []byte(rpctoolScript), 0o755); err != nil {
		return err
	}
	if err := lxdimage.Load(ctx, g.lxd, o.Image, filepath.Join(o.Dir, "bin", "kubectl")); err != nil {
		return fmt.Errorf("load %s: %w", o.Image, err)
	}
	if l.VCenter, err = l.simulate(vspheretest.Options{Listen: o.VCenter, Password: o.Password, Guests: g, Clusters: 2}); err != nil {
		return err
	}
	l.ESXi, err = l.simulate(vspheretest.Options{Listen: o.ESXi, Password: o.Password, Guests: g, ESXi: true})
	return err
}

func (l *Lab) simulate(o vspheretest.Options) (*vspheretest.Server, error) {
	s, err := vspheretest.Start(o)
	if err == nil {
		l.undo = append(l.undo, func() error { s.Close(); return nil })
	}
	return s, err
}

// Leftovers lists what the simulators and LXD have that they did not have at the start.
func (l *Lab) Leftovers(ctx context.Context) ([]string, error) {
	left := append(l.VCenter.Leftovers(), l.ESXi.Leftovers()...)
	containers, err := l.guests.lxd.VMs(ctx)
	for _, c := range containers {
		left = append(left, "container "+c.ID)
	}
	return left, err
}

// Run runs a shell script in the VM with Pleiad's ID, and returns its output.
func (l *Lab) Run(ctx context.Context, id, script string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "lxc", "exec", container(id), "--", "sh", "-ec", script)
	cmd.Env = append(os.Environ(), "LXD_DIR="+filepath.Dir(l.guests.socket))
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %q in VM %s: %w: %s", script, id, err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}

// Close stops the simulators, and removes the containers, LXD and the bridge.
func (l *Lab) Close() (err error) {
	for _, undo := range slices.Backward(l.undo) {
		err = errors.Join(err, undo())
	}
	return err
}
