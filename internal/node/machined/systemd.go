package machined

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/node/machined/boot"
	"github.com/pleiad/pleiad/internal/node/machined/survey"
)

// The package's units, and files that last until the machine reboots.
const (
	ownUnit  = "pleiad-machine.service"
	nodeUnit = "pleiad-node.service"
	runDir   = "/run/pleiad-machine"
	// pidFile exists while the node runs. systemd deletes it.
	pidFile = runDir + "/node.pid"
	// addressesFile has the machine's addresses from before a node first ran.
	addressesFile = runDir + "/addresses"
)

// systemd is the real System. The node has a unit of its own, so that it outlasts an upgrade of the package.
type systemd struct{}

func run(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

func (systemd) Survey() (link.Status, error) { return survey.Take("/", Dir) }

func (systemd) Links() (names []string, _ error) {
	all, err := net.Interfaces()
	for _, link := range all {
		if link.Flags&net.FlagLoopback == 0 {
			names = append(names, link.Name)
		}
	}
	return names, err
}

func (systemd) StartNode(ctx context.Context) error { return run(ctx, "systemctl", "start", nodeUnit) }

func (systemd) StopNode(ctx context.Context, grace time.Duration) error {
	if err := run(ctx, "systemctl", "stop", "--no-block", nodeUnit); err != nil {
		return err
	}
	patience, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	if run(patience, "systemctl", "stop", nodeUnit) == nil {
		return nil
	}
	_ = run(ctx, "systemctl", "kill", "--signal=KILL", nodeUnit) // fails if the node has just stopped
	return run(ctx, "systemctl", "stop", nodeUnit)
}

func (systemd) NodeBooted() time.Time {
	info, err := os.Stat(pidFile)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

func (systemd) Touched() bool {
	_, err := os.Stat(addressesFile)
	return err == nil
}

func (systemd) Reboot(ctx context.Context) error {
	// Unlike "systemctl reboot", this does not need logind, and succeeds if the machine is already going down.
	return run(ctx, "systemctl", "start", "--no-block", "--job-mode=replace-irreversibly", "reboot.target")
}

// Launch starts the node's first process, which boots when this one has ended. The node's unit calls it.
func (m *Machine) Launch(ctx context.Context) error {
	if !m.host.System.Touched() {
		own, err := addresses()
		if err != nil {
			return err
		}
		if err := errors.Join(os.MkdirAll(runDir, 0o700), os.WriteFile(addressesFile, []byte(strings.Join(own, "\n")), 0o600)); err != nil {
			return err
		}
	}
	first, hold, err := boot.Start(ctx, m.host.Root())
	if err != nil {
		return err
	}
	defer runtime.KeepAlive(hold)
	return os.WriteFile(pidFile, []byte(strconv.Itoa(first.Process.Pid)), 0o600)
}

// DropAddresses removes those that a stopped node has added to the machine's own interfaces. Another
// node takes a cluster's floating address over, and two machines must not answer for it.
func DropAddresses(ctx context.Context) error {
	recorded, err := os.ReadFile(addressesFile)
	if err != nil {
		return err
	}
	own := strings.Split(string(recorded), "\n")
	now, err := addresses()
	for _, entry := range now {
		name, address, _ := strings.Cut(entry, " ")
		onOwnInterface := slices.ContainsFunc(own, func(e string) bool { return strings.HasPrefix(e, name+" ") })
		// The first address of an interface is the machine's, even if DHCP has changed it.
		isFirst := entry == now[slices.IndexFunc(now, func(e string) bool { return strings.HasPrefix(e, name+" ") })]
		if onOwnInterface && !isFirst && !slices.Contains(own, entry) {
			err = errors.Join(err, run(ctx, "ip", "address", "delete", address, "dev", name))
		}
	}
	return err
}

// addresses returns "INTERFACE ADDRESS/BITS" for each address of the machine.
func addresses() (all []string, _ error) {
	links, err := net.Interfaces()
	for _, l := range links {
		prefixes, linkErr := survey.Addresses(l)
		err = errors.Join(err, linkErr)
		for _, prefix := range prefixes {
			all = append(all, l.Name+" "+prefix.String())
		}
	}
	return all, err
}
