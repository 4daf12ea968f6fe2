package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// lastRelease is the commit of v0.6.0.
const lastRelease = "05a1d57"

// calmPeriod is how long the nodes are watched after the upgrade, because a new server can act with a delay.
const calmPeriod = 2 * time.Minute

// TestServerUpgrade replaces the last release's server under a Kubernetes cluster and a swarm that run workloads.
func TestServerUpgrade(t *testing.T) {
	old := openRelease(t, lastRelease)
	today := env(t, "PLEIAD")
	t.Setenv("PLEIAD_NODE_IMAGE", old.image(t, "kubernetes"))
	t.Setenv("PLEIAD_SWARM_IMAGE", old.image(t, "swarm"))
	old.use(t)
	b := newBox(t)
	ca := newCompanyCA(t, "company").file
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small", "--trust-bundle", ca)
	swarm := startReleasedSwarm(t, b, ca)
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	b.apply(t, fmt.Sprintf(web, b.busybox(t)))
	b.kube(t, "demo", "rollout", "status", "deployment/web", "--timeout=100s")
	b.awaitHealthy(t, "demo", 3)
	nodes := append(idleNodes(t, b, "demo", kubernetesRuntime), idleNodes(t, b, "swarm", swarmRuntime)...)
	healthy := get[[]model.Cluster](t, b, "cluster", "list")
	workload := func() string {
		return b.kube(t, "demo", "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}")
	}
	containers := workload()

	b.pleiad = today
	if out := b.up(t); !strings.Contains(out, "restarting the server") {
		t.Fatalf("got\n%s\nwant the devbox to restart its server", out)
	}
	awaitObserved(t, b, healthy)
	calm := time.Now().Add(calmPeriod)
	eventually(t, "the nodes have been watched long enough", 2*calmPeriod, func() (bool, string) {
		for _, n := range nodes {
			n.checkUndisturbed(t, b)
		}
		for _, c := range get[[]model.Cluster](t, b, "cluster", "list") {
			if c.State != model.ClusterReady || c.TaskID != "" {
				t.Errorf("got %s %s with task %q, want READY without a task", c.Name, c.State, c.TaskID)
			}
		}
		return t.Failed() || time.Now().After(calm), ""
	})
	if t.Failed() {
		return
	}
	awaitObserved(t, b, healthy)

	// The new worker has the old image, and so the old agent.
	b.run(t, 8*time.Minute, "cluster", "resize", "demo", "3")
	b.kube(t, "demo", "wait", "--for=condition=Ready", "node/demo-worker-2", "--timeout=100s")
	b.run(t, 8*time.Minute, "cluster", "resize", "demo", "2", "--node", "demo-worker-2")
	b.run(t, 5*time.Minute, "cluster", "backup", "create", "demo", "--name", "upgraded")
	if backup := get[model.ClusterBackup](t, b, "cluster", "backup", "show", "upgraded"); backup.Size == 0 {
		t.Errorf("got backup %+v, want one with content", backup)
	}
	if got := workload(); got != containers {
		t.Errorf("got the workload's containers %s after a resize and a backup, want %s", got, containers)
	}

	b.run(t, 8*time.Minute, "cluster", "resize", "swarm", "2")
	b.run(t, 8*time.Minute, "cluster", "resize", "swarm", "--control-plane", "3")
	swarm.awaitNodes(t, "swarm-manager-0", "swarm-manager-1", "swarm-manager-2", "swarm-worker-0", "swarm-worker-1")
	b.run(t, 8*time.Minute, "cluster", "resize", "swarm", "1")
	b.run(t, 8*time.Minute, "cluster", "resize", "swarm", "--control-plane", "1")
	swarm.awaitNodes(t, "swarm-manager-0", "swarm-worker-0")
}

// startReleasedSwarm creates the cluster "swarm" with a container on each node.
func startReleasedSwarm(t *testing.T, b *box, ca string) *docker {
	t.Helper()
	b.run(t, 3*time.Minute, "image", "create", b.swarmImage, "-n", "swarm", "-i", "EAGER")
	b.run(t, time.Minute, "deployment", "enable-cluster-type", "-k", "SWARM", "-i", "swarm")
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "swarm", "-k", "SWARM", "-c", "1", "-v", "tiny", "--converged", "--trust-bundle", ca)
	d := newDocker(t, b, "swarm")
	d.importBusybox(t, "swarm")
	d.run(t, "service", "create", "--name", "idle", "--mode", "global", "--no-resolve-image", "--detach", "--stop-grace-period", "1s",
		busyboxInDocker, "busybox", "sleep", "inf")
	b.awaitHealthy(t, "swarm", 2)
	return d
}

