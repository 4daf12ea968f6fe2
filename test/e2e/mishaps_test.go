package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// noticeWithin is how long a condition may stay True while it is false.
const noticeWithin = 90 * time.Second

// TestMishaps does to a cluster what users do to theirs.
func TestMishaps(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "storage", "-c", "2", "-v", "small")
	for _, step := range []struct {
		name string
		test func(*testing.T, *box)
	}{
		{"CoreDNS and a Node are deleted", func(t *testing.T, b *box) { testDeletions(t, b, "demo") }},
		{"the control plane's Node is deleted", testMasterNodeDeleted},
		{"kubelets create their Nodes again", testNodesReturn},
		{"a worker is under pressure", testPressure},
		{"users' settings stay", testUsersSettings},
		{"a drain waits for a budget", testDrainWaits},
		{"a webhook is down while a node joins", testWebhookDown},
		{"the kubelets' certificates have expired", testExpiredKubelets},
		{"etcd is full", testFullEtcd},
		{"a hung machine holds a volume", testHungMachine},
		{"a resize removes the broken worker", testBrokenWorkerGoes},
	} {
		if !t.Run(step.name, func(t *testing.T) { b.awaitHealthy(t, "demo", 3); step.test(t, b) }) {
			return
		}
	}
	b.run(t, 5*time.Minute, "cluster", "delete", "demo", "--delete-volumes")
}

// awaitCondition waits until a condition has a status, and a reason or message that contains a text.
func awaitCondition(t *testing.T, b *box, cluster string, timeout time.Duration, condition, status, text string) {
	t.Helper()
	began := time.Now()
	eventually(t, condition+" is "+status+" with "+text, timeout, func() (bool, string) {
		c := model.ConditionOf(get[model.Cluster](t, b, "cluster", "show", cluster).Conditions, condition)
		return c.Status == status && strings.Contains(c.Reason+" "+c.Message, text), fmt.Sprint(c)
	})
	t.Logf("%s was %s after %.0f s", condition, status, time.Since(began).Seconds())
}

// awaitProgress waits until a step of a cluster's task says something, and returns the task's id.
func awaitProgress(t *testing.T, b *box, cluster, text string) string {
	t.Helper()
	id := get[model.Cluster](t, b, "cluster", "show", cluster).TaskID
	eventually(t, "the task says "+text, 3*time.Minute, func() (bool, string) {
		steps := fmt.Sprint(get[model.Task](t, b, "task", "show", id).Steps)
		return strings.Contains(steps, text), steps
	})
	return id
}

// onNode runs a shell script in a node.
func onNode(t *testing.T, b *box, cluster, node, script string, args ...string) string {
	t.Helper()
	host, instance := b.instanceOf(t, b.node(t, cluster, node))
	return b.lxc(t, host, append([]string{"exec", instance, "--", "sh", "-ec", script, "sh"}, args...)...)
}

func workerNames(t *testing.T, b *box, cluster string) (names []string) {
	t.Helper()
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		if v.Role == "worker" {
			names = append(names, v.Name)
		}
	}
	slices.Sort(names)
	return names
}

// runLookup starts a pod on a node, which succeeds once it has resolved a name.
func runLookup(t *testing.T, b *box, cluster, node string) {
	t.Helper()
	b.kube(t, cluster, "run", "lookup", "--image", b.busybox(t), "--image-pull-policy", "Never", "--restart", "OnFailure",
		"--overrides", fmt.Sprintf(`{"spec": {"nodeName": %q}}`, node), "--command", "--",
		"sh", "-c", "until timeout 2 nslookup -type=a kubernetes.default.svc.cluster.local.; do sleep 1; done")
	b.kube(t, cluster, "wait", "--for", "jsonpath={.status.phase}=Succeeded", "--timeout", "100s", "pod/lookup")
	b.kube(t, cluster, "delete", "pod", "lookup")
}

func testDeletions(t *testing.T, b *box, cluster string) {
	worker := b.node(t, cluster, workerNames(t, b, cluster)[0])
	began := time.Now().UnixMilli()
	b.kube(t, cluster, "delete", "deployment/coredns", "node/"+worker.Name, "-n", "kube-system")
	// A repair can be faster than a poll, but a condition has the time of its last change.
	for _, condition := range []string{"DNSReady", "NodesReady"} {
		eventually(t, condition+" has changed", time.Minute, func() (bool, string) {
			c := model.ConditionOf(get[model.Cluster](t, b, "cluster", "show", cluster).Conditions, condition)
			return c.Time >= began, fmt.Sprint(c)
		})
	}
	t.Logf("both were noticed after %d s", (time.Now().UnixMilli()-began)/1000)
	eventually(t, "the Node is back", time.Minute, func() (bool, string) {
		out, err := b.tryKube(t, cluster, "", "get", "node", worker.Name)
		return err == nil, out
	})
	runLookup(t, b, cluster, worker.Name)
	if now := b.node(t, cluster, worker.Name); now.ID != worker.ID {
		t.Errorf("got VM %s, want the same node %s", now.ID, worker.ID)
	}
}

