package install

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdhost"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

const (
	bridge = "plinstall"
	// The host has the bridge's address, and the server one of the DHCP range, which nodes do not use.
	hostAddress, serverAddress = "100.64.110.1", "100.64.110.250"
	hostURL                    = hostAddress + ":18443"
	// user is an ordinary user of the server's machine.
	user = "operator1"
)

// machine is a clean Debian 13 in a system container, next to an LXD daemon like a devbox's.
type machine struct {
	t    *testing.T
	root string
	init string // process id
	host *lxdhost.Daemon
}

// newMachine boots a copy of a system.
func newMachine(t *testing.T, system string) *machine {
	t.Helper()
	lxdtest.RemoveDaemons(t, bridge)
	dir, err := os.MkdirTemp("/var/tmp", "pl") // the paths of LXD's sockets must be short
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	check(t, os.Chmod(dir, 0o711)) // containers must reach their files
	m := &machine{t: t, root: filepath.Join(dir, "debian")}
	m.startHost(filepath.Join(dir, "host"))
	run(t, "cp", "--archive", system, m.root)
	m.boot(filepath.Join(dir, "notify"))
	return m
}

func (m *machine) startHost(dir string) {
	t := m.t
	// No packet of the bridge may leave this machine.
	wiretest.Host.Shell(t, `nft "add table ip $1; add chain ip $1 out { type filter hook forward priority -1; }; add rule ip $1 out iifname $1 oifname != $1 drop"`, bridge)
	t.Cleanup(func() { wiretest.Host.Shell(t, `nft delete table ip "$1"`, bridge) })
	t.Cleanup(func() { check(t, lxdhost.Down(context.Background(), dir, func(string) {})) })
	var err error
	m.host, err = lxdhost.Up(t.Context(), lxdhost.Config{
		Dir: dir, Bridge: bridge, CreateBridge: true, Address: netip.MustParsePrefix(hostAddress + "/24"), Nodes: true, PoolSize: 100 << 30,
	}, nil)
	check(t, err)
	// The daemon can listen on the bridge only once it has created it.
	api := lxdapi.Unix(m.host.Socket)
	defer api.Close()
	_, err = api.Do(t.Context(), http.MethodPatch, lxdapi.Path(), map[string]any{"config": map[string]string{"core.https_address": hostURL}})
	check(t, err)
}

// boot returns once the container's systemd has started all units.
func (m *machine) boot(notify string) {
	t := m.t
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: notify})
	check(t, err)
	defer socket.Close()
	var output strings.Builder
	container := exec.CommandContext(context.Background(), "./boot.sh", bridge, m.root, bridge)
	container.Env, container.Stdout, container.Stderr = append(os.Environ(), "NOTIFY_SOCKET="+notify), &output, &output
	input, err := container.StdinPipe()
	check(t, err)
	check(t, container.Start())
	t.Cleanup(func() {
		if t.Failed() && m.init != "" {
			journal, _ := m.try("journalctl --lines 60 --no-pager")
			t.Log(journal)
		}
		if err := errors.Join(input.Close(), container.Wait()); err != nil || t.Failed() {
			t.Errorf("the container ended with %v:\n%s", err, &output)
		}
	})
	check(t, socket.SetReadDeadline(time.Now().Add(3*time.Minute)))
	var messages string
	for buffer := make([]byte, 4096); !strings.Contains(messages, "READY=1"); {
		n, err := socket.Read(buffer)
		check(t, err)
		messages += string(buffer[:n]) + "\n"
	}
	m.init = regexp.MustCompile(`X_NSPAWN_LEADER_PID=(\d+)`).FindStringSubmatch(messages)[1]
	run(t, "nsenter", "--target", m.init, "--net", "ip", "address", "add", serverAddress+"/24", "dev", "host0")
	run(t, "nsenter", "--target", m.init, "--net", "ip", "link", "set", "host0", "up")
	expect(t, m.run("cat /etc/debian_version"), `^13\.`)
}

// try runs a command line as root, with nothing of this machine's environment.
func (m *machine) try(line string) (string, error) {
	return try("nsenter", "--target", m.init, "--all", "env", "--ignore-environment", "HOME=/root",
		"PATH=/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", line)
}

func (m *machine) run(line string) string {
	m.t.Helper()
	out, err := m.try(line)
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return out
}

// await repeats a command line until it succeeds.
func (m *machine) await(line string) {
	m.t.Helper()
	m.run(fmt.Sprintf("timeout 120 sh -c 'until %s; do sleep 0.2; done'", line))
}

func (m *machine) write(path, content string) {
	m.t.Helper()
	check(m.t, os.WriteFile(filepath.Join(m.root, path), []byte(content), 0o644))
}

func (m *machine) copy(source, target string) {
	m.t.Helper()
	run(m.t, "install", "-D", source, filepath.Join(m.root, target))
}

// prepare gives the machine what an operator brings along: the node image, kubectl, a password and
// the host's trust token. It returns the command that creates a cluster from them.
func (m *machine) prepare() string {
	t, unpacked := m.t, m.t.TempDir()
	image := env(t, "PLEIAD_NODE_IMAGE")
	m.copy(image, "/srv/kubernetes.tar")
	run(t, "tar", "-C", unpacked, "-xf", image, "lxd/rootfs.squashfs")
	run(t, "unsquashfs", "-n", "-d", unpacked+"/root", unpacked+"/lxd/rootfs.squashfs", "usr/bin/kubectl")
	m.copy(unpacked+"/root/usr/bin/kubectl", "/usr/local/bin/kubectl")
	token, err := m.host.TrustToken(t.Context(), "pleiad")
	check(t, err)
	m.write("/srv/trust-token", token)
	m.write("/srv/password", "correct horse battery")
	m.write("/etc/sudoers.d/"+user, user+" ALL=(ALL) NOPASSWD: ALL\n")
	run(t, "sync") // LXD gives up starting a node if its database has to wait for these files
	return "pleiad -n setup --admin ada --admin-password-file /srv/password --image /srv/kubernetes.tar" +
		" --host-driver lxd --host-address " + hostURL + " --host-password-file /srv/trust-token"
}

// asUser runs a command line in a login shell of the ordinary user.
func (m *machine) asUser(line string) string {
	m.t.Helper()
	return m.run("runuser --login " + user + " --command '" + line + "'")
}
