package e2e

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestKeys rotates all keys of real clusters while clients use them.
func TestKeys(t *testing.T) {
	b := kindBox(t)
	t.Run("etcd", func(t *testing.T) { rotateEtcdNodes(t, b) })
	for name, test := range map[string]func(*testing.T, *box){"kubernetes": rotateKubernetes, "masters": rotateMasters} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, b)
		})
	}
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			t.Parallel()
			k := newKindTrial(t, b, folder)
			k.run(t, []kindStage{
				{"create", k.create}, {"grow", k.grow}, {"rotate", keyTrial{k}.rotateKeys}, {"replace", k.loseVoter}, {"delete", k.delete},
			})
		})
	}
}

type keyTrial struct{ *kindTrial }

// rotateKeys keeps a client writing, which gets the new keys at the only moment that the manual asks for.
func (k keyTrial) rotateKeys(t *testing.T) {
	if len(get[[]model.ClusterKey](t, k.b, "cluster", "key", "list", k.name)) == 0 {
		t.Skip("the kind has no keys that can be rotated")
	}

	var backup model.ClusterBackup
	if k.kind.Has(model.FeatureBackups) {
		backup = get[model.ClusterBackup](t, k.b, "cluster", "backup", "create", k.name)
	}
	saved, nodes, stale := k.client.snapshot(), k.nodeIDs(t), t.TempDir()
	files := filepath.Join(k.client.root, "client")
	check(t, os.CopyFS(stale, os.DirFS(files)))

	stopWriting := k.client.keepWriting(t)
	k.b.run(t, 20*time.Minute, "cluster", "key", "rotate", k.name)
	k.client.write(t, "with-old-credential")
	k.client.connect(t, k.name)
	k.b.run(t, 20*time.Minute, "cluster", "key", "drop", k.name)
	k.client.write(t, "with-both")
	stopWriting()

	k.refusesCredential(t, stale, files)
	k.verify(t, "rotated")
	if now := k.nodeIDs(t); !slices.Equal(now, nodes) {
		t.Errorf("got the nodes %q, want %q", now, nodes)
	}

	if backup.ID != "" {
		k.b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
		k.client.expect(saved)
		k.verify(t, "rotated")
		k.refusesCredential(t, stale, files)
	}
}

// refusesCredential gives the client its former certificate or password, if it has one, and then a new one.
func (k keyTrial) refusesCredential(t *testing.T, stale, files string) {
	t.Helper()
	signsForClients := func(key model.ClusterKey) bool { return key.Certificates != "" }
	keys := get[[]model.ClusterKey](t, k.b, "cluster", "key", "list", k.name)
	if !k.kind.Has(model.FeatureCertificates) || !slices.ContainsFunc(keys, signsForClients) || !k.client.has("write.sh") {
		return
	}

	for _, file := range must(os.ReadDir(stale)) {
		if name := file.Name(); name != "ca.pem" {
			check(t, os.WriteFile(filepath.Join(files, name), must(os.ReadFile(filepath.Join(stale, name))), 0o600))
		}
	}
	if err := k.client.tryWrite(t.Context(), "stale"); err == nil {
		t.Error("got a write with the old credential, want it refused")
	}
	k.client.connect(t, k.name)
}

// leaked is what someone has copied from a Kubernetes cluster before its rotation.
type leaked struct {
	b                                *box
	cluster                          string
	adminConf, token, ca, secretsKey string
}

const legacyToken = `{"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
"metadata": {"name": "legacy", "annotations": {"kubernetes.io/service-account.name": "default"}}}`

