package host

import (
	"testing"
)

// daemon is Incus or LXD, as Debian packages it.
type daemon struct {
	name string
	// admin is the command for its operator, and storage has the flags for its pool.
	admin, storage string
	// socket belongs to group.
	socket, group string
}

// init returns the command that gives it a storage pool and a bridge.
func (d daemon) init() string { return d.admin + " init --auto " + d.storage }

// Between them, they have the two most common types of storage pool.
var daemons = []daemon{
	{"incus", "incus admin", "--storage-backend btrfs --storage-create-loop 100", "/var/lib/incus/unix.socket", "incus-admin"},
	{"lxd", "lxd", "--storage-backend dir", "/var/lib/lxd/unix.socket", "lxd"},
}

// TestPackage follows the manual from the package to a cluster, on a host that also runs the server.
func TestPackage(t *testing.T) {
	for _, d := range daemons {
		for _, c := range []cluster{postgresql, swarm, kubernetes} {
			t.Run(d.name+"-"+c.image, func(t *testing.T) { testPackage(boot(t, d.name), d, c) })
		}
	}
}

func testPackage(m *machine, d daemon, c cluster) {
	m.prepareHost(d, c)
	m.installServer(d)

	m.run(asUser("sudo pleiad setup --non-interactive --admin ada --admin-password-file /etc/machine-id --cluster ''" +
		" --host-name host --host-address unix:" + d.socket + " --host-metadata '" + c.metadata + "' --image /mnt/" + c.image + ".tar"))
	m.expect(asUser("pleiad host check host"), `br_netfilter is loaded`, `all controllers that nodes need`)
	if c.trial {
		m.expect(asUser("pleiad host check host --trial"), `written to a new disk`, `the server has reached the node`)
	}

	m.run(asUser("pleiad --non-interactive cluster create first " + c.flags))
	m.use(c, asUser)
	nodes := m.run(asUser("pleiad -n vm list | cut -f 1 | sort"))

	m.reboot()
	m.awaitHealth(c, asUser)
	m.expect(asUser("pleiad -n vm list | cut -f 1 | sort"), `\A`+nodes+`\z`) // none was replaced
}

// prepareHost follows docs/hosts/lxd.md.
func (m *machine) prepareHost(d daemon, c cluster) {
	m.run(d.init())
	m.run("modprobe br_netfilter; echo br_netfilter >/etc/modules-load.d/br_netfilter.conf")
	m.run("echo net.core.wmem_default=8388608 >/etc/sysctl.d/pleiad.conf; sysctl --load /etc/sysctl.d/pleiad.conf")
	if c.prepare != "" {
		m.run(c.prepare)
	}
}

// installServer follows docs/start/install.md.
func (m *machine) installServer(d daemon) {
	m.expect("DEBIAN_FRONTEND=noninteractive apt-get install -qq -o Dpkg::Use-Pty=0 /mnt/pleiad_*.deb", `/setup#`)

	m.run("printf '[Service]\\nSupplementaryGroups=" + d.group + "\\n' | systemctl edit --stdin pleiad")
	m.run("sed -i 's/^#allow-local-containers: false/allow-local-containers: true/' /etc/pleiad/server.yaml; systemctl restart pleiad")
}

// TestDevbox starts a devbox beside the machine's own daemon, and starts it again after a reboot.
func TestDevbox(t *testing.T) {
	for _, d := range daemons {
		t.Run(d.name, func(t *testing.T) { testDevbox(boot(t, d.name), d) })
	}
}

func testDevbox(m *machine, d daemon) {
	const (
		up   = "sudo pleiad devbox up --image /mnt/postgresql.tar --cluster first"
		show = "ls /sys/class/net; nft list tables; sysctl net.core.wmem_default fs.inotify.max_user_instances"
	)
	state := d.admin + " waitready; " + show // the daemon starts on demand

	m.run(d.init())
	m.run("dpkg-deb --fsys-tarfile /mnt/pleiad_*.deb | tar -C / -x ./usr/bin/pleiad")
	before := m.run(state)

	m.expect(asUser(up), `sudo -i`)
	m.expect(asUser("! pleiad devbox env"), `sudo -i`)
	m.use(postgresql, inDevbox)

	m.reboot()
	m.run("journalctl --boot -1 --dmesg --grep 'veth.*left promiscuous mode'") // the nodes stopped before the machine's services did
	m.run(asUser(up))
	m.awaitHealth(postgresql, inDevbox)

	m.run(asUser("sudo pleiad devbox down"))
	if after := m.run(state); after != before {
		m.t.Errorf("got the machine's state\n%s\nwant it as before the devbox:\n%s", after, before)
	}
}

func inDevbox(script string) string { return `eval "$(pleiad devbox env)"; ` + script }
