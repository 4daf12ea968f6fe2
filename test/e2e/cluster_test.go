package e2e

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// certificateValidity is so short that cluster certificates expire during a test.
const certificateValidity = 8 * time.Minute

// TestCluster runs several clusters on two hosts. One of them waits minutes for a frozen node
// to be replaced and for its certificates to expire; the other tests run in the meantime.
func TestCluster(t *testing.T) {
	skipIfQuick(t)
	t.Parallel()
	directory, providers := startDirectory(t)
	b := newBox(t, "--identity-providers", providers, "--certificate-validity", certificateValidity.String())

	t.Run("bringing it up again changes nothing", func(t *testing.T) {
		before := get[[]model.Task](t, b, "task", "list")
		b.up(t)
		if after := get[[]model.Task](t, b, "task", "list"); len(after) != len(before) {
			t.Errorf("got %d tasks, want %d as before", len(after), len(before))
		}
	})
	t.Run("refusals", func(t *testing.T) { testRefusals(t, b) })
	company, ca := newCompany(t, b), newCompanyCA(t, "own")
	created := time.Now()
	testServerKills(t, b, "hung", "--trust-bundle", ca.file, "--registry-mirror", company.mirror())
	t.Run("new nodes use the company's registry", func(t *testing.T) { testFirstPulls(t, b, company, ca, "hung") })
	team := newTeam(t, b, "hung")
	t.Run("roles apply in the cluster", team.testRoles)
	t.Run("Pod Security", team.testPodSecurity)
	t.Run("secrets are encrypted and their use is audited", team.testSecrets)
	awaitLockout := team.dismiss(t, directory)
	hung, since := freezeWorker(t, b)

	t.Run("shared etcd nodes", func(t *testing.T) { testSharedEtcd(t, b) })
	t.Run("in parallel", func(t *testing.T) {
		t.Run("VMs and disks", func(t *testing.T) {
			t.Parallel()
			testVMs(t, b)
		})
		t.Run("a swarm", func(t *testing.T) {
			t.Parallel()
			testSwarmRepair(t, b, testSwarm(t, b))
		})
	})
	t.Run("a node that hangs is replaced", func(t *testing.T) {
		b.awaitHealthy(t, "hung", 2, hung.ID)
		t.Logf("the node that hung was replaced after %.0f s at most", time.Since(since).Seconds())
	})
	t.Run("outbound access", func(t *testing.T) { testEgress(t, b, company, "hung") })
	t.Run("certificates are renewed", func(t *testing.T) { testRenewal(t, b, "hung", created) })
	t.Run("a user who has left the group is locked out", awaitLockout)
	b.run(t, 5*time.Minute, "cluster", "delete", "hung")
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", "", "--registry-mirror", "")
	t.Run("nothing is left", func(t *testing.T) { checkNothingLeft(t, b) })
}

// testClusterInUse runs a service on the new cluster "demo" and resizes the cluster under it.
func testClusterInUse(t *testing.T, b *box) {
	if c := get[model.Cluster](t, b, "cluster", "show", "demo"); c.State != model.ClusterReady || c.WorkerCount != 2 {
		t.Fatalf("got a %s cluster with %d workers, want READY with 2", c.State, c.WorkerCount)
	}
	vms := get[[]model.VM](t, b, "cluster", "list-vms", "demo")
	t.Run("its nodes are spread over the hosts", func(t *testing.T) {
		perHost := map[string]int{}
		for _, v := range vms {
			perHost[v.HostID]++
		}
		if len(vms) != 3 || len(perHost) != 2 {
			t.Errorf("got %d nodes on %d hosts (%v), want 3 on 2", len(vms), len(perHost), perHost)
		}
	})
	t.Run("kubectl sees all nodes ready", func(t *testing.T) {
		out := b.kube(t, "demo", "get", "nodes", "-o",
			`jsonpath={range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}`)
		if strings.Count(out, " True\n") != 3 {
			t.Errorf("got nodes\n%swant 3 that are Ready", out)
		}
	})
	t.Run("nodes are unprivileged", func(t *testing.T) { testUnprivileged(t, b, "demo") })
	t.Run("etcd syncs to disk", func(t *testing.T) {
		var out string
		eventually(t, "the kubelet has published etcd's static pod", 3*time.Minute, func() (bool, string) {
			out = b.kube(t, "demo", "get", "pods", "-n", "kube-system", "-l", "component=etcd", "-o", "jsonpath={.items[*].spec.containers[*].command}")
			return out != "", "no pod"
		})
		if !strings.Contains(out, "--data-dir") || strings.Contains(out, "fsync") {
			t.Errorf("got etcd command %s, want a data directory and no fsync option", out)
		}
	})
	t.Run("a lone master's keepalived logs no errors", func(t *testing.T) {
		host, instance := b.instanceOf(t, b.node(t, "demo", "demo-master-0"))
		log := b.lxc(t, host, "exec", instance, "--", "journalctl", "--unit", "keepalived", "--output", "cat")
		if _, since, ok := strings.Cut(log, "Entering MASTER STATE\n"); !ok || strings.Count(since, "\n") > 2 {
			t.Errorf("got log\n%s\nwant it to end when the node becomes master", log)
		}
	})
	t.Run("a service on two nodes is reachable", func(t *testing.T) { testService(t, b, vms) })
	t.Run("nodes load thousands of firewall rules", func(t *testing.T) { testManyPorts(t, b) })
	t.Run("attacks fail", func(t *testing.T) { testWalls(t, b) })
	t.Run("it grows and shrinks while it is used", func(t *testing.T) { testResize(t, b) })
	b.refuse(t, "ContainerNotEmpty", "project", "delete", get[model.Cluster](t, b, "cluster", "show", "demo").ProjectID)
	b.kube(t, "demo", "delete", "deployment/web", "service/web")
}

