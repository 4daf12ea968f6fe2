package terraform

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	withRoles    = `{kind: Project, name: web, tenant: acme, limits: {subdivide.percent: 50}, roles: {ada: owner}}`
	withoutRoles = `{kind: Project, name: web, tenant: acme, limits: {subdivide.percent: 50}, roles: {}}`
)

// newTeam returns the workspace of ada, who owns the project and has applied a database with a login.
func newTeam(t *testing.T) *site {
	s := newSite(t, "base.tf")
	s.Write("db.tf", block(`resource "pleiad_image" "db"`, `name = "db"`, `file = "db.tar"`, "depends_on = [pleiad_subnet.net]"))
	s.Run(0, "apply -auto-approve")
	s.applyFiles("operator", withRoles)

	team := s.as("ada")
	team.Write("team.tf", string(must(os.ReadFile("testdata/team.tf"))))
	team.Run(0, "init")
	team.Run(0, "apply -auto-approve", "2 added")
	return team
}

// applyFiles applies documents as the administrator, without Terraform.
func (s *site) applyFiles(set string, documents ...string) {
	s.world.T.Helper()
	apply := client.Apply{Set: types.FileSet{Name: set, Documents: documents}}
	apply.Plan = must(s.client.Files.Plan(s.world.T.Context(), apply.Set))
	if err := apply.Run(s.world.T.Context(), s.client); err != nil {
		s.world.T.Fatal(err)
	}
}

func (s *site) checkDiskStays(id string) {
	s.world.T.Helper()
	if d, err := store.Disks.Get(s.world.Store, id); err != nil || d.Deleting {
		s.world.T.Errorf("got %+v, %v, want the data disk", d, err)
	}
}

func TestReplacementKeepsTheVolumesThatItPromises(t *testing.T) {
	s := newTeam(t)
	disk := all(s, store.Disks)[0].ID
	const byItself = "apply delete_volumes = false by itself first"

	s.edit("team.tf", "delete_volumes = true", "delete_volumes = false\ndisk_size_gb = 20")
	s.Run(1, "apply -auto-approve", byItself, "!Destroying")
	s.edit("team.tf", "\ndisk_size_gb = 20", "")
	s.Run(1, "apply -auto-approve -replace pleiad_cluster.orders", byItself, "!Destroying")
	s.Run(0, "taint pleiad_cluster.orders")
	s.Run(1, "apply -auto-approve", byItself, "!Destroying")
	s.Run(0, "untaint pleiad_cluster.orders")
	s.Run(0, "plan -destroy", "delete the cluster and its volumes (LOSS OF DATA)")

	s.Run(0, "apply -auto-approve", inPlace)
	s.edit("team.tf", "delete_volumes = false", "delete_volumes = true\ndisk_size_gb = 20")
	s.Apply("leave its volumes to the project", "!and its volumes", "2 destroyed")
	s.checkDiskStays(disk)
}

func TestProtectionFailsThePlan(t *testing.T) {
	s := newTeam(t)
	const refusal = "has deletion protection"
	s.edit("team.tf", "delete_volumes = true", "delete_volumes = true\ndeletion_protection = true")
	s.Run(0, "apply -auto-approve", inPlace)

	s.Run(1, "destroy -auto-approve", refusal, "!Destroying")
	s.Run(1, "apply -auto-approve -replace pleiad_cluster.orders", refusal, "!Destroying")
	s.edit("team.tf", "deletion_protection = true", "deletion_protection = false\ndisk_size_gb = 20")
	s.Run(1, "apply -auto-approve", refusal, "!Destroying")

	s.edit("team.tf", "\ndisk_size_gb = 20", "")
	s.Run(0, "apply -auto-approve", inPlace)
	s.Run(0, "destroy -auto-approve", "Destroys 1 data disk", "2 destroyed")
}