func copyKeys(t *testing.T, b *box, cluster string) leaked {
	t.Helper()
	l := leaked{b: b, cluster: cluster, adminConf: filepath.Join(t.TempDir(), "admin.conf")}
	check(t, os.WriteFile(l.adminConf, []byte(l.onMaster(t, "cat /etc/kubernetes/admin.conf")), 0o600))
	l.token = strings.TrimSpace(b.kube(t, cluster, "create", "token", "default", "--duration", "24h"))
	l.ca = b.run(t, time.Minute, "cluster", "ca", cluster)
	l.secretsKey = strings.TrimSpace(l.onMaster(t, `sed -n 's/.*"secret": "\(.*\)".*/\1/p' /etc/kubernetes/apiserver/encryption.json`))

	b.kube(t, cluster, "create", "secret", "generic", "vault", "--from-literal", "password=swordfish")
	if out, err := b.tryKube(t, cluster, legacyToken, "create", "--filename", "-"); err != nil {
		t.Fatal(out)
	}
	return l
}

func (l leaked) onMaster(t *testing.T, script string) string {
	t.Helper()
	return onNode(t, l.b, l.cluster, nodesWithRole(t, l.b, l.cluster, "master")[0].Name, script)
}

// accepts reports whether the API knows a token, or the copied admin.conf if that is empty.
func (l leaked) accepts(t *testing.T, token string) bool {
	t.Helper()
	args := []string{"--insecure-skip-tls-verify", "auth", "whoami"}
	config := l.adminConf
	if token != "" {
		config = os.DevNull
		args = append(args, "--token", token, "--server", get[model.Cluster](t, l.b, "cluster", "show", l.cluster).Endpoint)
	}

	out, err := l.b.kubectl(t, config, "", args...)
	if err != nil && !strings.Contains(out, "Unauthorized") && !strings.Contains(out, "system:anonymous") && !strings.Contains(out, "not enabled") {
		t.Fatalf("got %q, want an answer of the API", out)
	}
	return err == nil
}

// checkWorthless also checks that the cluster works without the old keys.
func (l leaked) checkWorthless(t *testing.T) {
	t.Helper()
	b, name := l.b, l.cluster
	if l.accepts(t, "") || l.accepts(t, l.token) {
		t.Error("the API accepts the copied admin.conf or token")
	}

	trust := b.kube(t, name, "get", "configmaps", "--all-namespaces", "--output", "jsonpath={.items[*].data.*}")
	if strings.Contains(trust, strings.Fields(l.ca)[4]) || !strings.Contains(trust, "BEGIN CERTIFICATE") {
		t.Error("got the old CA in a ConfigMap, want only the new one")
	}
	eventually(t, "the API server has only the new key for Secrets", time.Minute, func() (bool, string) {
		config := l.onMaster(t, "cat /etc/kubernetes/apiserver/encryption.json")
		return !strings.Contains(config, l.secretsKey) && strings.Count(config, `"secret":`) == 1, "it has others"
	})

	if got := b.kube(t, name, "get", "secret", "vault", "--output", "jsonpath={.data.password}"); got != "c3dvcmRmaXNo" {
		t.Errorf("got %q in the Secret, want its password", got)
	}
	eventually(t, "the Secret of a service account has a valid token", time.Minute, func() (bool, string) {
		token, _ := base64.StdEncoding.DecodeString(b.kube(t, name, "get", "secret", "legacy", "--output", "jsonpath={.data.token}"))
		return len(token) > 0 && l.accepts(t, string(token)), "it has none"
	})

	b.kube(t, name, "rollout", "restart", "-n", "kube-system", "deployment/coredns") // this needs the controllers and the kubelets
	b.kube(t, name, "rollout", "status", "-n", "kube-system", "deployment/coredns")
	b.kube(t, name, "logs", "-n", "kube-system", "daemonset/kube-proxy", "--tail", "1")
	awaitVerdict(t, b, name, model.HealthHealthy)
}