func testMasterNodeDeleted(t *testing.T, b *box) {
	const marks = `jsonpath={.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect} {.metadata.labels}`
	before := b.kube(t, "demo", "get", "node", "demo-master-0", "-o", marks)
	b.kube(t, "demo", "delete", "node", "demo-master-0")
	awaitCondition(t, b, "demo", noticeWithin, "NodesReady", "False", "NodeMissing")
	eventually(t, "the Node has its taint and labels again", 2*time.Minute, func() (bool, string) {
		out, _ := b.tryKube(t, "demo", "", "get", "node", "demo-master-0", "-o", marks)
		return strings.HasPrefix(before, "NoSchedule") && strings.HasPrefix(out, "NoSchedule") && strings.Contains(out, `"node-role.kubernetes.io/control-plane"`), out
	})
	runLookup(t, b, "demo", "demo-master-0")
}

// testNodesReturn restarts kubelets before Pleiad has noticed that their Nodes are gone.
func testNodesReturn(t *testing.T, b *box) {
	const master = "demo-master-0"
	nodes := []string{master, workerNames(t, b, "demo")[0]}
	field := func(node, path string) string {
		return b.kube(t, "demo", "get", "node", node, "-o", "jsonpath={"+path+"}")
	}
	for _, node := range nodes {
		b.kube(t, "demo", "delete", "node", node)
		onNode(t, b, "demo", node, "systemctl restart kubelet")
		b.kube(t, "demo", "wait", "--for", "create", "node/"+node)
	}
	if taints := field(master, ".spec.taints"); !strings.Contains(taints, "control-plane") {
		t.Errorf("got the taints %q, want that of the control plane from the start", taints)
	}
	for _, node := range nodes {
		eventually(t, node+" uses its new range", 4*time.Minute, func() (bool, string) {
			used, given := onNode(t, b, "demo", node, "cat /run/flannel/subnet.env || true"), field(node, ".spec.podCIDR")
			return given != "" && strings.Contains(used, strings.Replace(given, ".0/", ".1/", 1)), used + given
		})
	}
	b.awaitHealthy(t, "demo", 3)
	if labels := field(master, ".metadata.labels"); !strings.Contains(labels, "control-plane") {
		t.Errorf("got the labels %s, want that of the control plane", labels)
	}
	for _, node := range nodes {
		runLookup(t, b, "demo", node)
	}
}

// testPressure raises a kubelet's threshold, so that no disk must fill.
func testPressure(t *testing.T, b *box) {
	const file = "/run/pleiad-node/kubelet/90-test.conf"
	const config = "{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, evictionHard: {nodefs.available: 99.9%}}"
	worker := workerNames(t, b, "demo")[0]
	onNode(t, b, "demo", worker, `printf -- '---\n%s\n' "$1" >"$2"; systemctl restart kubelet`, config, file)
	awaitCondition(t, b, "demo", noticeWithin, "NodeResources", "False", worker+" is under disk pressure")
	onNode(t, b, "demo", worker, `rm "$1"; systemctl restart kubelet`, file)
	awaitCondition(t, b, "demo", noticeWithin, "NodeResources", "True", "")
}

func testUsersSettings(t *testing.T, b *box) {
	system := func(args ...string) string { return b.kube(t, "demo", append(args, "-n", "kube-system")...) }
	corefile := system("get", "configmap", "coredns", "-o", "jsonpath={.data.Corefile}") + "corp.example:53 {\n    whoami\n}\n"
	system("patch", "configmap", "coredns", "--type", "merge", "--patch", fmt.Sprintf(`{"data": {"Corefile": %q}}`, corefile))
	system("set", "resources", "deployment/coredns", "--limits", "memory=200Mi")
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "0")
	eventually(t, "there is one DNS server", noticeWithin, func() (bool, string) {
		replicas := system("get", "deployment", "coredns", "-o", "jsonpath={.spec.replicas}")
		return replicas == "1", replicas
	})
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "2")
	system("scale", "deployment/coredns", "--replicas", "3")
	system("set", "image", "deployment/coredns", "coredns=pleiad.local/none")
	const settings = "jsonpath={.spec.replicas} {.spec.template.spec.containers[0].resources.limits.memory} {.spec.template.spec.containers[0].image}"
	eventually(t, "the image is put back, and the user's settings stay", noticeWithin, func() (bool, string) {
		got := system("get", "deployment", "coredns", "-o", settings)
		return got == "3 200Mi pleiad.local/coredns:node", got
	})
	if got := system("get", "configmap", "coredns", "-o", "jsonpath={.data.Corefile}"); got != corefile {
		t.Errorf("got the Corefile\n%s\nwant\n%s", got, corefile)
	}
}

