package e2e

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testInstallation tries what a server refuses, and takes a cluster through crashes of the server and
// a rotation of its CA.
func testInstallation(t *testing.T, b *box) {
	t.Run("refusals", func(t *testing.T) { testRefusals(t, b) })
	b.run(t, time.Minute, "subnet", "delete", "narrow")
	t.Run("a server refuses containers on its machine", func(t *testing.T) { testServerOnHost(t, b) })
	t.Run("hosts of another tenant are refused", func(t *testing.T) { testForeignHosts(t, b) })
	b.run(t, time.Minute, "deployment", "update", "--separate-tenants=false")
	createUnderKills(t, b, "first")
	t.Run("nodes follow a rotation of the CA", func(t *testing.T) {
		b.run(t, time.Minute, "ca", "start-rotation")
		finishRotation(t, b)
		b.run(t, 5*time.Minute, "cluster", "resize", "first", "0") // which needs the agents of both nodes
		b.kube(t, "first", "get", "node", "first-master-0")
	})
	b.run(t, 5*time.Minute, "cluster", "delete", "first")
}

// createPlain creates a Kubernetes cluster with one worker and no add-ons.
func createPlain(t *testing.T, b *box, name string, flags ...string) {
	t.Helper()
	b.run(t, 8*time.Minute, append([]string{"cluster", "create", "-n", name, "-k", "KUBERNETES", "--add-on", "none", "-c", "1", "-v", "small"}, flags...)...)
}

// testLifecycle tries what happens to a cluster over the years.
func testLifecycle(t *testing.T, b *box) {
	createPlain(t, b, "plain")
	t.Run("CoreDNS and a Node are deleted", func(t *testing.T) { testDeletions(t, b, "plain") })
	t.Run("a master is lost", func(t *testing.T) {
		b.run(t, 5*time.Minute, "cluster", "resize", "plain", "0")
		cluster := get[model.Cluster](t, b, "cluster", "show", "plain")
		resizeControlPlane(t, b, cluster, 3)
		destroyAddressHolder(t, b, cluster)(t)
		resizeControlPlane(t, b, cluster, 1)
	})
	t.Run("upgrade", func(t *testing.T) {
		testImageChange(t, b, "plain", b.image)
		testRollout(t, b, "plain")
		b.kube(t, "plain", "get", "namespace", "after")
	})
	b.run(t, 5*time.Minute, "cluster", "delete", "plain")
	b.run(t, time.Minute, "image", "delete", "again")
	b.run(t, time.Minute, "image", "delete", "newest")
}

func testSharedEtcdBriefly(t *testing.T, b *box) {
	shareEtcd(t, b, "-c", "0", "--etcd", "1")
	b.run(t, 5*time.Minute, "cluster", "delete", "borrower")
	b.run(t, 5*time.Minute, "cluster", "delete", "lender")
}

// testWarmClusterAndBackups claims a warm cluster, and restores its backup in place and into a new cluster.
func testWarmClusterAndBackups(t *testing.T, b *box) {
	testWarmClusters(t, b)
	testRecovery(t, b, "instant")
	testInheritance(t, b, "instant")
}

func testSwarmBriefly(t *testing.T, b *box) {
	testSwarm(t, b)
	b.run(t, 5*time.Minute, "cluster", "delete", "Swarm2")
}

// testCompanyNetwork puts a Kubernetes cluster and a swarm behind a company's proxy, CA and registry.
func testCompanyNetwork(t *testing.T, b *box) {
	company, ca := newCompany(t, b), newCompanyCA(t, "own")
	enableSwarms(t, b)
	createPlain(t, b, "inside", "--trust-bundle", ca.file, "--registry-mirror", company.mirror())
	t.Run("new nodes use the company's registry", func(t *testing.T) { testFirstPulls(t, b, company, ca, "inside") })
	t.Run("outbound access", func(t *testing.T) { testEgress(t, b, company, "inside") })
	b.run(t, 5*time.Minute, "cluster", "delete", "inside")
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", "", "--registry-mirror", "")
}
