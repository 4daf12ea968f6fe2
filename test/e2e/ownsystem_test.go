package e2e

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// tended is an own machine with an operator's SSH, firewall and ZFS, and with a second network.
type tended struct {
	yard
	name string
	// own is the address that a node gets, and second the machine's other one.
	own, second string
}

const tend = `printf '[Match]\nName=eth1\n[Network]\nAddress=%s/24\n' "$1" >/etc/systemd/network/second.network
networkctl reload
echo 'f /dev/zfs' >/etc/tmpfiles.d/zfs.conf
systemd-tmpfiles --create /etc/tmpfiles.d/zfs.conf
systemctl enable --now ssh.service
ufw logging off
ufw allow from 100.64.0.0/10
ufw allow from 10.244.0.0/16
ufw route allow from 10.244.0.0/16
ufw route allow to 10.244.0.0/16
ufw --force enable`

func newTended(t *testing.T) tended {
	t.Helper()
	m := tended{yard: newYard(t, "trixie")}
	network := fmt.Sprintf("100.127.%d.", m.address.Addr().As4()[2])
	bridge := m.bridge + "s"
	wiretest.Host.Shell(t, `ip link delete "$1" 2>/dev/null || true; ip link add "$1" up type bridge; ip address add "$2" dev "$1"`,
		bridge, network+"1/24")
	t.Cleanup(func() { wiretest.Host.Shell(t, `ip link delete "$1"`, bridge) })

	m.second = network + "2"
	m.own = m.ip(1, 100)

	m.lxc(t, 0, "image", "import", filepath.Join(m.system, "plain.tar"), "--alias", "plain")
	m.name = m.startContainer(t, 0)
	m.lxc(t, 0, "config", "device", "add", m.name, "eth1", "nic", "nictype=bridged", "name=eth1", "parent="+bridge)
	m.shell(t, m.name, "set -e -- "+m.second+"\n"+tend)
	return m
}

// expectPort waits for a port to be open, or checks that it stays closed.
func expectPort(t *testing.T, address, port string, open bool) {
	t.Helper()
	wiretest.Expect(t, "connect to "+net.JoinHostPort(address, port), open, func() bool { return connects(t, address, port) })
}

// awaitPort waits for a port to be opened or closed.
func awaitPort(t *testing.T, address, port string, open bool) {
	t.Helper()
	eventually(t, "the firewall has changed at "+net.JoinHostPort(address, port), 3*time.Minute, func() (bool, string) {
		return connects(t, address, port) == open, ""
	})
}

func connects(t *testing.T, address, port string) bool {
	conn, err := (&net.Dialer{Timeout: 200 * time.Millisecond}).DialContext(t.Context(), "tcp", net.JoinHostPort(address, port))
	return err == nil && conn.Close() == nil
}

func (m tended) checkUntouched(t *testing.T, before string) {
	t.Helper()
	if now := m.shell(t, m.name, "ufw status; ls /dev/zfs; true"); now != before {
		t.Errorf("got on the machine\n%s\nwant\n%s", now, before)
	}
	expectPort(t, m.own, "22", true)
	expectPort(t, m.second, "22", true)
}

