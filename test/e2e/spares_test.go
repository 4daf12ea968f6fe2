package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func testSpares(t *testing.T, b *box) {
	t.Run("kubernetes", func(t *testing.T) { testKubernetesOnSpares(t, b) })
	t.Run("warm cluster", func(t *testing.T) { testWarmClusterGrows(t, b) })
	t.Run("swarm", func(t *testing.T) { testSwarmOnSpares(t, b) })
	for _, name := range []string{"postgresql", "nomad"} {
		t.Run(name, func(t *testing.T) {
			k := newKindTrial(t, b, filepath.Join("../../kinds", name))
			k.run(t, []kindStage{{"create", k.createOnSpares}, {"delete", k.delete}})
		})
	}
}

// keepSpares creates a pool, and returns the ids of its nodes when they are ready.
func keepSpares(t *testing.T, b *box, name, role string, size int, flags ...string) (ids []string) {
	t.Helper()
	b.run(t, time.Minute, append([]string{"warm-pool", "create", "--name", name, "--spare-role", role, "--size", fmt.Sprint(size)}, flags...)...)
	awaitFilled(t, b, name)
	for _, v := range get[[]model.VM](t, b, "warm-pool", "list-nodes", name) {
		ids = append(ids, v.ID)
	}
	return ids
}

func awaitFilled(t *testing.T, b *box, name string) {
	t.Helper()
	filled := false
	defer func() {
		if !filled { // no project lists a pool's clusters, so the box does not show them
			logWarmClusters(t, b, name)
		}
	}()

	eventually(t, "the pool is filled", 10*time.Minute, func() (bool, string) {
		pool := get[model.WarmPool](t, b, "warm-pool", "show", name)
		return pool.Ready == pool.Size, model.ConditionOf(pool.Conditions, model.ConditionFilled).Message
	})
	filled = true
}

func logWarmClusters(t *testing.T, b *box, pool string) {
	t.Helper()
	for _, c := range get[[]model.Cluster](t, b, "warm-pool", "list-clusters", pool) {
		t.Logf("cluster %s is %s: %s %v", c.Name, c.State, c.ErrorReason, c.Conditions)
		if c.TaskID != "" {
			task, _, _ := b.try(t, time.Minute, "task", "show", c.TaskID, "-o", "table")
			t.Log(task)
		}
	}
}

// checkOnSpares checks that a cluster has taken all of the spares, and that each has its new name.
func checkOnSpares(t *testing.T, b *box, cluster string, spares []string) (taken []model.VM) {
	t.Helper()
	taken = slices.DeleteFunc(get[[]model.VM](t, b, "cluster", "list-vms", cluster), func(v model.VM) bool { return !slices.Contains(spares, v.ID) })
	if len(taken) != len(spares) {
		t.Fatalf("cluster %s has %d of %d spare nodes", cluster, len(taken), len(spares))
	}
	for _, v := range taken {
		if got := strings.TrimSpace(b.machine(t, v).exec(t, "cat /proc/sys/kernel/hostname")); got != v.Name {
			t.Errorf("node %s has the host name %s", v.Name, got)
		}
	}
	return taken
}

// testKubernetesOnSpares uses spares for the control plane and the workers, which have the same flavor.
func testKubernetesOnSpares(t *testing.T, b *box) {
	settings := []string{"--type", "KUBERNETES", "--vm-flavor", "small"}
	spares := keepSpares(t, b, "nodes", "worker", 2, settings...)
	b.run(t, 10*time.Minute, append([]string{"cluster", "create", "--name", "quick", "--worker-count", "1"}, settings...)...)
	checkOnSpares(t, b, "quick", spares)

	awaitFilled(t, b, "nodes")
	began := time.Now()
	b.run(t, 5*time.Minute, "cluster", "resize", "quick", "3")
	t.Logf("two more workers: %.2f s", time.Since(began).Seconds())
	if got := get[model.WarmPool](t, b, "warm-pool", "show", "nodes").Claimed; got != 4 {
		t.Errorf("got %d claimed nodes, want 4", got)
	}
	b.run(t, 5*time.Minute, "warm-pool", "delete", "nodes")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "quick")
	b.kube(t, "quick", "apply", "-f", "../../examples/web.yaml")
	awaitStarts(t, b, "quick", 1)

	for _, v := range checkOnSpares(t, b, "quick", spares) {
		if v.Pool != "" {
			host, instance := b.instanceOf(t, v)
			b.lxc(t, host, "restart", "--force", instance)
			eventually(t, "the node has its name after a reboot", time.Minute, func() (bool, string) {
				got := strings.TrimSpace(b.machine(t, v).exec(t, "cat /proc/sys/kernel/hostname"))
				return got == v.Name, got
			})
		}
	}
	b.awaitHealthy(t, "quick", 4)
	if nodes := b.kube(t, "quick", "get", "nodes"); strings.Contains(nodes, "spare-") {
		t.Errorf("a node has joined with the name of a spare:\n%s", nodes)
	}
	b.run(t, 5*time.Minute, "cluster", "delete", "quick", "--delete-volumes")
}

func testWarmClusterGrows(t *testing.T, b *box) {
	settings := []string{"--type", "KUBERNETES", "--vm-flavor", "small", "--add-on", "none"}
	b.run(t, time.Minute, append([]string{"warm-pool", "create", "--name", "small", "--worker-count", "1"}, settings...)...)
	awaitFilled(t, b, "small")
	warm := get[[]model.Cluster](t, b, "warm-pool", "list-clusters", "small")[0]
	claimed := get[model.Cluster](t, b, append([]string{"cluster", "create", "--name", "grown", "--worker-count", "2"}, settings...)...)
	b.run(t, 5*time.Minute, "warm-pool", "delete", "small")
	if nodes := b.kube(t, "grown", "get", "nodes"); claimed.ID != warm.ID || strings.Count(nodes, " Ready ") != 3 {
		t.Errorf("got cluster %s with\n%s\nwant %s with three Ready nodes", claimed.ID, nodes, warm.ID)
	}
	b.run(t, 5*time.Minute, "cluster", "delete", "grown")
}

func testSwarmOnSpares(t *testing.T, b *box) {
	enableSwarms(t, b)
	settings := []string{"--type", "SWARM", "--vm-flavor", "small"}
	spares := keepSpares(t, b, "whales", "worker", 2, settings...)
	id := get[model.Cluster](t, b, append([]string{"cluster", "create", "--name", "quick-swarm", "--worker-count", "1"}, settings...)...).ID
	b.run(t, 5*time.Minute, "warm-pool", "delete", "whales")
	checkOnSpares(t, b, id, spares)
	newDocker(t, b, id).awaitNodes(t, "quick-swarm-manager-0", "quick-swarm-worker-0")
	b.run(t, 5*time.Minute, "cluster", "delete", id)
}

// createOnSpares is like create, with a spare for every node.
func (k *kindTrial) createOnSpares(t *testing.T) {
	var spares []string
	image := k.upload(t)
	for _, r := range k.roles() {
		k.counts[r.Name], _ = smallest(r)
		settings := []string{"-k", string(k.kind.Type), "-i", image, "-v", k.flavor, "--role", fmt.Sprint(r.Name, "=", k.counts[r.Name])}
		spares = append(spares, keepSpares(t, k.b, r.Name, r.Name, k.counts[r.Name], settings...)...)
	}
	k.createCluster(t, k.name)
	for _, r := range k.roles() {
		k.b.run(t, 5*time.Minute, "warm-pool", "delete", r.Name)
	}
	checkOnSpares(t, k.b, k.name, spares)
	k.verify(t, "created")
}