func TestReplacementNeedsAFreeName(t *testing.T) {
	s := newTeam(t)
	s.applyFiles("others", `{kind: Cluster, name: taken, project: acme/web, type: db, flavor: small}`)
	s.edit("team.tf", `= "orders"`, `= "taken"`)
	s.Run(1, "apply -auto-approve", "acme/web/taken exists already", "!Destroying")
}

func TestSavedPlanTakesNoOtherStep(t *testing.T) {
	const shop = `{kind: Cluster, name: shop, project: acme/web, type: kubernetes, `
	for name, c := range map[string]struct{ before, planned, byHand, step string }{
		"new pool":        {"pools = { a = { count = 1 } }", "pools = { a = { count = 2 } }", "pools: {a: 1, urgent: 1}}", "delete pool urgent"},
		"first pool":      {"", "pools = { a = { count = 1 } }", "pools: {urgent: 1}}", "delete pool urgent"},
		"same field":      {"pools = { a = { count = 1 } }", "pools = { a = { count = 2 } }", "pools: {a: 3}}", "remove 1 node"},
		"unknown in plan": {"pools = {}", "pools = {}\nflavor = terraform_data.late.output", "pools: {urgent: 1}}", "delete pool urgent"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "base.tf", "shop.tf")
			s.edit("shop.tf", "workers = 1", "workers = 1\n"+c.before)
			s.Run(0, "apply -auto-approve")

			s.Write("late.tf", block(`resource "terraform_data" "late"`, `input = "small"`))
			s.edit("shop.tf", "workers = 1\n"+c.before, "workers = 2\n"+c.planned)
			s.Run(0, "plan -out plan", "add 1 node", "!"+c.step)
			s.applyFiles("urgent", shop+c.byHand)

			tasks := len(all(s, store.Tasks))
			s.Run(1, "apply plan", "the plan has not shown", c.step)
			if got := len(all(s, store.Tasks)); got != tasks {
				t.Errorf("got %d new tasks, want none", got-tasks)
			}
			s.Apply(c.step)
		})
	}
}

func TestChangeOfAnotherFieldLeavesAPlanValid(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Run(0, "apply -auto-approve")
	s.edit("shop.tf", "workers = 1", "workers = 2")
	s.Run(0, "plan -out plan")
	s.byHand(s.client.Clusters.Resize(t.Context(), s.cluster().ID, types.ClusterResizeOperation{Role: "master", NewCount: new(3)}))
	s.Run(0, "apply plan", inPlace)

	s.edit("shop.tf", "workers = 2", "workers = 1")
	s.Run(0, "apply -auto-approve -refresh=false", inPlace)
}

func TestNamesakeIsAnotherObject(t *testing.T) {
	for _, command := range []string{"destroy -auto-approve", "destroy -auto-approve -refresh=false"} {
		t.Run(command, func(t *testing.T) {
			s := newTeam(t)
			s.byHand(s.client.Clusters.Delete(t.Context(), s.cluster().ID))
			s.applyFiles("others", `{kind: Cluster, name: orders, project: acme/web, type: db, flavor: small}`)
			other := s.cluster().ID

			s.Run(0, command)
			s.Run(1, "apply -auto-approve", "exists already")
			if got := all(s, store.Clusters); len(got) != 1 || got[0].ID != other || len(applied.To(s.world.Store, other)) != 1 {
				t.Errorf("got %+v, want the other cluster with its record", got)
			}
		})
	}
}

