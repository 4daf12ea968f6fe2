package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/model"
)

// clientOf returns a Go client with the rights of the box's user.
func clientOf(t *testing.T, b *box) *client.Client {
	t.Helper()
	path := cmp.Or(b.config, filepath.Join(b.dir, "config.json"))
	var login serverlogin.Login
	check(t, json.Unmarshal(must(os.ReadFile(path)), &login))
	c := must(client.New(login.Options("")))
	t.Cleanup(c.Close)
	return c
}

// checkOutput runs a command whose output must match a pattern.
func checkOutput(t *testing.T, b *box, pattern string, args ...string) {
	t.Helper()
	if got := b.run(t, 2*time.Minute, args...); !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("pleiad %s: got\n%s\nwant %s", strings.Join(args, " "), tail([]byte(got), 2000), pattern)
	}
}

// lookInto reads the logs of a cluster's first node, after the shell code in secret has printed a secret there.
func lookInto(t *testing.T, b *box, cluster, secret string) (bundle string) {
	node := get[[]model.ClusterNode](t, b, "node", "list", cluster)[0]
	checkOutput(t, b, "^"+node.Name+"\n0\n$", "node", "shell", node.Name, "--", "sh", "-c", "uname -n; id -u")
	for _, unit := range node.Units {
		b.run(t, time.Minute, "node", "logs", node.Name, "--unit", unit, "--lines", "5")
	}
	checkOutput(t, b, "starting the agent", "node", "logs", node.Name, "--unit", "pleiad-agent", "--since", "1d")
	b.refuse(t, "did you mean pleiad-agent?", "node", "logs", node.Name, "--unit", "pleiad-agnet")

	leaked := strings.TrimSpace(b.run(t, time.Minute, "node", "shell", node.Name, "--", "sh", "-c", "("+secret+") | tee /run/leak; sed 's/^/leak: /' /run/leak | systemd-cat; journalctl --sync"))
	checkOutput(t, b, `leak: \[secret\]`, "node", "logs", node.Name, "--lines", "2000")
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	if _, stderr, err := b.try(t, 5*time.Minute, "cluster", "support-bundle", cluster, "--file", file); err != nil || stderr != "" {
		t.Fatalf("got %v and %q, want a complete bundle", err, stderr)
	}
	bundle = string(must(exec.CommandContext(t.Context(), "tar", "-xzOf", file).Output()))
	if !strings.Contains(bundle, "leak: [secret]") || strings.Contains(bundle, leaked) {
		t.Errorf("got a bundle of %d bytes, want the journal in it with the secret masked", len(bundle))
	}
	return bundle
}

// lookInto leaks a password that no pattern would find.
func (k *kindTrial) lookInto(t *testing.T) {
	password := get[model.IssuedLogin](t, k.b, "cluster", "login", "create", k.name, "leaky").Password
	lookInto(t, k.b, k.name, "echo "+password)
	k.b.run(t, 5*time.Minute, "cluster", "login", "delete", k.name, "leaky")
}

// serviceVoters restarts all nodes of the control plane in a row, as a script would, and replaces the one with the endpoint.
func (k *kindTrial) serviceVoters(t *testing.T) {
	before := k.nodeIDs(t)
	for _, n := range get[[]model.ClusterNode](t, k.b, "node", "list", k.name) {
		if n.Pool == "" {
			k.b.run(t, 11*time.Minute, "node", "restart", n.Name)
			checkOutput(t, k.b, "starting the agent(?s).*starting the agent", "node", "logs", n.Name, "--unit", "pleiad-agent", "--since", "1d")
			checkNoRemedy(t, k, n.Name)
		}
	}
	k.verify(t, "restarted")
	if after := k.nodeIDs(t); !slices.Equal(after, before) {
		t.Errorf("got the nodes %v after the restarts, want %v", after, before)
	}
	holder := k.holder(t)
	k.b.run(t, 15*time.Minute, "node", "replace", holder.Name)
	k.verify(t, "serviced", holder.ID)
}

// checkNoRemedy fails if Pleiad has restarted the services of a node that was only starting.
func checkNoRemedy(t *testing.T, k *kindTrial, node string) {
	t.Helper()

	log := k.b.run(t, time.Minute, "node", "logs", node, "--unit", "pleiad-agent", "--since", "1d")
	if strings.Contains(log, `step=remedy lane=repair title="Restart `) {
		t.Errorf("got a restart as a remedy on %s, want none", node)
	}
}

