package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
)

// emulatedStep limits a wait for the emulated worker.
const emulatedStep = 10 * time.Minute

// vmWorker is the cluster "demo", whose pool "machines" has one virtual machine.
type vmWorker struct {
	*box
	host *libvirttest.Host
}

// TestWorkerInVM tries what only a node with its own kernel and block devices can do. The control plane
// is a container, because an emulated one would leave no CPU time for pods.
func TestWorkerInVM(t *testing.T) {
	if !*machines {
		t.Skip("run it with `make test-kvm`")
	}
	t.Setenv("PLEIAD_NODE_IMAGE", env(t, "PLEIAD_MACHINE_IMAGE"))
	b := newBox(t)
	saved := saveShopInContainers(t, b)
	b.run(t, 10*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--add-on", "storage")
	w := vmWorker{b, libvirttest.StartHost(t, 225)}
	w.host.AddNetwork(t, b.bridge, b.bridge)
	w.host.ServeStorage(t, b.address.Addr().String())
	registerEmulatedHost(t, b, w.host)
	t.Run("trial node", func(t *testing.T) { runTrial(t, b, "kvm", "--flavor", "machine") })
	b.run(t, 3*emulatedStep, "cluster", "pool", "create", "demo", "machines", "--flavor", "machine", "--host-label", "kernel=own")

	t.Run("defaults", w.checkDefaults)
	t.Run("volumes", w.useVolumes)
	t.Run("volume of another driver", saved.restoreInVM)
	t.Run("sysctls", w.changeSysctls)
	b.run(t, emulatedStep, "cluster", "delete", "demo", "--delete-volumes")
	checkNothingLeft(t, b)
}

// savedShop is a deleted cluster on LXD, whose volume is in the backup "monday".
type savedShop struct {
	shop
	sums string
}

func saveShopInContainers(t *testing.T, b *box) savedShop {
	t.Helper()
	s := newShop(t, b, "0", "1Gi")
	s.sh(t, "shop", "shop", fillScript)
	sums := s.sh(t, "shop", "shop", sumScript)

	b.run(t, 5*time.Minute, "cluster", "backup", "create", "shop", "--name", "monday")
	b.run(t, 5*time.Minute, "cluster", "delete", "shop", "--delete-volumes")
	purgeDeleted(t, b)

	return savedShop{s, sums}
}

// restoreInVM turns LXD's folder into a block device on KVM, and then saves and restores that.
func (s savedShop) restoreInVM(t *testing.T) {
	s.kube(t, "demo", "cordon", "demo-master-0")
	s.run(t, emulatedStep, "cluster", "backup", "restore", "monday", "--namespace", "shop", "--cluster", "demo", "--yes")
	s.expectSums(t, "demo", "shop", s.sums)
	wantIn(t, s.sh(t, "demo", "shop", "grep ' /data ' /proc/mounts"), "/dev/sd")

	s.run(t, emulatedStep, "cluster", "backup", "create", "demo", "--name", "tuesday")
	s.run(t, emulatedStep, "cluster", "backup", "restore", "tuesday", "--namespace", "shop", "--name", "copy")
	s.expectSums(t, "demo", "copy", s.sums)
	s.expectNoScratch(t)

	s.kube(t, "demo", "uncordon", "demo-master-0")
}

// shell runs a script in the virtual machine.
func (w vmWorker) shell(t *testing.T, script string) string {
	t.Helper()
	return strings.TrimSpace(w.run(t, emulatedStep, "node", "shell", "demo-machines-0", "--", "sh", "-ec", script))
}

// await waits until a field of a Kubernetes object has a value.
func (w vmWorker) await(t *testing.T, object, field, want string) {
	t.Helper()
	config := w.kubeconfig(t, "demo")
	eventually(t, object+" has the "+field+" "+want, emulatedStep, func() (bool, string) {
		if got, _ := w.kubectl(t, config, "", "get", object, "-o", "jsonpath={"+field+"}"); got == want {
			return true, got
		}
		warnings, _ := w.kubectl(t, config, "", "events", "--types", "Warning")
		return false, warnings
	})
}

func (w vmWorker) checkDefaults(t *testing.T) {
	var answer struct {
		Config struct {
			CgroupDriver                string            `json:"cgroupDriver"`
			ImageGCHighThresholdPercent int               `json:"imageGCHighThresholdPercent"`
			EvictionHard                map[string]string `json:"evictionHard"`
		} `json:"kubeletconfig"`
	}
	check(t, json.Unmarshal([]byte(w.kube(t, "demo", "get", "--raw", "/api/v1/nodes/demo-machines-0/proxy/configz")), &answer))
	kubelet := answer.Config
	if kubelet.CgroupDriver != "systemd" || kubelet.ImageGCHighThresholdPercent != 85 {
		t.Errorf("got %+v, want the driver systemd and image collection at 85%%", kubelet)
	}
	thresholds := map[string]string{
		"memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%",
		"imagefs.available": "15%", "imagefs.inodesFree": "5%",
	}
	if !maps.Equal(kubelet.EvictionHard, thresholds) {
		t.Errorf("got eviction thresholds %v, want %v", kubelet.EvictionHard, thresholds)
	}
	for script, want := range map[string]string{
		"cat /proc/$(pgrep -xo kubelet)/oom_score_adj":                           "-999",
		"cat /proc/$(pgrep -xo containerd)/oom_score_adj":                        "-999",
		"cat /proc/$(pgrep -xo pleiad-agent)/oom_score_adj":                      "-900",
		"grep -c 'cri-containerd-.*[.]scope' /proc/$(pgrep -xo flanneld)/cgroup": "1",
		"sysctl -n net.netfilter.nf_conntrack_max":                               "131072",
		"sysctl -n net.netfilter.nf_conntrack_tcp_timeout_close_wait":            "3600",
		"sysctl -n fs.inotify.max_user_instances":                                "8192",
	} {
		if got := w.shell(t, script); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
	conditions := w.kube(t, "demo", "get", "node/demo-machines-0", "-o", `jsonpath={.status.conditions[?(@.status=="True")].type}`)
	if strings.Contains(conditions, "Pressure") {
		t.Errorf("got the conditions %s, want a new node without pressure", conditions)
	}
}

// podsWithVolumes takes the address of an NFS server and an image. The two pods share the NFS volume.
const podsWithVolumes = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec:
  storageClassName: nfs
  accessModes: [ReadWriteMany]
  capacity: {storage: 100Gi}
  nfs: {server: %[1]s, path: /share}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec: {storageClassName: nfs, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  nodeSelector: {pleiad.local/pool: machines}
  restartPolicy: Never
  volumes: [{name: shared, persistentVolumeClaim: {claimName: shared}}]
  containers:
    - {name: main, image: "%[2]s", command: [sh, -c, echo tuesday >/shared/file], volumeMounts: [{name: shared, mountPath: /shared}]}
---
apiVersion: v1
kind: Pod
metadata: {name: data}
spec:
  nodeSelector: {pleiad.local/pool: machines}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data}}
    - {name: shared, persistentVolumeClaim: {claimName: shared}}
  containers:
    - {name: main, image: "%[2]s", command: [sleep, 1d], volumeMounts: [{name: data, mountPath: /data}, {name: shared, mountPath: /shared}]}`

// useVolumes mounts an NFS export, and a disk that the driver must find by its serial number, format and grow.
func (w vmWorker) useVolumes(t *testing.T) {
	remove := w.apply(t, fmt.Sprintf(podsWithVolumes, w.address.Addr(), w.busybox(t)))
	w.await(t, "pod/writer", ".status.phase", "Succeeded")
	w.await(t, "pod/data", ".status.phase", "Running")
	prints := func(script, want string) {
		t.Helper()
		if got := strings.TrimSpace(w.kube(t, "demo", "exec", "data", "--", "sh", "-ec", script)); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
	prints("ulimit -Hn", "1048576")
	prints("cat /shared/file", "tuesday")
	if got := w.host.Shell(t, "cat /var/share/file"); got != "tuesday" {
		t.Errorf("got %q on the NFS server, want tuesday", got)
	}
	prints(`awk '$2 == "/data" { print $3 }' /proc/mounts`, "ext4")
	prints("echo monday >/data/file; fallocate -l 1500000000 /data/large 2>/dev/null || echo full", "full")
	w.kube(t, "demo", "patch", "pvc/data", "--patch", "spec: {resources: {requests: {storage: 2Gi}}}")
	w.await(t, "pvc/data", ".status.capacity.storage", "2Gi")
	prints("fallocate -l 1500000000 /data/large; cat /data/file", "monday")
	remove()
}

// changeSysctls sets two that a system container cannot. The node's own defaults also have the second,
// and are applied again when containerd starts.
func (w vmWorker) changeSysctls(t *testing.T) {
	w.run(t, emulatedStep, "cluster", "pool", "update", "demo", "machines", "--set", "sysctls=vm.max_map_count=262145,net.netfilter.nf_conntrack_tcp_timeout_close_wait=77")
	got := w.shell(t, "systemctl restart containerd; sysctl -n vm.max_map_count net.netfilter.nf_conntrack_tcp_timeout_close_wait")
	if want := "262145\n77"; got != want {
		t.Errorf("got the sysctls %q, want %q", got, want)
	}
	if log := w.run(t, emulatedStep, "node", "logs", "demo-machines-0", "--unit", "containerd"); !strings.Contains(log, "containerd successfully booted") {
		t.Errorf("got this log of containerd, want its start in it:\n%s", log)
	}
}
