package e2e

import (
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestAddOns runs its subtests on the cluster "demo", which has one master, two workers and the
// default add-ons. Each subtest enables what it needs and removes what it creates.
//
// If PLEIAD_DEVBOX is the directory of a running devbox, the subtests use its cluster "demo".
func TestAddOns(t *testing.T) {
	skipIfQuick(t)
	dir := os.Getenv("PLEIAD_DEVBOX")
	var b *box
	if dir != "" {
		b = attach(t, dir)
	} else {
		b = newBox(t)
		b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
		b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	}

	t.Run("web page", func(t *testing.T) { testPage(t, b) })
	t.Run("load balancer", func(t *testing.T) { testLoadBalancer(t, b) })
	t.Run("ingress", func(t *testing.T) { testIngress(t, b) })
	t.Run("metrics", func(t *testing.T) { testMetrics(t, b) })
	t.Run("storage", func(t *testing.T) { testStorage(t, b) })
	t.Run("the tour's example", func(t *testing.T) { testWebExample(t, b) })
	t.Run("slow upload", func(t *testing.T) { testSlowUpload(t, b) })
	t.Run("add-on conflict", func(t *testing.T) { testAddOnConflict(t, b) })
	t.Run("add-on put back", func(t *testing.T) { testAddOnPutBack(t, b) })
	t.Run("monitoring", func(t *testing.T) { testMonitoring(t, b) })

	// These come last, because they take parts of the cluster away.
	t.Run("disabling", func(t *testing.T) { testDisable(t, b) })

	t.Run("node pools", func(t *testing.T) { testPools(t, b) })
	t.Run("warm clusters", func(t *testing.T) {
		testWarmClusters(t, b)
		testRecovery(t, b, "instant")
		testInheritance(t, b, "instant")
	})
	t.Run("backups", func(t *testing.T) { testBackups(t, b) })   // it replaces the master
	t.Run("failover", func(t *testing.T) { testFailover(t, b) }) // it destroys a worker

	if dir == "" {
		b.run(t, 5*time.Minute, "cluster", "delete", "demo", "--delete-volumes")
		t.Run("nothing is left", func(t *testing.T) { checkNothingLeft(t, b) })
	}
}

// attach returns a devbox that is already running. Tests cannot restart its server.
func attach(t *testing.T, dir string) *box {
	t.Helper()
	b := &box{dir: dir, pleiad: env(t, "PLEIAD"), image: os.Getenv("PLEIAD_NODE_IMAGE")}
	network := get[[]model.VM](t, b, "cluster", "list-vms", "demo")[0].Networks[0]
	b.bridge, b.address = network.Network, netip.PrefixFrom(netip.MustParseAddr(network.Gateway), network.Prefix)
	return b
}

// enable enables an add-on of the cluster "demo", and returns it once it is available.
func (b *box) enable(t *testing.T, name string, flags ...string) model.ClusterAddOn {
	t.Helper()
	b.run(t, 11*time.Minute, append([]string{"cluster", "add-on", "enable", "demo", name}, flags...)...)
	c := get[model.Cluster](t, b, "cluster", "show", "demo")
	return *c.AddOn(name)
}

// apply creates objects in the cluster "demo", and returns a function that deletes them.
func (b *box) apply(t *testing.T, manifests string) (remove func()) {
	t.Helper()
	run := func(command string) {
		t.Helper()
		if out, err := b.tryKube(t, "demo", manifests, strings.Fields(command)...); err != nil {
			t.Fatalf("kubectl %s: %v\n%s", command, err, out)
		}
	}
	run("apply -f -")
	return func() { run("delete --now --ignore-not-found -f -") }
}
