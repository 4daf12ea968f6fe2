package e2e

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
	"github.com/pleiad/pleiad/internal/model"
)

var machines = flag.Bool("machines", false, "run TestKindsInVMs, for which the images need the format qcow2")

// machineTrial is a cluster in virtual machines. Unlike containers, they have block devices, their
// own kernel and control groups v2.
type machineTrial struct {
	*kindTrial
	host *libvirttest.Host
}

// TestKindsInVMs runs one node for each role of a kind in QEMU's emulation.
func TestKindsInVMs(t *testing.T) {
	if !*machines {
		t.Skip("run it with `make test-kinds-kvm`")
	}
	b := newBox(t, 15)
	host := addEmulatedHost(t, b)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			m := machineTrial{newKindTrial(t, b, folder), host}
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
	b.run(t, 5*time.Minute, "host", "create", "--driver", "libvirt", "--name", "kvm", "--metadata", "accelerator=emulation",
		"--address", host.Trust(t, b.run(t, time.Minute, "host", "credentials", "ca")), "--fingerprint", host.Fingerprint)
	network := strings.TrimSuffix(host.Address, "1")
	b.run(t, time.Minute, "subnet", "create", "-n", "machines", "--portgroups", "default", "--cidr", network+"0/24",
		"--gateway", host.Address, "--dns", host.Address, "--range", network+"10-"+network+"99")
	b.run(t, time.Minute, "flavor", "create", "-n", "machine", "-k", "vm", "-c", "vm.cpu 2 COUNT, vm.memory 2 GB")
	return host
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
	m.host.Shell(t, `for name in $(virsh list --name); do virsh reset "$name"; done`)
	m.client.write(t, "reset")
	m.verify(t, "restarted")
	if now := m.nodeIDs(t); !slices.Equal(now, before) {
		t.Errorf("got the nodes %q, want %q", now, before)
	}
}

func (m machineTrial) replace(t *testing.T) { m.changeImage(t, m.upload(t), "replaced") }