// testManyPorts makes kube-proxy load in one update as many rules as 300 Services need.
func testManyPorts(t *testing.T, b *box) {
	const ports = 300
	create := []string{"create", "service", "clusterip", "many"}
	for i := range ports {
		create = append(create, fmt.Sprintf("--tcp=%d:8080", 1+i))
	}
	b.kube(t, "demo", create...)
	defer b.kube(t, "demo", "delete", "service/many")
	b.kube(t, "demo", "set", "selector", "service/many", "app=web")
	url := fmt.Sprintf("http://%s:%d/", b.kube(t, "demo", "get", "service/many", "-o", "jsonpath={.spec.clusterIP}"), ports)
	host, instance := b.instanceOf(t, b.node(t, "demo", "demo-worker-0"))
	eventually(t, "the node has a rule for each port and pod", 2*time.Minute, func() (bool, string) {
		got := strings.Count(b.lxc(t, host, "exec", instance, "--", "iptables-save", "-t", "nat"), "-j DNAT")
		return got >= 2*ports, fmt.Sprint(got, " rules")
	})
	if got := b.lxc(t, host, "exec", instance, "--", "busybox", "wget", "-qO-", url); !strings.HasPrefix(got, "web-") {
		t.Errorf("got %q from %s, want the name of a pod", got, url)
	}
}

// escapeScript prints everything that root in a node can do, but should not.
const escapeScript = `grep -q '^ *0 *0 ' /proc/self/uid_map && echo "is root on the host"
for disk in $(cat /sys/block/*/dev); do
  mknod "/dev/host-$disk" b "${disk%:*}" "${disk#*:}" && head -c 0 "/dev/host-$disk" && echo "opens block device $disk"
done
true >>/proc/sys/kernel/core_pattern && echo "changes the host's kernel"
true`

// testUnprivileged checks that root in a node, and thus a privileged pod, cannot reach the host.
func testUnprivileged(t *testing.T, b *box, cluster string) {
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		host, instance := b.instanceOf(t, v)
		if got := b.lxc(t, host, "exec", instance, "--", "sh", "-c", escapeScript); got != "" {
			t.Errorf("root in %s\n%swant none of this", v.Name, got)
		}
	}
}

// testRenewal waits until a cluster's first certificates have expired. It then exercises the
// API server, etcd, the kubelet, the scheduler and the controller manager.
func testRenewal(t *testing.T, b *box, cluster string, created time.Time) {
	select {
	case <-time.After(time.Until(created.Add(certificateValidity + time.Minute))):
	case <-t.Context().Done():
	}
	if out, err := b.tryKube(t, cluster, fmt.Sprintf(web, b.busybox(t)), "apply", "-f", "-"); err != nil {
		t.Fatalf("apply: %v\n%s", err, out)
	}
	b.kube(t, cluster, "scale", "deployment/web", "--replicas", "1")
	b.kube(t, cluster, "rollout", "status", "deployment/web", "--timeout=100s")
	if out := b.kube(t, cluster, "exec", "deployment/web", "--", "hostname"); !strings.HasPrefix(out, "web-") {
		t.Errorf("got host name %q in the pod, want web-*", out)
	}
}

const web = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1 # httpd ignores SIGTERM
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}
      containers:
      - name: web
        image: %[1]s
        command: [sh, -c, 'mkdir /www; hostname > /www/index.html; exec httpd -f -p 8080 -h /www']
        readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080, nodePort: 30080}]
