package e2e

import (
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// crashingFlag passes the check, because the API server reads the file only when it starts.
const crashingFlag = "apiServerFlags=--tracing-config-file=/etc/os-release"

// tunedCluster is a Kubernetes cluster whose settings change.
type tunedCluster struct {
	b    *box
	name string
}

func (c tunedCluster) shell(t *testing.T, node, script string) string {
	t.Helper()
	return strings.TrimSpace(c.b.run(t, time.Minute, "node", "shell", c.name+"-"+node, "--", "sh", "-ec", script))
}

// expect checks the output of a kubectl command whose arguments have no spaces.
func (c tunedCluster) expect(t *testing.T, command, pattern string) {
	t.Helper()
	c.b.expect(t, c.b.kubeconfig(t, c.name), command, pattern)
}

func (c tunedCluster) change(t *testing.T, args ...string) {
	t.Helper()
	start := time.Now()
	c.b.run(t, 10*time.Minute, args...)
	t.Logf("%s took %s", strings.Join(args, " "), time.Since(start).Round(time.Second))
}

// refuse runs a change that must fail, and leave the cluster ready with its previous values.
func (c tunedCluster) refuse(t *testing.T, want string, args ...string) {
	t.Helper()
	before, start := get[model.Cluster](t, c.b, "cluster", "show", c.name), time.Now()
	_, stderr, err := c.b.try(t, 10*time.Minute, args...)
	if err == nil || !strings.Contains(stderr, want) {
		t.Errorf("pleiad %s: got %v and\n%s\nwant an error with %q", strings.Join(args, " "), err, stderr, want)
	}
	t.Logf("after %s: %s", time.Since(start).Round(time.Second), tail([]byte(stderr), 400))
	after := get[model.Cluster](t, c.b, "cluster", "show", c.name)
	if after.State != model.ClusterReady || !after.SameNodes(&before) || len(after.Settings) != len(before.Settings) {
		t.Fatalf("got %s with %v and %+v, want a ready cluster with %v and %+v", after.State, after.Settings, after.Pools, before.Settings, before.Pools)
	}
}

// testSettings sees the effect of each setting.
func testSettings(t *testing.T, b *box) {
	c := tunedCluster{b, "tuned"}
	c.change(t, "cluster", "create", "-n", c.name, "-k", "KUBERNETES", "-c", "1", "--control-plane", "3", "-v", "small", "--add-on", "none",
		"--set", "maxPods=150", "--set", "apiServerFlags=--service-node-port-range=20000-20010", "--set", "sysctls=net.core.somaxconn=1234")
	c.expect(t, "get nodes -o jsonpath={.items[*].status.capacity.pods}", "^150 150 150 150$")
	c.expect(t, "create service nodeport first --tcp 80 --node-port 20001", "created")
	if got := c.shell(t, "worker-0", "sysctl -n net.core.somaxconn"); got != "1234" {
		t.Errorf("got net.core.somaxconn=%s, want 1234", got)
	}
	t.Run("refusals", c.testRefusals)
	t.Run("control plane", c.testControlPlane)
	t.Run("pool", c.testPool)
	t.Run("labels and taints", c.testMarks)
	t.Run("endpoint", c.testEndpoint)
	b.awaitHealthy(t, c.name, 5)
	b.run(t, 5*time.Minute, "cluster", "delete", c.name)
}

func (c tunedCluster) testRefusals(t *testing.T) {
	const programs = "pidof kubelet kube-apiserver kube-controller-manager kube-scheduler"
	before := c.shell(t, "master-0", programs)
	for setting, want := range map[string]string{
		"apiServerFlags=--evnt-ttl=2h":                     "apiServerFlags: unknown flag: --evnt-ttl",
		"apiServerFlags=--enable-admission-plugins=NoSuch": `plugin "NoSuch" is unknown`,
		"apiServerFlags=--authorization-mode=AlwaysAllow":  "cannot have --authorization-mode",
		"apiServerFlags=--goaway-chance=5":                 "apiServerFlags: --goaway-chance can not be",
		"controllerManagerFlags=--concurrent-job-syncs=0":  "controllerManagerFlags: concurrent-job-syncs must be",
		"featureGates=NoSuch=true":                         "unrecognized feature gate: NoSuch",
		"kubeletFlags=--pod-max-pids=many":                 `invalid argument "many"`,
		"sysctls=net.core.somaxcon=1":                      "no parameter net.core.somaxcon",
		"sysctls=vm.max_map_count=262145":                  "vm.max_map_count belongs to the host",
		"systemReserved=memory=64Gi":                       "more than half of its memory",
	} {
		c.refuse(t, want, "cluster", "update", c.name, "--set", setting)
	}
	if after := c.shell(t, "master-0", programs); after != before {
		t.Errorf("got the processes %s, want still %s", after, before)
	}
}

func (c tunedCluster) testControlPlane(t *testing.T) {
	longest := watchAPI(t, get[model.Cluster](t, c.b, "cluster", "show", c.name).Endpoint)
	c.refuse(t, "kube-apiserver keeps crashing: failed to read tracing", "cluster", "update", c.name, "--set", crashingFlag)
	c.change(t, "cluster", "update", c.name, "--set", "featureGates=TaintTolerationComparisonOperators=true",
		"--set", "apiServerFlags=--service-node-port-range 21000-21010 --enable-admission-plugins NamespaceAutoProvision",
		"--set", "controllerManagerFlags=--bind-address=0.0.0.0", "--set", "schedulerFlags=--bind-address=0.0.0.0")
	outage := longest()
	if t.Logf("the longest pause between two answers of the API was %s", outage); outage > 10*time.Second {
		t.Errorf("the API did not answer for %s, want its address to move to a node that serves", outage)
	}
	c.expect(t, "create service nodeport second --tcp 80 --node-port 21001 --namespace provisioned", "created")
	c.expect(t, "get --raw /metrics", `kubernetes_feature_enabled\{name="TaintTolerationComparisonOperators",stage="\w*"\} 1`)
	c.expect(t, "get --raw /api/v1/nodes/"+c.name+"-worker-0/proxy/configz", `"TaintTolerationComparisonOperators":true`)
	if got := c.shell(t, "master-2", "ss -Hltn | grep -cE '[*]:1025[79] '"); got != "2" {
		t.Errorf("got %s programs that listen on all addresses, want the controller manager and the scheduler", got)
	}
	const label = "kubectl --kubeconfig /etc/kubernetes/kubelet.conf label node $(uname -n) node-role.kubernetes.io/own= 2>&1 || true"
	if got := c.shell(t, "worker-0", label); !strings.Contains(got, "not allowed") {
		t.Errorf("got %q, want NodeRestriction to refuse the label", got)
	}
}

func (c tunedCluster) testPool(t *testing.T) {
	update := []string{"cluster", "pool", "update", c.name, "workers"}
	c.b.kube(t, c.name, "create", "deployment", "idle", "--replicas", "9", "--image", c.b.busybox(t), "--", "sleep", "1d")
	c.b.kube(t, c.name, "rollout", "status", "deployment/idle")
	const pods = "jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[0].state}{end}"
	before := c.b.kube(t, c.name, "get", "pods", "-o", pods)

	c.refuse(t, "more than the 10 of maxPods", append(update, "--set", "maxPods=10", "--label", "refused=true")...)
	c.refuse(t, "the kubelet keeps crashing", append(update, "--set", "kubeletFlags=--image-gc-low-threshold=101")...)
	c.refuse(t, "the kernel refuses net.core.somaxconn=many", append(update, "--set", "sysctls=net.core.somaxconn=many")...)
	c.change(t, append(update, "--set", "maxPods=200", "--set", "systemReserved=memory=400Mi", "--set", "kubeReserved=cpu=100m", "--set", "cpuManagerPolicy=static",
		"--set", "evictionHard=memory.available<150Mi", "--set", "kubeletFlags=--pod-max-pids=4096", "--set", "sysctls=net.ipv4.ip_local_port_range=33000 60000")...)
	c.b.run(t, 11*time.Minute, "node", "restart", c.name+"-master-1")
	c.expect(t, "get nodes -o jsonpath={.items[*].status.capacity.pods}", "^150 150 150 200$")
	for _, want := range []string{`"systemReserved":\{"cpu":"\d+m","memory":"400Mi"\}`, `"kubeReserved":\{"cpu":"100m"\}`, `"memory.available":"150Mi"`,
		`"nodefs.available":"1%"`, `"podPidsLimit":4096`, `"cpuManagerPolicy":"static"`} {
		c.expect(t, "get --raw /api/v1/nodes/"+c.name+"-worker-0/proxy/configz", want)
	}
	for node, want := range map[string]string{"worker-0": "4096\n33000\t60000", "master-1": "1234\n32768\t60999"} {
		if got := c.shell(t, node, "sysctl -n net.core.somaxconn net.ipv4.ip_local_port_range"); got != want {
			t.Errorf("%s: got the sysctls %q, want %q", node, got, want)
		}
	}
	if after := c.b.kube(t, c.name, "get", "pods", "-o", pods); after != before {
		t.Errorf("got the pods %s, want them undisturbed: %s", after, before)
	}
	c.b.kube(t, c.name, "delete", "deployment", "idle", "--wait=false")
}

func (c tunedCluster) testMarks(t *testing.T) {
	c.change(t, "cluster", "pool", "create", c.name, "db", "--label", "node-role.kubernetes.io/db=,tier=a,old=1", "--taint", "old:NoSchedule,tier=a:NoSchedule", "--set", "maxPods=20")
	node := c.name + "-db-0"
	c.expect(t, "get node "+node, `Ready +db `)
	c.expect(t, "get node "+node+" -o jsonpath={.status.capacity.pods}", "^20$")
	c.b.kube(t, c.name, "label", "node", node, "own=1")
	c.b.kube(t, c.name, "taint", "node", node, "own:PreferNoSchedule")
	c.change(t, "cluster", "pool", "update", c.name, "db", "--label", "tier=b", "--remove-label", "old", "--taint", "tier=b:NoSchedule", "--remove-taint", "old")
	c.expect(t, "get nodes -o name --selector tier=b,own=1,!old,node-role.kubernetes.io/db", node)
	c.expect(t, `get node `+node+` -o jsonpath={.spec.taints[?(@.effect=="NoSchedule")]}`, `^\{"effect":"NoSchedule","key":"tier","value":"b"\}$`)
	c.expect(t, "get node "+node+" -o jsonpath={.spec.taints[*].key}", "own")
	c.expect(t, "get nodes -o name --selector refused", "^$")

	c.b.kube(t, c.name, "delete", "node", node)
	eventually(t, "the Node is back with its pool's present labels", 5*time.Minute, func() (bool, string) {
		out := c.b.kube(t, c.name, "get", "nodes", "-o", "name", "--selector", "tier=b,!old,node-role.kubernetes.io/db")
		return strings.Contains(out, node), out
	})
}

// balance forwards connections from a port on this machine, and returns that port.
func balance(t *testing.T, backend string) (port string) {
	listener := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	var work sync.WaitGroup
	t.Cleanup(func() { check(t, listener.Close()); work.Wait() })
	pipe := func(to, from net.Conn) { _, _ = io.Copy(to, from); _ = to.Close() }
	work.Go(func() {
		for front, err := listener.Accept(); err == nil; front, err = listener.Accept() {
			if back, err := new(net.Dialer).DialContext(t.Context(), "tcp", backend); err == nil {
				work.Go(func() { pipe(front, back) })
				work.Go(func() { pipe(back, front) })
			}
		}
	})
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return port
}

func (c tunedCluster) testEndpoint(t *testing.T) {
	cluster := get[model.Cluster](t, c.b, "cluster", "show", c.name)
	endpoint := "localhost:" + balance(t, strings.TrimPrefix(cluster.Endpoint, "https://"))
	c.change(t, "cluster", "update", c.name, "--set", "endpoint="+endpoint, "--set", "apiNames=k8s.corp.example,192.0.2.7")
	if config := string(must(os.ReadFile(c.b.kubeconfig(t, c.name)))); !strings.Contains(config, "https://"+endpoint) {
		t.Errorf("got the kubeconfig\n%s\nwant the server %s", config, endpoint)
	}
	for _, name := range []string{"localhost", "k8s.corp.example", "192.0.2.7"} {
		c.expect(t, "get --raw /readyz --tls-server-name "+name, "^ok$")
	}
	if _, err := clientOf(t, c.b).Clusters.Workloads(t.Context(), cluster.ID); err != nil {
		t.Errorf("got %v, want the overview of workloads, which does not use the endpoint", err)
	}
	c.change(t, "cluster", "update", c.name, "--set", "endpoint=")
	if got := get[model.Cluster](t, c.b, "cluster", "show", c.name).Endpoint; got != cluster.Endpoint {
		t.Errorf("got the endpoint %s, want %s again", got, cluster.Endpoint)
	}
}

// ownNetwork returns a network plugin as a user would install it: a DaemonSet that writes its configuration
// on each node. It is flannel on the port of Calico's VXLAN.
func ownNetwork(t *testing.T, b *box, cluster model.Cluster) string {
	return strings.NewReplacer(
		"pleiad.io/system", "example.com/own", "{{.PodCIDR}}", cluster.PodCIDR, `"vxlan"`, `"vxlan", "Port": 4789`, "{{.Flannel}}", "pleiad.local/flannel:node",
		"{{.EndpointHost}}", cluster.ExtendedProperties["endpoint_ip"], "{{.EndpointPort}}", "6443",
		`{{or .Resources.flannel "{requests: {cpu: 50m, memory: 50Mi}}"}}`, "{}",
		"      volumes:\n", `      initContainers:
      - name: install
        image: `+b.busybox(t)+`
        command: [sh, -c, 'echo "$0" >/cni/10-own.conflist', '{"cniVersion": "1.1.0", "name": "own", "plugins": [{"type": "flannel", "delegate": {"isDefaultGateway": true}}]}']
        volumeMounts: [{name: cni, mountPath: /cni}]
      volumes:
      - {name: cni, hostPath: {path: /etc/cni/net.d}}
`).Replace(string(must(os.ReadFile("../../internal/kind/kubernetes/manifests/flannel.yaml"))))
}

// testOwnNetwork creates a cluster without flannel, installs a network, and adds a node.
func testOwnNetwork(t *testing.T, b *box) {
	c := tunedCluster{b, "bare"}
	create := []string{"cluster", "create", "-n", c.name, "-k", "KUBERNETES", "-c", "1", "-v", "small", "--add-on", "none"}
	b.refuse(t, "kube-apiserver keeps crashing", append(create, "--set", crashingFlag)...)
	b.run(t, 5*time.Minute, "cluster", "delete", c.name)

	c.change(t, append(create, "--cni", "none")...)
	c.expect(t, "get daemonsets --namespace kube-system -o name", `^daemonset.apps/kube-proxy\s*$`)
	c.expect(t, "get nodes", `(?s)NotReady.*NotReady`)
	if out, _, err := b.try(t, time.Minute, "cluster", "check", c.name); err == nil || !strings.Contains(out, "no network plugin") {
		t.Errorf("got %v and\n%s\nwant a check that asks for a network plugin", err, out)
	}
	if out, err := b.tryKube(t, c.name, ownNetwork(t, b, get[model.Cluster](t, b, "cluster", "show", c.name)), "apply", "-f", "-"); err != nil {
		t.Fatalf("kubectl apply: %v\n%s", err, out)
	}
	b.awaitHealthy(t, c.name, 2)
	c.change(t, "cluster", "resize", c.name, "2")
	if got := c.shell(t, "worker-1", "busybox nslookup -type=a kubernetes.default.svc.cluster.local. 10.96.0.10"); !strings.Contains(got, "10.96.0.1\n") && !strings.HasSuffix(got, "10.96.0.1") {
		t.Errorf("got %q on the new node, want the API's address", got)
	}

	first, second := b.machine(t, b.node(t, c.name, c.name+"-worker-0")), b.machine(t, b.node(t, c.name, c.name+"-worker-1"))
	wiretest.Datagram{From: second.Namespace, To: first.Namespace, Destination: first.address, Port: 6081}.Expect(t, "Geneve from a node", true)
	wiretest.Datagram{From: wiretest.Host, To: first.Namespace, Destination: first.address, Port: 6081}.Expect(t, "Geneve from another machine", false)

	// With a single control plane node, the API is down until the rollback.
	longest := watchAPI(t, get[model.Cluster](t, b, "cluster", "show", c.name).Endpoint)
	c.refuse(t, "kube-apiserver keeps crashing", "cluster", "update", c.name, "--set", crashingFlag)
	t.Logf("the API was down for %s", longest())
	longest = watchAPI(t, get[model.Cluster](t, b, "cluster", "show", c.name).Endpoint)
	c.change(t, "cluster", "update", c.name, "--set", "apiServerFlags=--event-ttl=2h")
	t.Logf("the API was down for %s", longest())
	b.awaitHealthy(t, c.name, 3)
	b.run(t, 5*time.Minute, "cluster", "delete", c.name)
}