// awaitObserved waits until the new server has decided, and confirms the conditions that were True.
func awaitObserved(t *testing.T, b *box, clusters []model.Cluster) {
	t.Helper()
	for _, before := range clusters {
		eventually(t, "the new server has observed "+before.Name, 3*time.Minute, func() (bool, string) {
			c := get[model.Cluster](t, b, "cluster", "show", before.ID)
			observed := slices.ContainsFunc(c.Conditions, func(now model.Condition) bool { return now.ObserverID != "" })
			worse := slices.ContainsFunc(c.Conditions, func(now model.Condition) bool {
				return now.Status != "True" && model.ConditionOf(before.Conditions, now.Type).Status == "True"
			})
			return observed && !worse && c.State == model.ClusterReady, fmt.Sprintf("%s %+v", c.State, c.Conditions)
		})
	}
}

// nodeRuntime names the client that lists a node's containers, and the unit that starts them.
type nodeRuntime struct{ client, unit string }

var (
	kubernetesRuntime = nodeRuntime{"crictl", "kubelet"}
	swarmRuntime      = nodeRuntime{"docker", "docker"}
)

// watchedNode is a node, and what ran on it before the upgrade.
type watchedNode struct {
	name, instance string
	host           int
	runtime        nodeRuntime
	before         nodeActivity
}

type nodeActivity struct {
	containers []string
	// units has an id for each start of a unit.
	units string
	steps []plan.StepResult
}

// idleNodes waits until the agents of a cluster have done their plans, and records what runs on the nodes.
func idleNodes(t *testing.T, b *box, cluster string, runtime nodeRuntime) (nodes []*watchedNode) {
	t.Helper()
	for _, v := range get[[]model.VM](t, b, "cluster", "list-vms", cluster) {
		n := &watchedNode{name: v.Name, runtime: runtime}
		n.host, n.instance = b.instanceOf(t, v)
		eventually(t, v.Name+" has done its plan", 3*time.Minute, func() (bool, string) {
			p, err := plan.Parse([]byte(n.exec(t, b, "cat", "/var/lib/pleiad/plan.json")))
			check(t, err)
			n.before = n.activity(t, b)
			done := (&plan.Report{Results: n.before.steps}).AllDone(p)
			return done && len(n.before.containers) > 0, fmt.Sprintf("%+v", n.before)
		})
		nodes = append(nodes, n)
	}
	return nodes
}

func (n *watchedNode) exec(t *testing.T, b *box, command ...string) string {
	t.Helper()
	return b.lxc(t, n.host, append([]string{"exec", n.instance, "--"}, command...)...)
}

func (n *watchedNode) activity(t *testing.T, b *box) (a nodeActivity) {
	t.Helper()
	a.containers = strings.Fields(n.exec(t, b, n.runtime.client, "ps", "--quiet"))
	a.units = n.exec(t, b, "systemctl", "show", "--property", "Id,InvocationID", "containerd", n.runtime.unit, "keepalived", "pleiad-agent")
	check(t, json.Unmarshal([]byte(n.exec(t, b, "cat", "/var/lib/pleiad/results.json")), &a.steps))
	return a
}

func (n *watchedNode) checkUndisturbed(t *testing.T, b *box) {
	t.Helper()
	now := n.activity(t, b)
	for _, id := range n.before.containers {
		if !slices.Contains(now.containers, id) {
			t.Errorf("%s: container %.13s has stopped; the node has\n%s", n.name, id, n.exec(t, b, n.runtime.client, "ps", "--all"))
		}
	}
	if now.units != n.before.units {
		t.Errorf("%s: got the units\n%s\nwant them without a restart:\n%s", n.name, now.units, n.before.units)
	}
	before := &plan.Report{Results: n.before.steps}
	for _, s := range now.steps {
		if first := before.Result(s.ID); first != nil && (s.Started != first.Started || s.Hash != first.Hash) {
			t.Errorf("%s: step %s ran again: got %+v, want %+v", n.name, s.ID, s, *first)
		}
	}
}