// barePod takes a name, a node and an image.
const barePod = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {app: %[1]s}}
spec:
  nodeName: %[2]s
  terminationGracePeriodSeconds: 1
  containers: [{name: main, image: %[3]q, command: [sleep, 1d]}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: %[1]s}
spec: {minAvailable: 1, selector: {matchLabels: {app: %[1]s}}}`

func testDrainWaits(t *testing.T, b *box) {
	worker := workerNames(t, b, "demo")[1]
	b.apply(t, fmt.Sprintf(barePod, "db", worker, b.busybox(t)))
	b.kube(t, "demo", "wait", "--for", "condition=Ready", "--timeout", "100s", "pod/db")
	b.kube(t, "demo", "patch", "node", worker, "--type", "merge", "--patch", `{"metadata": {"finalizers": ["example.com/keep"]}}`)
	b.run(t, time.Minute, "cluster", "resize", "demo", "1", "--node", worker, "--no-wait")
	awaitProgress(t, b, "demo", "pod default/db stays: The disruption budget db needs 1 healthy pods")
	b.run(t, time.Minute, "cluster", "backup", "create", "demo")
	b.run(t, 3*time.Minute, "cluster", "add-on", "enable", "demo", "metrics")

	// A later resize takes the node back, and one with a short timeout fails.
	b.run(t, 3*time.Minute, "cluster", "resize", "demo", "2")
	if got := b.kube(t, "demo", "get", "node", worker, "-o", "jsonpath={.spec.unschedulable}"); got != "" {
		t.Errorf("got unschedulable=%s for %s, want it uncordoned", got, worker)
	}
	b.refuse(t, "The disruption budget db", "cluster", "resize", "demo", "1", "--node", worker, "--drain-timeout", "10s")

	// The pod has no controller, which does not stop a drain.
	b.kube(t, "demo", "delete", "poddisruptionbudget", "db")
	b.run(t, time.Minute, "cluster", "resume", "demo", "--no-wait")
	awaitProgress(t, b, "demo", "waits for its finalizers: example.com/keep")
	b.kube(t, "demo", "patch", "node", worker, "--type", "merge", "--patch", `{"metadata": {"finalizers": null}}`)
	b.awaitHealthy(t, "demo", 2)
	b.run(t, 3*time.Minute, "cluster", "add-on", "disable", "demo", "metrics")
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "2")
}

// deadWebhook takes a resource. Nothing listens at its address.
const deadWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks:
- name: %[1]s.policy.example.com
  clientConfig: {url: "https://127.0.0.1:1/"}
  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [%[1]s]}]
  sideEffects: None
  admissionReviewVersions: [v1]`

func testWebhookDown(t *testing.T, b *box) {
	before := workerNames(t, b, "demo")
	for _, resource := range []string{"nodes", "pods"} {
		remove := b.apply(t, fmt.Sprintf(deadWebhook, resource))
		b.run(t, time.Minute, "cluster", "resize", "demo", "3", "--no-wait")
		b.run(t, 3*time.Minute, "task", "cancel", awaitProgress(t, b, "demo", `failed calling webhook "`+resource+`.policy.example.com"`))
		b.awaitHealthy(t, "demo", 3)
		remove()
	}
	if got := workerNames(t, b, "demo"); !slices.Equal(got, before) {
		t.Errorf("got workers %v, want %v", got, before)
	}
}

// testExpiredKubelets gives each kubelet a certificate that expires at once, and restarts its node.
func testExpiredKubelets(t *testing.T, b *box) {
	const file = "/var/lib/kubelet/pki/kubelet-client-current.pem"
	nodes := append(workerNames(t, b, "demo"), "demo-master-0")
	for _, node := range nodes {
		expired := onNode(t, b, "demo", "demo-master-0", `cd /etc/kubernetes/pki; printf '%s\n' "$1" | openssl x509 -req -CA ca.crt -CAkey ca.key -days 0`,
			onNode(t, b, "demo", node, "openssl x509 -x509toreq -in "+file+" -key "+file))
		onNode(t, b, "demo", node, `key=$(openssl pkey -in "$1"); printf '%s\n' "$2" "$key" >"$1.old"; ln -sf "$1.old" "$1"`, file, expired)
		host, instance := b.instanceOf(t, b.node(t, "demo", node))
		b.lxc(t, host, "restart", "--force", instance)
	}
	for _, node := range nodes {
		eventually(t, node+" has a new certificate", 2*time.Minute, func() (bool, string) {
			out := onNode(t, b, "demo", node, "openssl x509 -checkend 86400 -noout -in "+file+" || true")
			return strings.Contains(out, "will not expire"), out
		})
	}
	b.awaitHealthy(t, "demo", 3)
	runLookup(t, b, "demo", nodes[0])
}

