package e2e

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/idp/idptest"
	"github.com/pleiad/pleiad/internal/model"
)

// quick is not Go's -short, with which the helpers of these tests skip everything that needs root.
var quick = flag.Bool("quick", false, "run TestClaims instead of the long tests")

func skipIfQuick(t *testing.T) {
	t.Helper()
	if *quick {
		t.Skip("takes minutes: run it with `make e2e`")
	}
}

// TestClaims tries each feature once, on one devbox and on as few clusters as possible. A new
// feature gets a step on one of these clusters; its harder cases belong in the long tests.
func TestClaims(t *testing.T) {
	if !*quick {
		t.Skip("the long tests include its steps: run it with `make e2e-quick`")
	}
	t.Parallel()
	directory, providers := startDirectory(t)
	web := newBox(t, 0, "--identity-providers", providers)

	// These steps need empty hosts, or restart the server.
	t.Run("refusals", func(t *testing.T) { testRefusals(t, web) })
	web.run(t, time.Minute, "subnet", "delete", "narrow")
	t.Run("a server refuses containers on its machine", func(t *testing.T) { testServerOnHost(t, web) })
	t.Run("hosts of another tenant are refused", func(t *testing.T) { testForeignHosts(t, web) })
	web.run(t, time.Minute, "deployment", "update", "--separate-tenants=false")
	lab := newProject(t, web, "lab")
	company, ca := newCompany(t, lab), newCompanyCA(t, "own")
	createUnderKills(t, lab, "plain", "--trust-bundle", ca.file, "--registry-mirror", company.mirror())

	// These change settings that reach every cluster, or look at every volume on the hosts.
	sideBySide(t, "installation", map[string]func(*testing.T){
		"VMs and disks":         func(t *testing.T) { testVMs(t, web) },
		"swarm and the outside": func(t *testing.T) { testCompanyNetwork(t, lab, company, ca) },
	})
	t.Run("nodes follow a rotation of the CA", func(t *testing.T) {
		web.run(t, time.Minute, "ca", "start-rotation")
		lab.run(t, time.Minute, "ca", "show") // a client learns the next CA from any command
		finishRotation(t, web)
	})

	sideBySide(t, "clusters", map[string]func(*testing.T){
		"features":  func(t *testing.T) { testFeatures(t, web, directory) },
		"lifecycle": func(t *testing.T) { testLifecycle(t, lab) },
	})
	sideBySide(t, "kinds from images", map[string]func(*testing.T){
		"Nomad":  func(t *testing.T) { testKindBriefly(t, web, "nomad") },
		"Valkey": func(t *testing.T) { testKindBriefly(t, web, "valkey") },
	})
	t.Run("nothing is left", func(t *testing.T) { checkNothingLeft(t, web) })
}

// sideBySide runs tests in parallel, so that one computes while another waits. It ends the calling
// test if one of them fails.
func sideBySide(t *testing.T, name string, tests map[string]func(*testing.T)) {
	t.Helper()
	passed := t.Run(name, func(t *testing.T) {
		for name, test := range tests {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	})
	if !passed {
		t.FailNow()
	}
}

// newProject returns the box as the administrator sees it after choosing a new project. Its quota is
// separate, so that parallel tests do not see each other's usage.
func newProject(t *testing.T, b *box, name string) *box {
	t.Helper()
	other := *b
	other.config = filepath.Join(b.dir, name+".json")
	check(t, os.WriteFile(other.config, must(os.ReadFile(filepath.Join(b.dir, "config.json"))), 0o600))
	other.run(t, time.Minute, "project", "create", "-n", name, "-r", "gold", "-p", "50")
	other.run(t, time.Minute, "project", "set", name)
	return &other
}

// testCompanyNetwork tries a swarm, and then puts a second swarm and the cluster "plain" behind a proxy.
func testCompanyNetwork(t *testing.T, b *box, c *company, ca companyCA) {
	t.Run("new nodes use the company's registry", func(t *testing.T) { testFirstPulls(t, b, c, ca, "plain") })
	t.Run("a swarm", func(t *testing.T) { testSwarm(t, b) })
	b.run(t, 5*time.Minute, "cluster", "delete", "Swarm2")
	t.Run("outbound access", func(t *testing.T) { testEgress(t, b, c, "plain") })
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", "", "--registry-mirror", "")
}

// testFeatures tries what teams do in a cluster, on one with the default add-ons and a network of its own.
func testFeatures(t *testing.T, b *box, directory *idptest.LDAP) {
	network := createOwnSubnet(t, b)
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
	team := newTeam(t, b, "demo")
	t.Run("roles", team.testRoles)
	t.Run("Pod Security", team.testPodSecurity)
	t.Run("secrets", team.testSecrets)
	awaitLockout := team.dismiss(t, directory)
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")

	t.Run("the tour", func(t *testing.T) { followTour(t, b) })
	t.Run("load balancer", func(t *testing.T) { testLoadBalancer(t, b) })
	t.Run("ingress", func(t *testing.T) { testIngress(t, b) })
	t.Run("storage", func(t *testing.T) { testStorage(t, b) })
	t.Run("metrics", func(t *testing.T) { testMetrics(t, b) })
	t.Run("web page", func(t *testing.T) { testPage(t, b) })
	t.Run("monitoring", func(t *testing.T) {
		startMonitoring(t, b, "demo")
		removeMonitoring(t, b)
	})
	t.Run("disabling", func(t *testing.T) { testDisable(t, b) })
	t.Run("in use", func(t *testing.T) { testClusterInUse(t, b) })
	t.Run("node pools", func(t *testing.T) { testPools(t, b) })
	t.Run("add-on conflict", func(t *testing.T) { testAddOnConflict(t, b) })
	t.Run("add-on put back", func(t *testing.T) { testAddOnPutBack(t, b) })
	t.Run("an address fails over", func(t *testing.T) { testFailover(t, b) }) // it destroys a worker
	t.Run("a user who has left the group is locked out", awaitLockout)
	b.run(t, 5*time.Minute, "cluster", "delete", "demo", "--delete-volumes")
	deleteOwnSubnet(t, b, network)
}

// testLifecycle tries what happens to clusters over the years, beginning with the cluster "plain".
func testLifecycle(t *testing.T, b *box) {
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
		b.kube(t, "plain", "get", "namespace", "after")
	})
	b.run(t, 5*time.Minute, "cluster", "delete", "plain")
	b.run(t, time.Minute, "image", "delete", "again")

	t.Run("shared etcd nodes", func(t *testing.T) { shareEtcd(t, b, "-c", "0", "--etcd", "1") })
	b.run(t, 5*time.Minute, "cluster", "delete", "borrower")
	b.run(t, 5*time.Minute, "cluster", "delete", "lender")

	t.Run("warm clusters", func(t *testing.T) { testWarmClusters(t, b) })
	t.Run("backups", func(t *testing.T) {
		testRecovery(t, b, "instant")
		testInheritance(t, b, "instant")
	})
}
