package e2e

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testFeatures tries what teams do in a cluster, on one without add-ons and with a network of its own.
func testFeatures(t *testing.T, b *box) {
	network := createOwnSubnet(t, b)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "--add-on", "none", "-c", "2", "-v", "small")
	team := newTeam(t, b, "demo")
	t.Run("roles", team.testRoles)
	t.Run("Pod Security", team.testPodSecurity)
	t.Run("secrets", team.testSecrets)
	t.Run("CIS benchmark", func(t *testing.T) { expectFailedChecks(t, b, "demo") })

	t.Run("in use", func(t *testing.T) { testClusterInUse(t, b) })
	t.Run("web page", func(t *testing.T) { testPage(t, b) })
	t.Run("node pools", func(t *testing.T) { testPools(t, b) })
	t.Run("a backup is restored", func(t *testing.T) {
		saveAndBackUp(t, b)
		testRollback(t, b)
		b.run(t, time.Minute, "cluster", "backup", "delete", "saved")
	})

	b.run(t, 5*time.Minute, "cluster", "delete", "demo")
	deleteOwnSubnet(t, b, network)
}

// testAddOnsBriefly tries each add-on once.
func testAddOnsBriefly(t *testing.T, b *box) {
	network := createOwnSubnet(t, b)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")

	t.Run("the tour", func(t *testing.T) { followTour(t, b) })
	t.Run("load balancer", func(t *testing.T) { testLoadBalancer(t, b) })
	t.Run("ingress", func(t *testing.T) { testIngress(t, b) })
	t.Run("storage", func(t *testing.T) { testStorage(t, b) })
	t.Run("metrics", func(t *testing.T) { testMetrics(t, b) })
	t.Run("monitoring", func(t *testing.T) {
		startMonitoring(t, b, "demo")
		id := get[model.Cluster](t, b, "cluster", "show", "demo").ID
		if _, err := clientOf(t, b).Clusters.Alerts(t.Context(), id); err != nil {
			t.Errorf("got %v, want the cluster's alerts through one of its nodes", err)
		}
		removeMonitoring(t, b)
	})
	t.Run("disabling", func(t *testing.T) { testDisable(t, b) })
	t.Run("add-on conflict", func(t *testing.T) { testAddOnConflict(t, b) })
	t.Run("add-on put back", func(t *testing.T) { testAddOnPutBack(t, b) })
	t.Run("an address fails over", func(t *testing.T) { testFailover(t, b) }) // it destroys a worker

	b.run(t, 5*time.Minute, "cluster", "delete", "demo", "--delete-volumes")
	deleteOwnSubnet(t, b, network)
}
