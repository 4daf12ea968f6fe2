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

func testControlPlane(t *testing.T, in *installation) {
	t.Log(in.shell(t, `"$PLEIAD" cluster create -n demo -k KUBERNETES --add-on none -c 0 -v small 2>&1`))
	t.Logf("QEMU's CPU time and memory: %s KiB", in.host.Shell(t, "ps -o time=,rss= -u libvirt-qemu"))
	capacity := in.shell(t, `tar xf "$PLEIAD_MACHINE_IMAGE" lxd/rootfs.squashfs
		unsquashfs -d root lxd/rootfs.squashfs usr/bin/kubectl >&2
		pleiad cluster kubeconfig demo >kubeconfig
		kubectl="root/usr/bin/kubectl --kubeconfig kubeconfig --cache-dir cache"
		$kubectl wait --for condition=Ready --timeout 5m nodes --all >&2
		$kubectl get nodes -o 'jsonpath={.items[0].status.capacity.ephemeral-storage}' |
			tr k K | numfmt --from=auto`)
	image := in.host.Shell(t, `qemu-img info -U /var/lib/libvirt/images/pleiad-image-* | sed -n 's/^virtual size.*(\(.*\) bytes)/\1/p'`)
	var rootBytes, imageBytes int64
	if _, err := fmt.Sscanf(capacity+" "+image, "%d %d", &rootBytes, &imageBytes); err != nil || rootBytes <= imageBytes {
		t.Errorf("got a root file system of %s bytes, want more than the image's %s bytes", capacity, image)
	}
	t.Run("the node has the defaults of a VM", func(t *testing.T) { testDefaults(t, in) })
	t.Run("the node takes settings", func(t *testing.T) { testSettings(t, in) })
	t.Run("a pod uses a volume", func(t *testing.T) { testVolume(t, in) })
	in.shell(t, "pleiad cluster delete demo --delete-volumes")
}

// testSettings sets sysctls that a system container cannot, of which the node's own defaults also set one.
func testSettings(t *testing.T, in *installation) {
	got := in.shell(t, `"$PLEIAD" cluster update demo --set sysctls=vm.max_map_count=262145,net.netfilter.nf_conntrack_tcp_timeout_close_wait=77 >&2
		pleiad node logs demo-master-0 --unit kubelet --lines 1 >&2
		pleiad node shell demo-master-0 -- sh -ec 'systemctl restart containerd; sysctl -n vm.max_map_count net.netfilter.nf_conntrack_tcp_timeout_close_wait'`)
	if want := "262145 77"; strings.Join(strings.Fields(got), " ") != want {
		t.Errorf("got the sysctls %q, want %s", got, want)
	}
}

const podWithVolume = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: data}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers: [{name: main, image: "pleiad.local/busybox:1.35.0", command: [sleep, 1d], volumeMounts: [{name: data, mountPath: /data}]}]`

// testVolume covers what nodes in containers do not need: the driver finds a disk by its serial
// number, formats it, and grows its file system.
func testVolume(t *testing.T, in *installation) {
	t.Log(in.shell(t, `kubectl="root/usr/bin/kubectl --kubeconfig kubeconfig --cache-dir cache"
		trap '$kubectl events --types Warning >&2' EXIT
		"$PLEIAD" cluster add-on enable demo storage 2>&1
		echo "$1" | $kubectl apply --validate=false -f -
		$kubectl wait --for condition=Ready --timeout 15m pod/data
		$kubectl exec data -- sh -ec 'echo monday >/data/file; grep " /data ext4 " /proc/mounts; ! fallocate -l 1500000000 /data/large'
		$kubectl patch pvc data --patch 'spec: {resources: {requests: {storage: 2Gi}}}'
		$kubectl wait --for 'jsonpath={.status.capacity.storage}=2Gi' --timeout 15m pvc/data
		$kubectl exec data -- sh -ec 'fallocate -l 1500000000 /data/large; grep monday /data/file'`, podWithVolume))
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