// passOnLabels replaces a worker of a kind whose test/mark.sh and test/marked.sh set and look for a user's label.
func (k *kindTrial) passOnLabels(t *testing.T) {
	if _, err := os.Stat(filepath.Join(k.client.root, "test", "mark.sh")); err != nil {
		return
	}

	workers := func() []model.ClusterNode {
		return slices.DeleteFunc(get[[]model.ClusterNode](t, k.b, "node", "list", k.name), func(n model.ClusterNode) bool { return n.Pool == "" })
	}
	run := func(script string, n model.ClusterNode) {
		if out, err := k.client.try(t.Context(), "", script, n.Name); err != nil {
			t.Fatalf("%s %s: %v\n%s", script, n.Name, err, out)
		}
	}

	before := workers()
	run("mark.sh", before[0])
	k.b.run(t, 15*time.Minute, "node", "replace", before[0].Name)
	k.verify(t, "relabeled", before[0].ID)

	for _, n := range workers() {
		if !slices.ContainsFunc(before, func(old model.ClusterNode) bool { return old.ID == n.ID }) {
			run("marked.sh", n)
		}
	}
}

const crashingPod = `apiVersion: v1
kind: Pod
metadata: {name: crash}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: main
      image: %s
      command: [sh, -c, "echo cannot reach redis://:hunter2@db; exit 1"]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`

// testNodes looks after the nodes of Kubernetes, also while its API is down.
func testNodes(t *testing.T, b *box) {
	const cluster, master, worker = "sore", "sore-master-0", "sore-worker-0"
	b.run(t, 8*time.Minute, "cluster", "create", "-n", cluster, "-k", "KUBERNETES", "-c", "1", "-v", "small", "--add-on", "none")
	if out, err := b.tryKube(t, cluster, fmt.Sprintf(crashingPod, b.busybox(t)), "apply", "-f", "-"); err != nil {
		t.Fatalf("kubectl apply: %v\n%s", err, out)
	}
	t.Run("workloads", func(t *testing.T) { testWorkloads(t, b, cluster) })
	if bundle := lookInto(t, b, cluster, "sed -n 2p /etc/kubernetes/pki/sa.key"); !strings.Contains(bundle, `"name": "crash"`) {
		t.Error("got a bundle without the pod crash, want the cluster's workloads in it")
	}

	b.run(t, time.Minute, "node", "shell", master, "--", "sh", "-c", "systemctl stop kubelet; kill -9 $(pidof kube-apiserver)")
	checkOutput(t, b, "Serving securely", "node", "logs", master, "--unit", "kube-apiserver", "--since", "1d")
	for _, node := range []string{master, worker} {
		b.run(t, 11*time.Minute, "node", "restart", node)
	}
	b.awaitHealthy(t, cluster, 2)

	old := get[model.VM](t, b, "vm", "show", worker)
	replaceOnlyWorker(t, b, cluster, worker, "sore-worker-1")
	b.awaitHealthy(t, cluster, 2, old.ID)
	checkOutput(t, b, "sore-worker-1 replaces sore-worker-0: a user asked for it", "cluster", "history", cluster)
	b.run(t, 5*time.Minute, "cluster", "delete", cluster)
}

// testWorkloads asks as a viewer.
func testWorkloads(t *testing.T, b *box, cluster string) {
	id := get[model.Cluster](t, b, "cluster", "show", cluster).ID
	b.run(t, time.Minute, "access", "grant", "corp:victor", "viewer", "cluster/"+cluster)
	viewer := clientOf(t, b.logIn(t, "victor")).Clusters
	eventually(t, "the overview starts with the pod that crashes", 3*time.Minute, func() (bool, string) {
		o, err := viewer.Workloads(t.Context(), id)
		if err != nil {
			return false, err.Error()
		}
		hasDNS := slices.ContainsFunc(o.Workloads, func(w types.WorkloadSummary) bool { return w.Name == "coredns" && w.Ready > 0 })
		backsOff := slices.ContainsFunc(o.Warnings, func(w types.WarningEvent) bool { return w.Object == "Pod/crash" && w.Reason == "BackOff" })
		return o.Pods[0].Name == "crash" && o.Pods[0].Restarts > 0 && hasDNS && backsOff, fmt.Sprint(o)
	})
	eventually(t, "the pod's log is masked", time.Minute, func() (bool, string) {
		log, err := viewer.PodLog(t.Context(), id, types.PodLogQuery{Namespace: "default", Pod: "crash"})
		return err == nil && strings.Contains(log.Text, "redis://:[secret]@db"), fmt.Sprint(log, err)
	})
	if audit := b.run(t, time.Minute, "node", "shell", cluster+"-master-0", "--", "cat", "/var/log/kubernetes/audit.log"); !strings.Contains(audit, "victor") {
		t.Errorf("got no request of victor in the cluster's audit log, want the overview to use the viewer's own credential")
	}
}
