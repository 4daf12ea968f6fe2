package files

import (
	"encoding/csv"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// withOwners returns the sites of the owners of tenant acme and of its project web.
func (s *site) withOwners() (ofTenant, ofProject *site) {
	s.write("password", "a long password")
	s.run(0, "user create ada --password-file DIR/password")
	s.run(0, "user create bob --password-file DIR/password")
	s.run(0, "access grant ada owner tenant/acme")
	s.run(0, "access grant bob owner project/web")
	return s.as("ada"), s.as("bob")
}

func TestRulesOfAProject(t *testing.T) {
	s := newSite(t, cluster("old", "workers: 1, flavor: large"))
	ada, bob := s.withOwners()

	const all = "project rules set web --three-voters --deletion-protection --allowed-sources --types kubernetes --flavors Small"
	bob.run(1, all, "change")
	ada.run(1, all+",smal", `no flavor "smal"`)
	ada.run(1, all+" --types kubernets", "kubernets")
	ada.run(2, "project rules set web", "name a rule")
	bob.run(0, "project rules show web", "!required", "No cluster breaks them")

	ada.run(0, all, "Some clusters break them")
	bob.run(0, "project rules show web", "threeVoters", "deletionProtection", "allowedSources", "flavor large")

	const create = "cluster create --name new --type kubernetes --worker-count 1 "
	bob.run(1, create+"--vm_flavor large", "RuleBroken", `rule "three voters"`, `rule "deletion protection"`,
		`rule "allowed sources"`, `rule "flavors"`, "--role master=3")
	bob.run(1, "cluster create --name db --type db", `rule "types"`)

	const good = create + "--vm_flavor small --role master=3 --deletion-protection --allowed-sources "
	bob.run(1, good+"0.0.0.0/0", `rule "allowed sources"`)
	bob.run(0, good+"10.0.0.0/8")

	// No change gets around a rule, but the cluster can still be deleted.
	bob.run(1, "cluster resize new --role master=1 --yes", `rule "three voters"`)
	bob.run(1, "cluster update new --allowed-sources=", `rule "allowed sources"`)
	bob.run(1, "cluster pool create new big --flavor large --count 1", `rule "flavors"`)
	bob.run(0, "cluster unprotect new")
	bob.run(0, "cluster delete new --yes")

	// The old cluster can be changed, and the advice mends it.
	bob.run(0, "cluster resize old 2")
	ada.run(0, "project rules set web --flavors=")
	for _, b := range must(s.client().Projects.Rules(t.Context(), s.idOf("web"))).Breaches {
		command := strings.Split(b.Action, "'")[1]
		bob.run(0, strings.NewReplacer("pleiad ", "", "LIST", "none").Replace(command))
	}
	bob.run(0, "project rules show web", "required", "No cluster breaks them")
}

func TestRuleOfBackups(t *testing.T) {
	s := newLoggedSite(t)
	s.run(0, "cluster backup schedule db --off --yes")
	s.run(0, "cluster backup create db --name last")

	s.run(0, "project rules set web --backups", "Some clusters break them")
	s.run(1, "cluster create --name old --type kubernetes", `rule "backups"`, "too old")
	s.run(0, "cluster create --name copy --from-backup last")
	s.run(0, "project rules show web", "schedule db --on", "!copy")
	s.run(1, "cluster backup schedule copy --off --yes", `rule "backups"`)
}

func TestRulesInFiles(t *testing.T) {
	s := newSite(t)
	project := func(rules string) string {
		return "{kind: Project, name: strict, tenant: acme, limits: {subdivide.percent: 10}" + rules + "}"
	}

	s.applyEach(to(project(", rules: {threeVoters: yes, flavors: [tiny]}")+"\n---\n{kind: Flavor, name: tiny, cost: {vm.cpu: 1, vm.memory: 1GB}}", "set the rules"))
	s.run(0, "export", "threeVoters: true")

	s.applyEach(to(project(""), "set the rules"))
	s.run(0, "project rules show strict", "!required", "!tiny")
}

func TestUsageByMonth(t *testing.T) {
	s := newSite(t, vm("box", "flavor: small"))
	ada, bob := s.withOwners()
	held := func(viewer *site) (hours float64, months int) {
		for _, row := range must(viewer.client().Projects.Usage(t.Context(), types.UsageQuery{Key: "vm.memory"})) {
			hours, months = hours+row.Hours, months+1
		}
		return math.Round(hours), months
	}

	// The VM has 2 GB. The time counts while nothing is written, and also for no server at all.
	s.Clock.Advance(40 * 24 * time.Hour)
	if hours, months := held(bob); hours != 2*40*24 || months < 2 {
		t.Errorf("got %v hours in %d months, want %d in two or three", hours, months, 2*40*24)
	}
	bob.run(0, "usage --key vm.memory", "acme/web", "█")
	bob.run(1, "usage --from January", "such as 2027-01")
	bob.run(0, "usage --to 2001/1", "!acme")

	s.run(0, "user create eve --password-file DIR/password")
	s.as("eve").run(0, "usage", "!acme")
	s.as("eve").run(0, "usage --csv", "month,tenant", "!acme")

	// The hours end with the VM, and outlive the project.
	s.run(0, "vm stop box")
	s.run(0, "vm delete box --yes")
	s.Clock.Advance(10 * time.Hour)
	ada.run(0, "project delete web --yes")
	if hours, _ := held(ada); hours != 2*40*24 {
		t.Errorf("got %v hours of the deleted project, want %d", hours, 2*40*24)
	}
	bob.run(0, "usage", "!acme")

	rows := must(csv.NewReader(strings.NewReader(ada.run(0, "usage --tenant acme --key vm.memory --csv"))).ReadAll())
	if last := rows[len(rows)-1]; last[1] != "acme" || last[2] != "web" || last[4] != "vm.memory" || last[5] != "GB" {
		t.Errorf("got the row %q, want the memory of acme/web", last)
	}
}