// rotateKubernetes rotates twice, meets a dead node, and restores a backup from before.
func rotateKubernetes(t *testing.T, b *box) {
	const name = "keys"
	b.run(t, 10*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "-c", "1", "-v", "small")
	l := copyKeys(t, b, name)
	backup := get[model.ClusterBackup](t, b, "cluster", "backup", "create", name)
	b.refuse(t, "has no open rotation", "cluster", "key", "drop", name)
	b.refuse(t, "service-accounts", "cluster", "key", "rotate", name, "ca", "sa")

	old := b.kubeconfig(t, name)
	b.run(t, 20*time.Minute, "cluster", "key", "rotate", name)
	t.Log(b.run(t, time.Minute, "cluster", "key", "list", name, "-o", "table"))
	b.expect(t, old, "get nodes", "Ready")
	if !l.accepts(t, "") || !l.accepts(t, l.token) {
		t.Error("the API refuses old credentials before the drop")
	}

	both := b.kubeconfig(t, name)
	worker := nodesWithRole(t, b, name, "worker")
	unplug(t, b, worker)
	task := get[model.Task](t, b, "cluster", "key", "drop", name, "--no-wait")
	eventually(t, "the rotation waits for the worker", 8*time.Minute, func() (bool, string) {
		progress := get[model.Task](t, b, "task", "show", task.ID).Steps[0].Progress
		return strings.Contains(progress, "waiting for a node: "+worker[0].Name), progress
	})
	if !l.accepts(t, "") {
		t.Error("the old CA was dropped while a kubelet needed it")
	}

	b.machine(t, worker[0]).Shell(t, "nft delete table netdev unplugged")
	b.run(t, 20*time.Minute, "task", "monitor", task.ID)
	b.expect(t, both, "get nodes", "Ready")
	l.checkWorthless(t)

	t.Run("a backup from before", func(t *testing.T) {
		b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
		l.checkWorthless(t)
	})
	t.Run("again, with a restore and new nodes in between", func(t *testing.T) {
		b.run(t, 20*time.Minute, "cluster", "key", "rotate", name)
		b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
		b.run(t, 15*time.Minute, "node", "replace", workerNames(t, b, name)[0])
		b.run(t, 20*time.Minute, "cluster", "key", "drop", name)
		l.checkWorthless(t)
	})
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

// rotateMasters measures how long the API of three control plane nodes is away.
func rotateMasters(t *testing.T, b *box) {
	const name = "keys-masters"
	b.run(t, 15*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "--control-plane", "3", "-c", "0", "-v", "small")
	l := copyKeys(t, b, name)

	outage := watchAPI(t, get[model.Cluster](t, b, "cluster", "show", name).Endpoint)
	b.run(t, 30*time.Minute, "cluster", "key", "rotate", name)
	b.run(t, 30*time.Minute, "cluster", "key", "drop", name)
	t.Logf("the longest pause of the API was %.1f s", outage().Seconds())
	l.checkWorthless(t)

	b.run(t, 15*time.Minute, "node", "replace", name+"-master-0")
	l.checkWorthless(t)
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}

// rotateEtcdNodes also kills the server halfway. It must run alone.
func rotateEtcdNodes(t *testing.T, b *box) {
	const name = "keys-etcd"
	b.run(t, 15*time.Minute, "cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "--role", "etcd=3", "-c", "0", "-v", "small")
	etcd := nodesWithRole(t, b, name, "etcd")[0].Name
	onNode(t, b, name, etcd, "cp -r /etc/etcd /root/copy")

	task := get[model.Task](t, b, "cluster", "key", "rotate", name, "etcd-ca", "--no-wait")
	eventually(t, "a node has restarted", 5*time.Minute, func() (bool, string) {
		progress := get[model.Task](t, b, "task", "show", task.ID).Steps[0].Progress
		return strings.Contains(progress, "1 of 3"), progress
	})
	restartServer(t, b)
	b.run(t, 20*time.Minute, "task", "monitor", task.ID)
	b.run(t, 20*time.Minute, "cluster", "key", "drop", name)

	const ask = `etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/etcd/ca.crt --cert %[1]s/admin.crt --key %[1]s/admin.key member list`
	onNode(t, b, name, etcd, fmt.Sprintf(ask, "/etc/etcd"))
	onNode(t, b, name, etcd, "! "+fmt.Sprintf(ask, "/root/copy"))
	b.kube(t, name, "create", "configmap", "later")
	awaitVerdict(t, b, name, model.HealthHealthy)
	b.run(t, 5*time.Minute, "cluster", "delete", name)
}