func testFullEtcd(t *testing.T, b *box) {
	const manifest = "/etc/kubernetes/manifests/etcd.yaml"
	onNode(t, b, "demo", "demo-master-0", `sed 's/^\( *- \)etcd$/&\n\1--quota-backend-bytes=50331648/' "$1" >/root/etcd.yaml; mv /root/etcd.yaml "$1"`, manifest)
	awaitCondition(t, b, "demo", 3*time.Minute, "EtcdSpace", "True", "48 MiB")
	b.awaitHealthy(t, "demo", 3)
	config := b.kubeconfig(t, "demo")
	write := func(name string, size int) (string, error) {
		return b.kubectl(t, config, fmt.Sprintf(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": %q, "labels": {"bulk": ""}}, "data": {"x": %q}}`,
			name, strings.Repeat("x", size)), "create", "-f", "-")
	}
	for i := 0; ; i++ {
		if out, err := write(fmt.Sprint("bulk-", i), 1<<20-1024); strings.Contains(out, "database space exceeded") {
			break
		} else if err != nil || i > 100 {
			t.Fatalf("got %v after %d objects, want a full database: %s", err, i, tail([]byte(out), 300))
		}
	}
	awaitCondition(t, b, "demo", noticeWithin, "EtcdSpace", "False", "quota of 48 MiB")
	b.kube(t, "demo", "delete", "configmaps", "--selector", "bulk")
	awaitCondition(t, b, "demo", 8*time.Minute, "EtcdSpace", "True", "48 MiB")
	if out, err := write("after", 1); err != nil {
		t.Errorf("got %v after the clean-up, want writes to work: %s", err, out)
	}
}

// keeperOfVolume takes an image. It adds a line to a file at each start.
const keeperOfVolume = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kept}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: keeper}
spec:
  selector: {matchLabels: {app: keeper}}
  template:
    metadata: {labels: {app: keeper}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: main, image: %q, command: [sh, -c, "echo start >>/data/log; sync; exec sleep 1d"], volumeMounts: [{name: data, mountPath: /data}]}
      volumes: [{name: data, persistentVolumeClaim: {claimName: kept}}]`

func testHungMachine(t *testing.T, b *box) {
	remove := b.apply(t, fmt.Sprintf(keeperOfVolume, b.busybox(t)))
	awaitStarts := func(starts int, timeout time.Duration) {
		eventually(t, fmt.Sprint("the volume has seen ", starts, " starts"), timeout, func() (bool, string) {
			out, err := b.tryKube(t, "demo", "", "exec", "deployment/keeper", "--", "cat", "/data/log")
			return err == nil && out == strings.Repeat("start\n", starts), out
		})
	}
	awaitStarts(1, 3*time.Minute)
	hung := b.node(t, "demo", b.kube(t, "demo", "get", "pods", "-l", "app=keeper", "-o", "jsonpath={.items[0].spec.nodeName}"))
	onNode(t, b, "demo", hung.Name, "ip link set eth0 down")
	b.kube(t, "demo", "delete", "node", hung.Name)
	began := time.Now()
	awaitCondition(t, b, "demo", noticeWithin, "NodesReady", "False", hung.Name)
	b.awaitHealthy(t, "demo", 3, hung.ID)
	awaitStarts(2, 6*time.Minute)
	t.Logf("the pod ran again with its data after %.0f s", time.Since(began).Seconds())
	remove()
}

func testBrokenWorkerGoes(t *testing.T, b *box) {
	workers := workerNames(t, b, "demo")
	onNode(t, b, "demo", workers[0], "systemctl stop kubelet")
	awaitCondition(t, b, "demo", noticeWithin, "NodesReady", "False", "kubelet is not running")
	b.awaitHealthy(t, "demo", 3) // a restart mends it

	onNode(t, b, "demo", workers[0], "rm /usr/bin/kubelet; systemctl stop kubelet")
	awaitCondition(t, b, "demo", noticeWithin, "NodesReady", "False", workers[0])
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "1")
	if got := workerNames(t, b, "demo"); !slices.Equal(got, workers[1:]) {
		t.Errorf("got workers %v, want %v", got, workers[1:])
	}
}

// TestSwarmMishaps does to a swarm what users do to theirs.
func TestSwarmMishaps(t *testing.T) {
	skipIfQuick(t)
	b := newBox(t)
	b.run(t, 3*time.Minute, "image", "create", b.swarmImage, "-n", "swarm")
	b.run(t, 5*time.Minute, "cluster", "create", "-n", "crew", "-k", "SWARM", "-c", "1", "--control-plane", "3", "-v", "tiny")
	mends := func(node, script, condition, says string) func(*testing.T) {
		return func(t *testing.T) {
			b.awaitHealthy(t, "crew", 4)
			before := b.node(t, "crew", node)
			onNode(t, b, "crew", node, script)
			awaitCondition(t, b, "crew", noticeWithin, condition, "False", says)
			b.awaitHealthy(t, "crew", 4)
			if now := b.node(t, "crew", node); now.ID != before.ID {
				t.Errorf("got VM %s, want the same node %s", now.ID, before.ID)
			}
		}
	}
	t.Run("a worker leaves", func(t *testing.T) {
		onNode(t, b, "crew", "crew-manager-1", "docker node update --label-add 'disk=fast, large' --availability pause crew-worker-0")
		onNode(t, b, "crew", "crew-manager-1", "docker node update --availability active crew-manager-1") // some node must take tasks
		mends("crew-worker-0", "docker swarm leave", "NodesReady", "crew-worker-0")(t)
		eventually(t, "the worker has one entry with its labels", noticeWithin, func() (bool, string) {
			got := strings.TrimSpace(onNode(t, b, "crew", "crew-manager-1", `docker node ls --quiet --filter role=worker |
