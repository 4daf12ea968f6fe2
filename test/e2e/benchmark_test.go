package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// listFailedChecks prints the numbers of the CIS benchmark's checks that a node fails, of those that kubeadm's defaults fail.
const listFailedChecks = `
mode() { [ "$(stat -c %a "$2")" = 600 ] || echo "$1"; }
flag() { tr '\0' '\n' <"/proc/$(pidof "$2")/cmdline" | grep -q -e "^--$3" || echo "$1"; }

if [ -e /etc/kubernetes/admin.conf ]; then
  [ "$(stat -c %U:%G:%a /var/lib/etcd)" = etcd:etcd:700 ] || echo 1.1.12
  flag 1.2.5 kube-apiserver kubelet-certificate-authority=
  flag 1.2.15 kube-apiserver profiling=false
  flag 1.2.17 kube-apiserver audit-log-maxage=30
  flag 1.2.18 kube-apiserver 'audit-log-maxbackup=[12]0'
  flag 1.2.19 kube-apiserver audit-log-maxsize=100
  flag 1.2.30 kube-apiserver service-account-extend-token-expiration=false
  flag 1.3.2 kube-controller-manager profiling=false
  flag 1.4.1 kube-scheduler profiling=false
fi
mode 4.1.1 /etc/systemd/system/kubelet.service.d/10-kubeadm.conf
mode 4.1.9 /var/lib/kubelet/config.yaml`

// expectFailedChecks also expects that the API server reaches each kubelet.
func expectFailedChecks(t *testing.T, b *box, cluster string, want ...string) {
	t.Helper()
	var got []string
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		got = append(got, strings.Fields(onNode(t, b, cluster, v.Name, listFailedChecks))...)
		b.kube(t, cluster, "get", "--raw", "/api/v1/nodes/"+v.Name+"/proxy/healthz")
	}

	slices.Sort(got)
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("got the failed checks %v, want %v", got, want)
	}
}

// TestServerUpgradeHardens takes a cluster of v0.6.0 to the whole benchmark, in two upgrades.
func TestServerUpgradeHardens(t *testing.T) {
	old, today, image := openRelease(t, v060), env(t, "PLEIAD"), env(t, "PLEIAD_NODE_IMAGE")
	old.use(t)
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small")

	b.pleiad = today
	b.up(t)
	b.run(t, 8*time.Minute, "cluster", "resize", "demo", "2")
	b.run(t, 8*time.Minute, "cluster", "resize", "demo", "1", "--node", "demo-worker-1")
	expectFailedChecks(t, b, "demo", "1.1.12", "1.2.15", "1.2.17", "1.2.19", "1.2.30", "1.2.5", "1.3.2", "1.4.1", "4.1.1", "4.1.9")

	b.run(t, 5*time.Minute, "image", "create", image, "-n", "second")
	b.run(t, time.Minute, "cluster", "upgrade", "demo", "--image-id", "second", "--no-wait")
	eventually(t, "the upgrade ends", 20*time.Minute, func() (bool, string) {
		if out, _ := b.tryKube(t, "demo", "", "get", "--raw", "/api/v1/nodes/demo-worker-0/proxy/healthz"); strings.Contains(out, "x509") {
			t.Errorf("an API server refuses a kubelet: %s", out)
		}

		cl := get[model.Cluster](t, b, "cluster", "show", "demo")
		return cl.TaskID == "", string(cl.State)
	})
	expectFailedChecks(t, b, "demo", "1.2.30")

	b.run(t, 5*time.Minute, "image", "create", image, "-n", "third")
	b.run(t, 20*time.Minute, "cluster", "upgrade", "demo", "--image-id", "third", "--harden")
	expectFailedChecks(t, b, "demo")
}