func TestOwnSystemIsLeftAlone(t *testing.T) {
	m := newTended(t)
	before := m.shell(t, m.name, "ufw status; ls /dev/zfs")
	m.checkUntouched(t, before)
	m.enlist(t)

	t.Run("trial", func(t *testing.T) {
		m.refuse(t, "reboot", "host", "check", m.name, "--trial")
		runTrial(t, m.box, m.name)
		m.checkUntouched(t, before)

		if h := get[model.Host](t, m.box, "host", "show", m.name); h.UsedBy != "" {
			t.Errorf("got a machine that only %s may use, want it free for every tenant", h.UsedBy)
		}
	})

	t.Run("postgresql", func(t *testing.T) {
		m.createDatabase(t, filepath.Join(*kindImages, "postgresql.tar"))
		m.checkUntouched(t, before)
		m.checkOnlyTheDatabaseAnswers(t)

		t.Log("the operator starts another program")
		m.shell(t, m.name, "systemd-run --socket-property ListenStream=9100 /bin/true")
		expectPort(t, m.own, "9100", true)

		t.Log("the machine reboots")
		m.lxc(t, 0, "restart", m.name)
		m.checkOnlyTheDatabaseAnswers(t)
		m.checkUntouched(t, before)
		m.run(t, 10*time.Minute, "cluster", "delete", "db", "--delete-volumes", "--yes")
	})

	t.Run("kubernetes", func(t *testing.T) {
		m.run(t, 10*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--subnet-id", "yard", "--add-on", "none")
		m.checkUntouched(t, before)
		const inNode = "nsenter --mount --target $(cat /run/pleiad-machine/node.pid) "
		if rules := m.shell(t, m.name, inNode+"nft list chain inet pleiad forward"); !strings.Contains(rules, `"eth1"`) {
			t.Errorf("got the rules\n%s\nwant the second network kept from the pods", rules)
		}
		m.run(t, 10*time.Minute, "cluster", "delete", "demo")
	})
	m.checkUntouched(t, before)
}

// TestOwnMachineOfV060 upgrades the server, and then the package, of a machine whose node has closed its SSH port.
func TestOwnMachineOfV060(t *testing.T) {
	old, today := openRelease(t, v060), env(t, "PLEIAD")
	image, program := old.image(t, "postgresql"), old.program(t, "pleiad-machine")
	old.use(t)
	m := newTended(t)
	before := m.shell(t, m.name, "ufw status; ls /dev/zfs")

	m.lxc(t, 0, "file", "push", "--mode", "0755", program, m.name+"/root/old")
	m.shell(t, m.name, "mv /root/old /usr/bin/pleiad-machine && systemctl try-restart pleiad-machine")
	m.enlist(t)
	m.createDatabase(t, image)
	expectPort(t, m.own, "22", false)

	const showProcesses = "cat /run/pleiad-machine/node.pid; grep -lx postgres /proc/[0-9]*/comm | sort -V | head -n 1"
	running := m.shell(t, m.name, showProcesses)

	t.Log("the server is upgraded")
	m.pleiad = today
	m.up(t)
	awaitPort(t, m.own, "22", true)
	m.checkUntouched(t, before)

	t.Log("the package is upgraded")
	m.lxc(t, 0, "file", "push", env(t, "PLEIAD_MACHINE_PACKAGE"), m.name+"/root/package.deb")
	m.shell(t, m.name, "dpkg --install /root/package.deb")
	awaitPort(t, m.second, "5432", false)
	m.checkOnlyTheDatabaseAnswers(t)
	m.checkUntouched(t, before)

	if now := m.shell(t, m.name, showProcesses); now != running {
		t.Errorf("got the processes of the node and the database\n%s\nwant those from before the upgrade:\n%s", now, running)
	}
	m.awaitHealthy(t, "db", 1)
}

func (m tended) enlist(t *testing.T) {
	t.Helper()
	m.shell(t, m.name, m.joinCommand(t))
	m.run(t, 2*time.Minute, "machine", "approve", m.name)
	m.createSubnet(t)
}

func (m tended) createDatabase(t *testing.T, image string) {
	t.Helper()
	m.run(t, 10*time.Minute, "image", "create", image, "-n", "postgresql", "-i", "ON_DEMAND")
	m.run(t, 10*time.Minute, "cluster", "create", "-n", "db", "-k", "POSTGRESQL", "--control-plane", "1", "-v", "small", "--subnet-id", "yard")
}

func (m tended) checkOnlyTheDatabaseAnswers(t *testing.T) {
	t.Helper()
	expectPort(t, m.own, "5432", true)
	expectPort(t, m.own, "2379", false)
	expectPort(t, m.second, "5432", false)
	expectPort(t, m.second, "2379", false)
}