xargs docker node inspect --format '{{.Status.State}} {{.Spec.Availability}} {{.Spec.Labels.disk}}' || true`))
			return got == "ready pause fast, large", got
		})
	})
	t.Run("a worker runs short of processes", func(t *testing.T) {
		host, instance := b.instanceOf(t, b.node(t, "crew", "crew-worker-0"))
		b.lxc(t, host, "config", "set", instance, "limits.processes=1000")
		onNode(t, b, "crew", "crew-worker-0", `used=$(ps -eL | wc -l)
systemd-run --unit many --property TasksMax=infinity sh -c "seq $((930 - used)) | xargs -P 0 -n 1 sleep 1h"`)
		awaitCondition(t, b, "crew", noticeWithin, "NodeResources", "False", "crew-worker-0 is under process pressure")
		onNode(t, b, "crew", "crew-worker-0", "systemctl stop many")
	})
	t.Run("a worker is removed", mends("crew-manager-1", "docker node ls --quiet --filter role=worker | xargs docker node rm --force", "NodesReady", "crew-worker-0"))
	t.Run("an Engine stops", mends("crew-manager-2", "systemctl stop docker", "ControlPlaneReady", "its Engine does not answer"))
	t.Run("keepalived stops", mends("crew-manager-2", "systemctl stop keepalived", "ControlPlaneReady", "keepalived is not running"))
	t.Run("a manager is locked", func(t *testing.T) {
		onNode(t, b, "crew", "crew-manager-1", "docker swarm update --autolock >/dev/null; docker swarm unlock-key --quiet >/root/key; systemctl restart docker")
		awaitCondition(t, b, "crew", noticeWithin, "ControlPlaneReady", "False", "it is locked")
		onNode(t, b, "crew", "crew-manager-1", "docker swarm unlock </root/key")
		b.awaitHealthy(t, "crew", 4)
	})
	t.Run("an unlocked manager is slow", func(t *testing.T) {
		engine := onNode(t, b, "crew", "crew-manager-1", "pidof dockerd; pkill -STOP dockerd")
		eventually(t, "the remedy has begun", 3*time.Minute, func() (bool, string) {
			log := onNode(t, b, "crew", "crew-manager-1", "journalctl --unit pleiad-agent --lines 10")
			return strings.Contains(log, "Restart docker.service"), log
		})
		onNode(t, b, "crew", "crew-manager-1", "pkill -CONT dockerd")
		b.awaitHealthy(t, "crew", 4)
		if now := onNode(t, b, "crew", "crew-manager-1", "pidof dockerd"); now != engine {
			t.Errorf("got the Engine's process %s, want %s", now, engine)
		}
	})
	b.run(t, 5*time.Minute, "cluster", "delete", "crew")
}
