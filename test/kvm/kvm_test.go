package kvm

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
)

// TestNodeRegisters boots a node on a host that Pleiad reaches over TLS.
func TestNodeRegisters(t *testing.T) {
	in := install(t, 223)
	address := in.host.Trust(t, in.shell(t, "pleiad host credentials ca"))
	// Emulation behaves the same on every machine.
	in.register(t, "--address", address, "--fingerprint", in.host.Fingerprint, "--metadata", "accelerator=emulation")
	in.shell(t, `"$PLEIAD" host show kvm1 | grep 'software emulation'
		pleiad cluster create -n demo -k KUBERNETES --add-on none -c 0 -v small --no-wait`)
	await(t, "the agent has registered", func() bool { return strings.Contains(in.shell(t, "cat server.log"), "node registered") })
	in.shell(t, "pleiad cluster delete demo")
	in.checkEmpty(t)
}

// TestCluster uses a host that Pleiad reaches over SSH, with KVM if that works.
func TestCluster(t *testing.T) {
	in := install(t, 224)
	address, fingerprint := in.host.StartSSH(t, rand.Text(), in.shell(t, "pleiad host credentials ssh-key"))
	in.register(t, "--address", address, "--fingerprint", fingerprint)
	t.Run("a disk attaches to a running VM", func(t *testing.T) { testDisk(t, in) })
	t.Run("a control plane node becomes Ready", func(t *testing.T) { testControlPlane(t, in) })
	in.checkEmpty(t)
}

// testControlPlane asks the node and not its API, which answers slowly in emulation. TestWorkerInVM
// in test/e2e runs pods.
func testControlPlane(t *testing.T, in *installation) {
	t.Log(in.shell(t, `"$PLEIAD" cluster create -n demo -k KUBERNETES --add-on none -c 0 -v small 2>&1`))
	t.Logf("QEMU's CPU time and memory: %s KiB", in.host.Shell(t, "ps -o time=,rss= -u libvirt-qemu"))
	node := in.shell(t, `pleiad node shell demo-master-0 -- sh -ec 'df -B1 --output=size / | tail -n 1; cat /proc/$(pgrep -xo etcd)/oom_score_adj'`)
	image := in.host.Shell(t, `qemu-img info -U /var/lib/libvirt/images/pleiad-image-* | sed -n 's/^virtual size.*(\(.*\) bytes)/\1/p'`)
	var imageBytes, rootBytes, etcdScore int64
	if _, err := fmt.Sscan(image+" "+node, &imageBytes, &rootBytes, &etcdScore); err != nil {
		t.Fatalf("%v in %q and %q", err, image, node)
	}
	if rootBytes <= imageBytes {
		t.Errorf("got a root file system of %d bytes, want more than the image's %d bytes", rootBytes, imageBytes)
	}
	if etcdScore != -997 {
		t.Errorf("got the OOM score %d for etcd, want -997", etcdScore)
	}
	in.shell(t, "pleiad cluster delete demo")
}

func testDisk(t *testing.T, in *installation) {
	in.shell(t, `pleiad flavor create -n ssd -k persistent-disk -c 'persistent-disk.cost 1 COUNT'
		pleiad disk create -n data -f ssd -c 1
		pleiad vm create -n db -f small -i kubernetes -b cluster-vm-disk
		pleiad vm start db`)
	await(t, "the VM has booted", func() bool {
		return strings.Contains(in.host.Shell(t, "cat /var/log/libvirt/qemu/pleiad/*/*"), "starting the agent")
	})
	in.shell(t, "pleiad vm attach-disk db -d data")
	await(t, "the guest has read the disk", func() bool {
		return !strings.Contains(in.host.Shell(t, "virsh domblkstat $(virsh list --name) sdb"), "rd_bytes 0")
	})
	in.shell(t, `pleiad vm detach-disk db -d data
		pleiad vm stop db
		pleiad vm create-image db -n copy
		pleiad vm delete db`)
	in.host.Shell(t, "qemu-img check /var/lib/libvirt/images/pleiad-disk-*")
	in.shell(t, "pleiad disk delete data")
}
