package e2e

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	// quick is not Go's -short, with which the helpers of these tests skip everything that needs root.
	quick         = flag.Bool("quick", false, "run TestScenarios instead of the long tests")
	onlyScenarios = flag.String("scenarios", "", "`names` of the scenarios to run, separated by spaces (default: all)")
)

func skipIfQuick(t *testing.T) {
	t.Helper()
	if *quick {
		t.Skip("takes minutes: run it with `make e2e`")
	}
}

// A scenario creates the clusters that it needs and deletes them, so it can run alone.
type scenario struct {
	name string
	run  func(*testing.T, *box)
}

// A round has two lanes that run side by side, so that one computes while the other waits. Each
// lane has its own project, and runs its scenarios in order.
type round struct{ web, lab []scenario }

// vSphereScenario has its own server and hosts, so it runs next to all rounds.
const vSphereScenario = "vsphere"

func rounds() []round {
	return []round{
		// This one needs empty hosts, and kills the server.
		{web: []scenario{{"installation", testInstallation}}},
		// These look at every volume on the hosts, or change settings that reach every cluster.
		{
			web: []scenario{{"vms", testVMs}},
			lab: []scenario{{"swarm", testSwarmBriefly}, {"company-network", testCompanyNetwork}},
		},
		{web: []scenario{{"company-services", testCompanyServices}}},
		{web: []scenario{{"containers", testContainers}}},
		{web: []scenario{{"moves", testMoves}}},
		{web: []scenario{{"pool-subnet", testPoolSubnet}}},
		{web: []scenario{{"settings", testSettings}}, lab: []scenario{{"own-network", testOwnNetwork}}},
		// Any cluster would take its spare nodes.
		{web: []scenario{{"spares", testSpares}}},
		{
			web: []scenario{{"features", testFeatures}, {"add-ons", testAddOnsBriefly}},
			lab: []scenario{
				{"lifecycle", testLifecycle}, {"nodes", testNodes}, {"shared-etcd", testSharedEtcdBriefly},
				{"backups", testWarmClusterAndBackups},
				{"postgresql", testPostgreSQL}, {"nomad", kindBriefly("nomad")}, {"valkey", kindBriefly("valkey")},
			},
		},
	}
}

// TestScenarios tries each feature once. The scenarios share a devbox, which is replaced after a
// failure so that the next round does not inherit it.
func TestScenarios(t *testing.T) {
	if !*quick {
		t.Skip("the long tests include its steps: run it with `make e2e-quick`")
	}
	_, providers := startDirectory(t)
	all := rounds()
	checkScenarioNames(t, all)
	var background sync.WaitGroup
	defer background.Wait()
	if isChosen(vSphereScenario) {
		background.Go(func() { t.Run(vSphereScenario, testVSphere) })
	}

	var b *box
	damaged := false
	for _, r := range all {
		r.web, r.lab = chosen(r.web), chosen(r.lab)
		switch {
		case len(r.web)+len(r.lab) == 0:
			continue
		case b == nil:
			b = newBox(t, "--identity-providers", providers)
			createLabProject(t, b)
		case damaged:
			b.logFailure(t)
			b.down(t)
			startBox(t, b)
			createLabProject(t, b)
		}
		damaged = !r.run(t, b)
	}
}

func isChosen(name string) bool {
	return *onlyScenarios == "" || slices.Contains(strings.Fields(*onlyScenarios), name)
}

func chosen(lane []scenario) []scenario {
	return slices.DeleteFunc(lane, func(s scenario) bool { return !isChosen(s.name) })
}

func checkScenarioNames(t *testing.T, all []round) {
	t.Helper()
	names := []string{vSphereScenario}
	for _, r := range all {
		for _, s := range slices.Concat(r.web, r.lab) {
			names = append(names, s.name)
		}
	}
	for name := range strings.FieldsSeq(*onlyScenarios) {
		if !slices.Contains(names, name) {
			t.Fatalf("there is no scenario %q; choose from: %s", name, strings.Join(names, ", "))
		}
	}
}

// run reports whether all scenarios of the round have passed.
func (r round) run(t *testing.T, b *box) bool {
	lab := inProject(t, b, "lab")
	var labLane sync.WaitGroup
	var labPassed bool
	labLane.Go(func() { labPassed = runLane(t, lab, r.lab) })
	webPassed := runLane(t, b, r.web)
	labLane.Wait()
	if !webPassed || !labPassed {
		return false
	}
	checkNothingLeft(t, b)
	return true
}

func runLane(t *testing.T, b *box, lane []scenario) (passed bool) {
	passed = true
	for _, s := range lane {
		if !t.Run(s.name, func(t *testing.T) { s.run(t, b) }) {
			passed = false
		}
	}
	return passed
}

// createLabProject adds a project with a separate quota, so that the lanes do not see each other's usage.
func createLabProject(t *testing.T, b *box) {
	t.Helper()
	b.run(t, time.Minute, "project", "create", "-n", "lab", "-r", "gold", "-p", "50")
}

// inProject returns the box as the administrator sees it after choosing another project.
func inProject(t *testing.T, b *box, name string) *box {
	t.Helper()
	other := *b
	other.config = filepath.Join(b.dir, name+".json")
	check(t, os.WriteFile(other.config, must(os.ReadFile(filepath.Join(b.dir, "config.json"))), 0o600))
	other.run(t, time.Minute, "project", "set", name)
	return &other
}