func TestRenamedSubnetKeepsItsClusters(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.edit("shop.tf", "workers = 1", "workers = 1\nsubnet = pleiad_subnet.net.name\npools = { a = { count = 1, subnet = pleiad_subnet.net.name } }")
	s.Run(0, "apply -auto-approve")
	subnet, nodes := s.idOf("net"), all(s, store.VMs)

	s.byHand(s.client.Subnets.Update(t.Context(), subnet, types.SubnetUpdateSpec{Name: "net-prod"}))
	s.Apply("rename the subnet", "0 destroyed", "!LOSS OF DATA", "!would refuse")

	s.edit("base.tf", `= "net"`, `= "edge"`)
	s.edit("base.tf", `port_groups`, "mtu = 1400\nport_groups")
	s.Run(0, "plan -out plan", "rename the subnet", "change the settings", "0 to destroy", "!LOSS OF DATA")
	s.Run(0, "apply plan")
	s.Run(0, "plan -detailed-exitcode")

	records := applied.To(s.world.Store, subnet)
	if s.idOf("edge") != subnet || len(records) != 1 || !strings.Contains(records[0].Document, "edge") {
		t.Errorf("got the records %+v, want one for the same subnet under its new name", records)
	}
	for _, vm := range nodes {
		must(store.VMs.Get(s.world.Store, vm.ID))
	}

	// The server refuses the new subnet, because it overlaps the old one.
	s.Write("new.tf", block(`resource "pleiad_subnet" "new"`, `name = "new"`, `port_groups = ["vmnet"]`, `cidr = "100.64.0.0/24"`, `gateway = "100.64.0.1"`))
	s.edit("shop.tf", "pleiad_subnet.net", "pleiad_subnet.new")
	s.Run(1, "apply -auto-approve", "it would be replaced, but the server refuses that", "!Destroying")
}

func TestLostRoleKeepsTheState(t *testing.T) {
	s := newTeam(t)
	s.applyFiles("operator", `{kind: Cluster, name: orders, project: acme/web, type: db, roles: {}}`, withoutRoles)
	for _, command := range []string{"apply -auto-approve", "destroy -auto-approve -refresh=false"} {
		s.Run(1, command, "you no longer have a role")
		s.Run(0, "state list", "pleiad_cluster.orders", "pleiad_cluster_login.shop")
	}

	s.applyFiles("operator", withRoles)
	s.Run(0, "plan -detailed-exitcode")
}

func TestHiddenWebhookStaysInTheState(t *testing.T) {
	s := newTeam(t)
	s.Write("hook.tf", block(`resource "pleiad_webhook" "chat"`, `name = "chat"`, `project = "acme/web"`, `url = "https://localhost:1/"`))
	s.Run(0, "apply -auto-approve")

	s.applyFiles("operator", strings.Replace(withRoles, "owner", "contributor", 1))
	s.Run(1, "apply -auto-approve", "you no longer have a role")

	s.applyFiles("operator", withRoles)
	s.byHand(s.client.Webhooks.Delete(t.Context(), s.idOf("chat")))
	s.Apply("1 added")
}

// The file is the state that the provider of v0.6.0 has written for team.tf, with words in place of the random values.
func TestStateOfV060(t *testing.T) {
	s := newTeam(t)
	cl := s.cluster()
	state := string(must(os.ReadFile("testdata/v0.6.0.tfstate")))
	state = strings.NewReplacer("CLUSTER-ID", cl.ID, "LOGIN-USER", cl.Logins[0].User, "ENDPOINT", cl.Endpoint).Replace(state)

	s.Write("terraform.tfstate", state)
	s.Run(0, "plan -detailed-exitcode")
	s.edit("team.tf", "delete_volumes", "settings = { verbose = true }\ndelete_volumes")
	s.Run(0, "apply -auto-approve -refresh=false", inPlace)
	s.edit("team.tf", `= "shop"`, `= "shop"`+"\ntimeouts { delete = \"5m\" }")
	s.Run(0, "apply -auto-approve -refresh=false", "0 added, 1 changed")

	s.Write("terraform.tfstate", state)
	s.byHand(s.client.Clusters.Delete(t.Context(), cl.ID))
	s.Apply("2 added")
	if got := s.cluster(); got.ID == cl.ID || !slices.ContainsFunc(got.Logins, func(l model.ClusterLogin) bool { return l.Name == "shop" }) {
		t.Errorf("got %+v, want a new cluster with the login", got)
	}
}
