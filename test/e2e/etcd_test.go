package e2e

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testServerKills creates, grows and shrinks a cluster while it kills the server repeatedly.
// No VM may be lost or duplicated, and no task may fail.
func testServerKills(t *testing.T, b *box, name string, createFlags ...string) {
	createUnderKills(t, b, name, createFlags...)
	changeUnderKills(t, b, name, 3, 2, "resize", name, "2")
	changeUnderKills(t, b, name, 2, 2, "resize", name, "1")
}

// createUnderKills creates a cluster with one worker and no add-ons while it kills the server repeatedly.
func createUnderKills(t *testing.T, b *box, name string, flags ...string) {
	changeUnderKills(t, b, name, 2, 4, append([]string{"create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small"}, flags...)...)
}

// changeUnderKills runs "cluster ARGS" on the box's only cluster, which must then have this number of nodes.
func changeUnderKills(t *testing.T, b *box, name string, nodes, kills int, args ...string) {
	b.run(t, time.Minute, append([]string{"cluster"}, append(args, "--no-wait")...)...)
	for range kills {
		restartServer(t, b)
	}
	eventually(t, "the task ends", 5*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", name)
		return c.TaskID == "", string(c.State)
	})
	b.awaitHealthy(t, name, nodes)
	there := len(strings.Fields(b.instances(t, 0))) + len(strings.Fields(b.instances(t, 1)))
	if orphans := get[[]model.Orphan](t, b, "orphans", "list"); there != nodes || len(orphans) > 0 {
		t.Errorf("after %v: got %d instances and orphans %v, want %d and no orphans", args, there, orphans, nodes)
	}
	for _, task := range get[[]model.Task](t, b, "task", "list") {
		if (task.Operation == "CREATE_CLUSTER" || task.Operation == "RESIZE_CLUSTER") && task.State != model.TaskCompleted {
			t.Errorf("task %s is %s, want COMPLETED", task.Operation, task.State)
		}
	}
}

// freezeWorker freezes the worker of cluster "hung". Its host still reports the VM.
func freezeWorker(t *testing.T, b *box) (worker model.VM, since time.Time) {
	worker = b.node(t, "hung", "hung-worker-0")
	host, instance := b.instanceOf(t, worker)
	b.lxc(t, host, "pause", instance)
	return worker, time.Now()
}

// shareEtcd creates the cluster "lender" with the given flags, and the cluster "borrower" on its etcd nodes.
// It checks that the two are kept apart.
func shareEtcd(t *testing.T, b *box, flags ...string) (lender, borrower model.Cluster) {
	b.run(t, 5*time.Minute, append([]string{"cluster", "create", "-n", "lender", "-k", "KUBERNETES", "--add-on", "none", "--etcd-vm-flavor", "tiny", "-v", "small"}, flags...)...)
	b.run(t, 5*time.Minute, "cluster", "create", "-n", "borrower", "-k", "KUBERNETES", "--add-on", "none", "-c", "0", "--etcd-of", "lender", "-v", "small")
	lender, borrower = get[model.Cluster](t, b, "cluster", "show", "lender"), get[model.Cluster](t, b, "cluster", "show", "borrower")
	for _, name := range []string{"lender", "borrower"} {
		b.kube(t, name, "create", "namespace", "of-"+name)
	}
	// The borrower has no workers, so its control plane node runs pods.
	b.kube(t, "borrower", "run", "work", "--image", b.busybox(t), "--command", "--", "sleep", "1000")
	b.kube(t, "borrower", "wait", "--for=condition=Ready", "pod/work", "--timeout=60s")
	b.refuse(t, borrower.ID, "cluster", "delete", "lender")
	t.Run("nodes are unprivileged", func(t *testing.T) { testUnprivileged(t, b, "lender") })
	t.Run("a token is for one cluster", func(t *testing.T) { testTokenScope(t, b, "lender", "borrower") })
	t.Run("a cluster sees its own keys only", func(t *testing.T) { testEtcdPermissions(t, b, borrower.ID) })
	return lender, borrower
}

