package faults

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// network is a bridge on this machine. Services on the network listen on the bridge's address.
type network struct {
	bridge, address string
}

// Users, nodes and other servers reach a server over toUsers. etcd and the hosts each have a
// separate network.
var (
	toUsers = network{"pltfu", "100.64.241.1"}
	toEtcd  = network{"pltfe", "100.64.242.1"}
	toHosts = network{"pltfh", "100.64.243.1"}
)

// link connects a server to a network. While it is down, packets are dropped silently.
type link struct {
	t    *testing.T
	name string // interface on the bridge's side
}

func (l *link) disconnect() { run(l.t, "ip", "link", "set", l.name, "down") }
func (l *link) reconnect()  { run(l.t, "ip", "link", "set", l.name, "up") }

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v: %s", name, strings.Join(args, " "), err, out)
	}
}

// createNetworks creates the bridges, replacing any that an earlier run left behind.
func createNetworks(t *testing.T) {
	t.Helper()
	for _, n := range []network{toUsers, toEtcd, toHosts} {
		remove := func() { _ = exec.Command("ip", "link", "delete", n.bridge).Run() }
		remove()
		// Without a fixed MAC address, a bridge changes it as ports are added. Servers that
		// have cached the old one then cannot reach the bridge for seconds.
		run(t, "ip", "link", "add", n.bridge, "address", "02:00:00:00:00:01", "type", "bridge")
		t.Cleanup(remove)
		run(t, "ip", "address", "add", n.address+"/24", "dev", n.bridge)
		run(t, "ip", "link", "set", n.bridge, "up")
	}
}

// createNamespace creates a server's network namespace and links. address is the server's
// address on toUsers.
func createNamespace(t *testing.T, server int) (name, address string, links map[network]*link) {
	t.Helper()
	name = fmt.Sprint("pltf", server)
	remove := func() {
		_ = exec.Command("ip", "netns", "delete", name).Run()
		for _, n := range []network{toUsers, toEtcd, toHosts} { // a namespace can linger until its connections close
			_ = exec.Command("ip", "link", "delete", fmt.Sprint(n.bridge, server)).Run()
		}
	}
	remove()
	run(t, "ip", "netns", "add", name)
	t.Cleanup(remove)
	run(t, "ip", "-n", name, "link", "set", "lo", "up")
	links = map[network]*link{}
	for _, n := range []network{toUsers, toEtcd, toHosts} {
		l := &link{t, fmt.Sprint(n.bridge, server)}
		own := strings.TrimSuffix(n.address, "1") + fmt.Sprint(10+server)
		run(t, "ip", "link", "add", l.name, "type", "veth", "peer", "name", n.bridge, "netns", name)
		run(t, "ip", "link", "set", l.name, "master", n.bridge, "up")
		run(t, "ip", "-n", name, "address", "add", own+"/24", "dev", n.bridge)
		run(t, "ip", "-n", name, "link", "set", n.bridge, "up")
		if n == toUsers {
			address = own
		}
		links[n] = l
	}
	return name, address, links
}
