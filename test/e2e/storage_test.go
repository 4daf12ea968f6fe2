package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// storageClaim takes a name, a size and a data source.
	storageClaim = `---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: %s, labels: {test: storage}}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: %s}}
  dataSource: %s
`
	// storagePod takes the name of its claim, a node and an image.
	storagePod = `---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {test: storage}}
spec:
  nodeSelector: {kubernetes.io/hostname: %[2]s}
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1000, fsGroup: 1000}
  containers:
    - {name: main, image: %[3]q, command: [sleep, 1d], volumeMounts: [{name: data, mountPath: /data}]}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: %[1]s}}
`
	storageSnapshot = `
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: monday, labels: {test: storage}}
spec:
  source: {persistentVolumeClaimName: data}
`
)

// testStorage follows a volume through growth, a snapshot, a clone and a move to another host.
func testStorage(t *testing.T, b *box) {
	b.enable(t, "storage")
	config, image := b.kubeconfig(t, "demo"), b.busybox(t)
	kube := func(stdin, command string, more ...string) string {
		t.Helper()
		out, err := b.kubectl(t, config, stdin, append(strings.Fields(command), more...)...)
		if err != nil {
			events, _ := b.kubectl(t, config, "", "events", "--types=Warning")
			t.Fatalf("kubectl %s: %v\n%s\n%s", command, err, out, events)
		}
		return strings.TrimSpace(out)
	}
	wait := func(what string) { // kubectl itself may run for only two minutes
		t.Helper()
		eventually(t, what, 6*time.Minute, func() (bool, string) {
			out, err := b.kubectl(t, config, "", strings.Fields("wait --timeout=100s "+what)...)
			if err != nil {
				events, _ := b.kubectl(t, config, "", "events", "--types=Warning")
				out += events
			}
			return err == nil, out
		})
	}
	expect := func(pod, want string) {
		t.Helper()
		wait("--for=condition=Ready pod/" + pod)
		if got := kube("", "exec "+pod+" -- cat /data/file"); got != want {
			t.Errorf("pod %s: got %q in its volume, want %q", pod, got, want)
		}
	}
	workers := slices.DeleteFunc(get[[]model.VM](t, b, "cluster", "list-vms", "demo"), func(v model.VM) bool { return v.Pool == "" })
	first, second := workers[0], workers[1]
	if first.HostID == second.HostID {
		t.Fatalf("got both workers on host %s, want them apart", first.Host)
	}

	began := time.Now()
	kube(fmt.Sprintf(storageClaim, "data", "1Gi", "null")+fmt.Sprintf(storagePod, "data", first.Name, image), "apply -f -")
	wait("--for=condition=Ready pod/data")
	t.Logf("PVC to mounted pod: %.1f s", time.Since(began).Seconds())

	kube("", "exec data -- sh -c", "echo monday >/data/file && sync /data/file")
	kube(storageSnapshot, "apply -f -")
	wait("--for=jsonpath={.status.readyToUse}=true volumesnapshot/monday")
	kube("", "exec data -- sh -c", "echo tuesday >/data/file && sync /data/file")

	const fill = "exec data -- fallocate -l 1500000000 /data/large"
	if out, _ := b.kubectl(t, config, "", strings.Fields(fill)...); !strings.Contains(out, "quota exceeded") {
		t.Errorf("1.5 GB in a volume of 1 GB: got %q, want a refusal", out)
	}
	kube(fmt.Sprintf(storageClaim, "data", "2Gi", "null"), "apply -f -")
	wait("--for=jsonpath={.status.capacity.storage}=2Gi pvc/data")
	kube("", fill)
	kube("", "exec data -- rm /data/large")

	kube(fmt.Sprintf(storageClaim, "restored", "1Gi", "{apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: monday}")+
		fmt.Sprintf(storageClaim, "cloned", "3Gi", "{kind: PersistentVolumeClaim, name: data}")+
		fmt.Sprintf(storagePod, "restored", first.Name, image)+fmt.Sprintf(storagePod, "cloned", first.Name, image), "apply -f -")
	expect("restored", "monday")
	expect("cloned", "tuesday")

	began = time.Now()
	kube("", "delete pods -l test=storage")
	kube(fmt.Sprintf(storagePod, "data", second.Name, image), "apply -f -")
	expect("data", "tuesday")
	t.Logf("pod and volume moved to another host: %.1f s", time.Since(began).Seconds())
	if d := get[model.Disk](t, b, "disk", "show", "demo/default/data"); d.HostID != second.HostID || d.CapacityGB != 2 {
		t.Errorf("got a disk of %d GB on host %s, want 2 GB on %s", d.CapacityGB, d.Host, second.Host)
	}

	kube("", "delete pods,volumesnapshots,pvc -l test=storage --wait=false")
	eventually(t, "the disks are deleted", 6*time.Minute, func() (bool, string) {
		list := b.run(t, time.Minute, "disk", "list", "-o", "table")
		return !strings.Contains(list, "demo/default/"), list
	})
}