// testSharedEtcd runs two clusters on the etcd nodes of one. It deletes an etcd node and the
// other cluster's only master on their hosts. Both must be replaced without loss of data.
func testSharedEtcd(t *testing.T, b *box) {
	lender, borrower := shareEtcd(t, b, "-c", "1", "--etcd", "3")
	began := time.Now()
	gone := []model.VM{b.node(t, "lender", "lender-etcd-1"), b.node(t, "borrower", "borrower-master-0")}
	watch := watchAPI(t, lender.Endpoint)
	for _, v := range gone {
		b.destroy(t, v)
	}
	b.awaitHealthy(t, "borrower", 1, gone[1].ID)
	t.Logf("a lone master was replaced after %.0f s", time.Since(began).Seconds())
	b.kube(t, "borrower", "get", "namespace", "of-borrower")
	eventually(t, "the etcd node is replaced", 5*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", "lender")
		vms := get[[]model.VM](t, b, "cluster", "list-vms", "lender")
		at := model.ConditionOf(c.Conditions, "EtcdReady")
		return !slices.ContainsFunc(vms, func(v model.VM) bool { return v.ID == gone[0].ID }) && at.Status == "True", at.Message
	})
	t.Logf("the etcd node was replaced after %.0f s; the longest API outage was %.1f s", time.Since(began).Seconds(), watch().Seconds())

	// Deleting the borrower deletes its keys in etcd.
	keys := func() string {
		h, name := b.instanceOf(t, b.node(t, "lender", "lender-etcd-0"))
		return b.lxc(t, h, "exec", name, "--", "env", "ETCDCTL_CACERT=/etc/etcd/ca.crt", "ETCDCTL_CERT=/etc/etcd/admin.crt",
			"ETCDCTL_KEY=/etc/etcd/admin.key", "etcdctl", "get", "--prefix", "--keys-only", "/clusters/")
	}
	if all := keys(); !strings.Contains(all, "/clusters/"+borrower.ID+"/namespaces/of-borrower") || !strings.Contains(all, "/clusters/"+lender.ID+"/") {
		t.Errorf("got %d keys in etcd, want keys of both clusters among them", strings.Count(all, "\n"))
	}
	b.run(t, 5*time.Minute, "cluster", "delete", "borrower")
	eventually(t, "the borrower's keys are gone", time.Minute, func() (bool, string) {
		return !strings.Contains(keys(), borrower.ID), ""
	})

	b.awaitHealthy(t, "lender", 5)
	b.run(t, 5*time.Minute, "cluster", "resize", "lender", "--etcd", "1")
	b.kube(t, "lender", "get", "namespace", "of-lender")
	b.run(t, 5*time.Minute, "cluster", "delete", "lender")
}

// testEtcdPermissions checks that a cluster's etcd certificate gives access only to its own keys.
func testEtcdPermissions(t *testing.T, b *box, id string) {
	host, name := b.instanceOf(t, b.node(t, "borrower", "borrower-master-0"))
	try := func(args ...string) (string, error) {
		pki := "/etc/kubernetes/pki/"
		cmd := exec.CommandContext(t.Context(), "lxc", append([]string{"exec", name, "--", "timeout", "10", "sh", "-c",
			`export ETCDCTL_ENDPOINTS=$(tr '\0' '\n' <"/proc/$(pidof kube-apiserver)/cmdline" | sed -n 's/^--etcd-servers=//p'); exec etcdctl "$@"`, "sh",
			"--cacert", pki + "etcd/ca.crt", "--cert", pki + "apiserver-etcd-client.crt", "--key", pki + "apiserver-etcd-client.key"}, args...)...)
		cmd.Env = append(os.Environ(), "LXD_DIR="+b.hostDir(host))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	own := "/clusters/" + id + "/"
	if out, err := try("get", "--prefix", "--keys-only", own); err != nil || !strings.Contains(out, own) {
		t.Errorf("read its own keys: got %v, %s; want the keys", err, tail([]byte(out), 500))
	}
	for _, args := range [][]string{
		{"get", "--prefix", "/"}, {"get", "--from-key", own}, {"watch", own, "/clusters0"}, {"watch", "--prefix", "/clusters/"},
		{"put", "/clusters/other", "x"}, {"user", "list"}, {"compact", "1"},
	} {
		if out, _ := try(args...); !strings.Contains(out, "permission denied") {
			t.Errorf("etcdctl %v: got %s, want permission denied", args, tail([]byte(out), 500))
		}
	}
}

// node returns the cluster's VM with the given name.
func (b *box) node(t *testing.T, cluster, name string) model.VM {
	t.Helper()
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		if v.Name == name {
			return v
		}
	}
	t.Fatalf("cluster %s has no node %s", cluster, name)
	return model.VM{}
}
