package e2e

import (
	"bufio"
	"fmt"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/libvirt/libvirttest"
)

// podWithClients takes an image and the address of the storage servers.
const podWithClients = `
apiVersion: v1
kind: Pod
metadata: {name: clients}
spec:
  restartPolicy: Never
  nodeSelector: {pleiad.local/pool: metal}
  securityContext: {appArmorProfile: {type: RuntimeDefault}}
  containers:
  - name: main
    image: %s
    command: [sh, -ec, 'touch /nfs/file /iscsi/file; cat /proc/self/attr/current; grep -e /nfs -e /iscsi /proc/mounts']
    volumeMounts: [{name: nfs, mountPath: /nfs}, {name: iscsi, mountPath: /iscsi}]
  volumes:
  - {name: nfs, nfs: {server: %[2]s, path: /share}}
  - {name: iscsi, iscsi: {targetPortal: %[2]s, iqn: "iqn.2027-01.test:lun", lun: 1, fsType: ext4}}
`

// useClients runs a pod with NFS, iSCSI and AppArmor in the pool "metal" of the cluster "demo".
func (y yard) useClients(t *testing.T) {
	t.Helper()
	y.serveStorage(t)
	if out, err := y.tryKube(t, "demo", fmt.Sprintf(podWithClients, y.busybox(t), y.gateway.Addr()), "create", "--filename", "-"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	eventually(t, "a pod writes to NFS and iSCSI", 5*time.Minute, func() (bool, string) {
		phase := y.kube(t, "demo", "get", "pod/clients", "-o", "jsonpath={.status.phase}")
		return phase == "Succeeded", y.kube(t, "demo", "describe", "pod/clients")
	})

	said := y.kube(t, "demo", "logs", "clients")
	for _, want := range []string{"cri-containerd.apparmor.d (enforce)", "/nfs nfs4", "/iscsi ext4"} {
		wantIn(t, said, want)
	}
	y.kube(t, "demo", "delete", "pod/clients", "--now")
}

// serveStorage starts the servers at the yard's gateway. Their namespaces end with the test.
func (y yard) serveStorage(t *testing.T) {
	t.Helper()
	script := "mount -t tmpfs var /var; mount -t tmpfs run /run; mkdir /var/log; ln -s /run /var/run\n" + libvirttest.StorageServers + "\necho ready; sleep infinity"
	servers := exec.CommandContext(t.Context(), "unshare", "--mount-proc", "--pid", "--kill-child", "sh", "-ec", script, "sh", y.gateway.Addr().String())
	servers.Stderr, servers.SysProcAttr = t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := servers.StdoutPipe()
	check(t, err)

	check(t, servers.Start())
	t.Cleanup(func() { _ = servers.Wait() }) // the end of the test has killed it

	_, err = bufio.NewReader(out).ReadString('\n')
	check(t, err)
}