`

// testService runs two replicas on two nodes. It reaches them through every node's port, and
// from each other by address and by DNS name.
func testService(t *testing.T, b *box, vms []model.VM) {
	image := b.busybox(t)
	if out, err := b.tryKube(t, "demo", fmt.Sprintf(web, image), "apply", "-f", "-"); err != nil {
		t.Fatalf("apply: %v\n%s", err, out)
	}
	b.kube(t, "demo", "rollout", "status", "deployment/web", "--timeout=100s")
	pods := strings.Fields(b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o",
		`jsonpath={range .items[*]}{.metadata.name}/{.spec.nodeName}/{.status.podIP} {end}`))
	if len(pods) != 2 {
		t.Fatalf("got pods %v, want 2", pods)
	}
	var names, nodes, ips []string
	for _, p := range pods {
		f := strings.Split(p, "/")
		names, nodes, ips = append(names, f[0]), append(nodes, f[1]), append(ips, f[2])
	}
	if nodes[0] == nodes[1] {
		t.Errorf("both replicas are on %s, want different nodes", nodes[0])
	}
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, v := range vms {
		url := "http://" + v.Networks[0].IPAddress + ":30080/"
		seen := map[string]bool{}
		eventually(t, "both replicas answer at "+url, time.Minute, func() (bool, string) {
			resp, err := client.Get(url)
			if err != nil {
				return false, err.Error()
			}
			defer resp.Body.Close()
			body, err := io.ReadAll(resp.Body)
			if err != nil {
				return false, err.Error()
			}
			seen[strings.TrimSpace(string(body))] = true
			return seen[names[0]] && seen[names[1]], fmt.Sprint(seen)
		})
	}
	for i, name := range names {
		other := ips[1-i]
		if out := b.kube(t, "demo", "exec", name, "--", "wget", "-q", "-O", "-", "http://"+other+":8080/"); strings.TrimSpace(out) != names[1-i] {
			t.Errorf("request from %s to %s: got %q, want %s", name, other, out, names[1-i])
		}
		if out := b.kube(t, "demo", "exec", name, "--", "wget", "-q", "-O", "-", "http://web.default.svc.cluster.local/"); !slices.Contains(names, strings.TrimSpace(out)) {
			t.Errorf("request by DNS name: got %q, want one of %v", out, names)
		}
	}
}

// testResize adds a worker, and then removes one whose pods must move to another node.
func testResize(t *testing.T, b *box) {
	skipIfQuick(t) // node pools grow and shrink too
	b.run(t, 5*time.Minute, "cluster", "resize", "demo", "3")
	nodes := func() []string {
		return strings.Fields(b.kube(t, "demo", "get", "nodes", "-o",
			`jsonpath={range .items[?(@.status.conditions[-1].status=="True")]}{.metadata.name} {end}`))
	}
	if got := nodes(); !slices.Equal(got, []string{"demo-master-0", "demo-worker-0", "demo-worker-1", "demo-worker-2"}) {
		t.Fatalf("got ready nodes %v, want the master and 3 workers", got)
	}
	left := b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[0].spec.nodeName}")
	b.kube(t, "demo", "create", "poddisruptionbudget", "web", "--selector", "app=web", "--min-available", "2")
	b.run(t, time.Minute, "cluster", "resize", "demo", "2", "--node", left, "--no-wait")
	eventually(t, "the task names the pod and the budget that block the drain", 3*time.Minute, func() (bool, string) {
		at := get[model.Task](t, b, "task", "show", get[model.Cluster](t, b, "cluster", "show", "demo").TaskID).Steps[0].Progress
		return strings.Contains(at, "pod default/web-") && strings.Contains(at, "The disruption budget web needs 2 healthy pods"), at
	})
	b.kube(t, "demo", "delete", "poddisruptionbudget", "web")
	eventually(t, "the worker leaves", 3*time.Minute, func() (bool, string) {
		c := get[model.Cluster](t, b, "cluster", "show", "demo")
		return c.State == model.ClusterReady, string(c.State)
	})
	if got := nodes(); len(got) != 3 || slices.Contains(got, left) {
		t.Errorf("got ready nodes %v, want 3 without %s", got, left)
	}
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", "demo") {
		if v.Name == left {
			t.Errorf("the VM of %s still exists", left)
		}
	}
	b.kube(t, "demo", "rollout", "status", "deployment/web", "--timeout=100s")
	if on := b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].spec.nodeName}"); strings.Contains(on, left) {
		t.Errorf("got pods on %s, want none on %s", on, left)
	}
}

// busybox returns the reference of the container image that nodes have for tests.
func (b *box) busybox(t *testing.T) string {
	t.Helper()
	for _, img := range get[[]model.Image](t, b, "image", "list") {
		if img.Node != nil && img.Node.ContainerImages["busybox"] != "" {
			return img.Node.ContainerImages["busybox"]
		}
	}
	t.Fatal("no node image carries busybox")
	return ""
}

// checkNothingUsed checks that no cluster or VM exists and that all quota is free.
func checkNothingUsed(t *testing.T, b *box) {
	t.Helper()
	if c := get[[]model.Cluster](t, b, "cluster", "list"); len(c) != 0 {
		t.Errorf("clusters left: %v", c)
	}
	if v := get[[]model.VM](t, b, "vm", "list"); len(v) != 0 {
		t.Errorf("VMs left: %v", v)
	}
	for _, p := range get[[]model.Project](t, b, "project", "list") {
		for _, u := range p.ResourceTicket.Usage {
			if u.Value != 0 {
				t.Errorf("project %s still uses %v %s of %s", p.Name, u.Value, u.Unit, u.Key)
			}
		}
	}
}

// checkNothingLeft is like checkNothingUsed, and also checks that the LXD hosts are empty.
func checkNothingLeft(t *testing.T, b *box) {
	t.Helper()
	purgeDeleted(t, b)
	checkNothingUsed(t, b)
	for i := range 2 {
		if left := b.instances(t, i); left != "" {
			t.Errorf("instances left on host %d: %s", i+1, left)
		}
	}
}
