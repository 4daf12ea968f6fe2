package e2e

import (
	"flag"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
	"github.com/pleiad/pleiad/internal/model"
)

var machines = flag.Bool("machines", false, "run the tests with emulated VMs, for which the images need the format qcow2")

// machineTrial is a cluster in virtual machines. Unlike containers, they have block devices, their
// own kernel and control groups v2.
type machineTrial struct {
	*kindTrial
	host *libvirttest.Host
}

// TestKindsInVMs runs one node for each role that a kind needs, in QEMU's emulation.
func TestKindsInVMs(t *testing.T) {
	if !*machines {
		t.Skip("run it with `make test-kinds-kvm`")
	}
	b := newBox(t)
	host := addEmulatedHost(t, b)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			m := machineTrial{newKindTrial(t, b, folder), host}
			m.shape = map[string]int{}
			for _, r := range m.roles() {
				m.shape[r.Name] = min(1, r.DefaultCount)
			}
			m.flavor, m.options = "machine", append(m.options, "--subnet-id", "machines")
			t.Cleanup(func() { m.delete(t) }) // the next kind needs the CPUs
			m.run(t, []kindStage{
				{"create", m.create}, {"enlarge the disk", m.enlargeDisk}, {"cut the power", m.cutPower}, {"replace", m.replace},
			})
		})
	}
}

// addEmulatedHost gives a box a libvirt host, with the subnet "machines" and the flavor "machine".
func addEmulatedHost(t *testing.T, b *box) *libvirttest.Host {
	t.Helper()
	for _, h := range get[[]model.Host](t, b, "host", "list") {
		b.run(t, time.Minute, "host", "suspend", h.ID)
	}
	host := libvirttest.StartHost(t, 225)
	registerEmulatedHost(t, b, host)
	network := strings.TrimSuffix(host.Address, "1")
	b.run(t, time.Minute, "subnet", "create", "-n", "machines", "--portgroups", "default", "--cidr", network+"0/24",
		"--gateway", host.Address, "--dns", host.Address, "--range", network+"10-"+network+"99")
	return host
}

// registerEmulatedHost adds a host with the label kernel=own, and the flavor "machine".
func registerEmulatedHost(t *testing.T, b *box, host *libvirttest.Host) {
	t.Helper()
	b.run(t, 5*time.Minute, "host", "create", "--driver", "libvirt", "--name", "kvm", "--metadata", "accelerator=emulation", "--label", "kernel=own",
		"--address", host.Trust(t, b.run(t, time.Minute, "host", "credentials", "ca")), "--fingerprint", host.Fingerprint)
	b.run(t, time.Minute, "flavor", "create", "-n", "machine", "-k", "vm", "-c", "vm.cpu 2 COUNT, vm.memory 2 GB")
}

// enlargeDisk grows a mounted file system.
func (m machineTrial) enlargeDisk(t *testing.T) {
	if !slices.Contains(m.options, "--data-disk-size") {
		t.Skip("the kind's test has no data disk")
	}
	m.b.run(t, 10*time.Minute, "cluster", "update", m.name, "--data-disk-size", "3")
	m.verify(t, "enlarged")
}

// cutPower resets all nodes, which lose what their kernels have not written. They must come back by themselves.
func (m machineTrial) cutPower(t *testing.T) {
	before := m.nodeIDs(t)
	<-time.After(3 * time.Second) // Valkey writes its log to the disk once a second
	m.host.Shell(t, `for id; do virsh reset "$id"; done`, before...)
	for _, id := range before {
		eventually(t, "the node has booted again", 10*time.Minute, func() (bool, string) {
			console := m.console(t, id)
			return strings.Count(console, "starting the agent") > 1, console
		})
	}
	endpoint := must(url.Parse(get[model.Cluster](t, m.b, "cluster", "show", m.name).Endpoint))
	eventually(t, "the endpoint is open", 10*time.Minute, func() (bool, string) { // the conditions may be from before the cut
		conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(t.Context(), "tcp", endpoint.Host)
		return err == nil && conn.Close() == nil, fmt.Sprint(err)
	})
	m.client.write(t, "reset")
	m.verify(t, "restarted")
	for _, id := range before {
		if strings.Contains(m.console(t, id), "Start keepalived.service") {
			t.Errorf("the cluster's address needed a repair:\n%s", m.console(t, id))
		}
	}
	if now := m.nodeIDs(t); !slices.Equal(now, before) {
		t.Errorf("got the nodes %q, want %q", now, before)
	}
}

func (m machineTrial) replace(t *testing.T) { m.changeImage(t, m.upload(t), "replaced") }

func (m machineTrial) console(t *testing.T, id string) string {
	t.Helper()
	return m.host.Shell(t, `cat "/var/log/libvirt/qemu/pleiad/$1/console.log"`, id)
}
