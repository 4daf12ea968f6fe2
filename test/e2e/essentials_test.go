package e2e

import (
	"flag"
	"strings"
	"testing"
	"time"
)

var essentials = flag.Bool("essentials", false, "run TestEssentials")

// TestEssentials deletes, as a cluster's owner, each thing that Pleiad relies on. Then it adds control
// plane nodes, signs in and takes a backup.
func TestEssentials(t *testing.T) {
	if !*essentials {
		t.Skip("run it with `make test-essentials`")
	}
	b := newBox(t)
	for name, test := range map[string]func(*testing.T, *box){"kubernetes": deleteInKubernetes, "nomad": deleteInNomad, "postgresql": deleteInPostgreSQL} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, b)
		})
	}
}

// awaitReturn waits until a cluster has named something as missing, and has it again.
func awaitReturn(t *testing.T, b *box, cluster, name string) {
	t.Helper()
	awaitCondition(t, b, cluster, noticeWithin, "SystemReady", "False", name)
	awaitCondition(t, b, cluster, 5*time.Minute, "SystemReady", "True", "")
}

func deleteInKubernetes(t *testing.T, b *box) {
	const (
		rights   = "the rights of kubeadm:cluster-admins"
		rbac     = "/apis/rbac.authorization.k8s.io/v1/"
		defaults = "kubernetes.io/bootstrapping=rbac-defaults"
	)
	kube := func(line string) string { return b.kube(t, "demo", strings.Fields(line)...) }
	inventory := func() string {
		return kube("get -A -o name clusterroles,clusterrolebindings,roles,rolebindings,configmaps")
	}
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "0", "-v", "small")
	awaitCondition(t, b, "demo", noticeWithin, "SystemReady", "True", "")
	before := inventory()
	for _, c := range []struct{ command, name string }{
		{"delete clusterrolebinding kubeadm:cluster-admins", rights},
		{"delete clusterrolebinding kubeadm:apiserver-kubelet-client", "apiserver-kubelet-client"},
		{`patch clusterrolebinding kubeadm:node-autoapprove-certificate-rotation -p {"subjects":[]}`, "certificate-rotation"},
		{"delete configmap -n kube-system kubeadm-config", "kubeadm-config"},
		{"delete configmap -n kube-system kubelet-config", "kubelet-config"},
		{"delete configmap -n kube-public cluster-info", "cluster-info"},
		{"label node demo-master-0 node-role.kubernetes.io/control-plane-", "the role of Node/demo-master-0"},
		{"delete -n kube-system roles,rolebindings -l " + defaults, "Role/extension-apiserver-authentication-reader"},
		{"delete --raw " + rbac + "clusterroles?labelSelector=" + defaults, rights}, // one request, because the owner loses its rights too
	} {
		kube(c.command)
		awaitReturn(t, b, "demo", c.name)
	}
	if after := inventory(); after != before {
		t.Errorf("got the objects\n%s\nwant\n%s", after, before)
	}

	// Kubernetes creates these again by itself.
	kube("delete service/kubernetes namespace/kube-node-lease --wait=false")
	kube("delete -n kube-system pod/etcd-demo-master-0 configmap/kube-root-ca.crt configmap/extension-apiserver-authentication --wait=false")
	// Pleiad does not need the rest of what kubeadm creates.
	kube("delete clusterrolebinding kubeadm:get-nodes kubeadm:kubelet-bootstrap kubeadm:node-autoapprove-bootstrap")
	kube("delete clusterrole kubeadm:get-nodes")
	kube("delete -n kube-system roles,rolebindings kubeadm:kubelet-config kubeadm:nodes-kubeadm-config")
	kube("delete -n kube-public roles,rolebindings --all")
	b.run(t, 12*time.Minute, "cluster", "resize", "demo", "--control-plane", "3")
	b.awaitHealthy(t, "demo", 3)

	// With several nodes, the API's address depends on one of these.
	kube("delete --raw " + rbac + "clusterrolebindings")
	awaitReturn(t, b, "demo", rights)
	b.awaitHealthy(t, "demo", 3)
	kube("logs -n kube-system etcd-demo-master-1 --tail 1")
	kube("auth can-i list pods --as someone --as-group pleiad:viewers")
	b.run(t, 5*time.Minute, "cluster", "backup", "create", "demo")
	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
}

func deleteInNomad(t *testing.T, b *box) {
	const (
		token = `$(nomad acl token list -json | jq -r '.[] | select(.Name == "Bootstrap Token").AccessorID')`
		rule  = `$(nomad acl binding-rule list -json | jq -r '.[] | select(.Description == "pleiad:owner").ID')`
	)
	remove := func(command, name string) func(*testing.T, database) {
		return func(t *testing.T, d database) {
			d.expect(t, "it is gone", "nomad acl "+command+" >/dev/null && echo it is gone")
			awaitReturn(t, b, d.name, name)
		}
	}
	goThrough(t, b, "jobs", "nomad", map[string]int{"server": 1, "client": 1}, []mishap{
		{"token", remove("token delete "+token, "the management token")},
		{"token's rights", remove("token update -global -type client -policy pleiad-viewer "+token, "the management token")},
		{"policy", remove("policy delete pleiad-viewer", "the policy pleiad-viewer")},
		{"binding rule", remove("binding-rule delete "+rule, "the binding rule pleiad:owner")},
		{"auth method", remove("auth-method delete pleiad", "the auth method pleiad")},
		{"growth", growAndBackUp},
		{"token of three servers", remove("token delete "+token, "the management token")},
	})
}

func deleteInPostgreSQL(t *testing.T, b *box) {
	goThrough(t, b, "db", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
		{"database", func(t *testing.T, d database) {
			d.expect(t, "dropped", "sql -d postgres -c 'DROP DATABASE app' && echo dropped")
			d.client.expect(map[string]string{})
			awaitReturn(t, b, d.name, "the database app")
		}},
		{"growth", growAndBackUp},
	})
}

func growAndBackUp(t *testing.T, d database) {
	d.resize(t, "server", 3)
	d.backUp(t)
}
