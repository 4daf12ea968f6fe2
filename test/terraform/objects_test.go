package terraform

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

func TestEveryKind(t *testing.T) {
	s := newSite(t, "base.tf", "others.tf")
	s.Apply("20 added", "!hunter")
	vm := must(store.VMs.Get(s.world.Store, s.idOf("jump")))
	if vm.Environment["API_KEY"] != "hunter2" || !strings.Contains(vm.UserData, "hunter1") || vm.Metadata["snake_case"] != "<ü> 007: #1 😀" {
		t.Errorf("got %+v, want the secrets and the text as they were written", vm)
	}

	s.byHand(s.client.VMs.Stop(t.Context(), vm.ID))
	s.byHand(s.client.Clusters.DeleteLogin(t.Context(), s.cluster().ID, "shop"))
	s.edit("others.tf", "hunter3", "hunter4")
	s.edit("others.tf", "hunter1", "hunter5")
	s.edit("others.tf", "hunter6", "hunter7")
	s.edit("others.tf", "size_gb    = 1", "size_gb = 2")
	s.Apply("pleiad_webhook.chat must be replaced", "start the VM", "user_data: the new value has no effect", "2 added, 3 changed, 1 destroyed", "!hunter")
	if state := s.Read("terraform.tfstate"); strings.Contains(state, "hunter") || !strings.Contains(state, vm.Networks[0].IPAddress) {
		t.Errorf("got the following state, want the VM's address and no secret\n%s", state)
	}

	s.Run(0, "destroy -auto-approve", "20 destroyed")
	if got := len(all(s, store.Tenants)) + len(all(s, store.Hosts)) + len(all(s, store.Images)) + len(all(s, applied.Records)); got != 0 {
		t.Errorf("got %d objects and records, want none", got)
	}
}

func TestImportAndDataSources(t *testing.T) {
	s := newSite(t, "base.tf", "others.tf")
	s.edit("others.tf", `["shop", "billing"]`, "[]")
	s.Apply()
	var state struct {
		Resources []struct {
			Type, Name string
			Instances  []struct {
				Key        string `json:"index_key"`
				Attributes map[string]any
			}
		}
	}
	if err := errors.Join(json.Unmarshal([]byte(s.Read("terraform.tfstate")), &state), os.Remove(filepath.Join(s.Dir, "terraform.tfstate"))); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	kinds := map[string]bool{}
	for _, r := range state.Resources {
		for _, i := range r.Instances {
			kinds[r.Type] = true
			to := r.Type + "." + r.Name + strings.TrimSuffix(fmt.Sprintf("[%q]", i.Key), `[""]`)
			text.WriteString(block("import", "to = "+to, fmt.Sprintf("id = %q", i.Attributes["id"])))
			text.WriteString(dataSource(r.Type, r.Name+i.Key, i.Attributes))
		}
	}
	if len(kinds) != len(manifest.Kinds) {
		t.Errorf("got the resources %v, want one for each of %v", kinds, manifest.Kinds)
	}
	s.Run(1, "apply -auto-approve -target pleiad_tenant.acme", `exists already; choose another name, or import it with the id "acme"`)

	tasks := len(all(s, store.Tasks))
	s.Write("import.tf", text.String()+block(`output "db"`, `value = "${data.pleiad_cluster.orders.version} ${data.pleiad_cluster.orders.nodes.server.count} ${data.pleiad_cluster.orders.endpoint}"`))
	s.Apply("18 imported, 0 added", "0 destroyed", "!Steps for", "v1.0.0 1 tcp://100.64.")
	if got := len(all(s, store.Tasks)); got != tasks {
		t.Errorf("got %d new tasks, want none", got-tasks)
	}
}

// dataSource returns one that fails unless it finds the object of a resource.
func dataSource(resource, name string, attributes map[string]any) string {
	lines := []string{block("lifecycle", block("postcondition", fmt.Sprintf("condition = self.object_id == %q", attributes["object_id"]), `error_message = "Another object."`))}
	for _, key := range []string{"name", "tenant", "project", "type"} {
		if attributes[key] != nil && (key != "type" || resource == "pleiad_flavor") {
			lines = append(lines, fmt.Sprintf("%s = %q", key, attributes[key]))
		}
	}
	return block(fmt.Sprintf("data %q %q", resource, name), lines...)
}

func TestBadInput(t *testing.T) {
	s := newSite(t, "base.tf")
	s.Apply()
	cluster := func(lines ...string) string {
		return block(`resource "pleiad_cluster" "c"`, append(lines, `name = "c"`, `project = "acme/web"`, `type = "kubernetes"`)...)
	}
	s.Write("bad.tf", cluster("workers = 1.5", "disk_size_gb = 2", `timeouts { create = "soon" }`))
	s.Run(1, "validate", "bad.tf line 1", "workers:", "disk_size_gb:", "timeouts.create:")
	s.Write("bad.tf", cluster("workers = 30"))
	s.Run(1, "apply -auto-approve", "would refuse", "quota exceeded")
	s.Write("bad.tf", cluster(`flavor = "smal"`))
	s.Run(1, "apply -auto-approve", "did you mean small?")
	s.Run(1, "import pleiad_cluster.c c", "there is no cluster c")
	s.Write("bad.tf", block(`provider "pleiad"`, `target = "localhost:1"`))
	s.Run(1, "plan", "it needs a target and a token")
}

func TestViewerChangesNothing(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Apply()
	s.Env = append(s.Env, "PLEIAD_TOKEN=vic")
	s.Run(1, "destroy -auto-approve -refresh=false -target pleiad_cluster.shop", "Cannot delete the cluster", "vic")
	if got := s.cluster().State; got != model.ClusterReady {
		t.Errorf("got the state %s, want READY", got)
	}
}

func TestBackupSchedule(t *testing.T) {
	s := newSite(t, "base.tf", "others.tf")
	s.Apply()

	const size, schedule = "size_gb    = 1", "\nbackups = { interval_minutes = 60, keep = 3 }"
	s.edit("others.tf", size, size+schedule)
	s.Apply("set the backup schedule", "1 changed, 0 destroyed")
	if got := must(store.Disks.Get(s.world.Store, s.idOf("data"))).BackupSchedule; got.IntervalMinutes != 60 || got.Keep != 3 {
		t.Errorf("got the schedule %+v, want 3 hourly backups", got)
	}

	s.edit("others.tf", schedule, "")
	s.Apply("set the backup schedule")
}

// TestTenantPlansManyResources needs a user who is not exempt from the server's limits.
func TestTenantPlansManyResources(t *testing.T) {
	s := newSite(t, "base.tf")
	s.edit("base.tf", `vic = ["Viewer"]`, `ada = ["Contributor"]`)
	s.Write("ssd.tf", block(`resource "pleiad_flavor" "ssd"`, `name = "ssd"`, `type = "persistent-disk"`, `cost = { "persistent-disk" = 1 }`))
	s.Run(0, "apply -auto-approve")

	ada := s.as("ada")
	ada.Write("disks.tf", block(`resource "pleiad_disk" "many"`,
		`count = 500`, `name = "disk-${count.index}"`, `project = "acme/web"`, `flavor = "ssd"`, `size_gb = 1`))
	ada.Run(0, "init")
	ada.Run(0, "plan", "500 to add", "!TooManyRequests")
}

func TestNameServersChangeInPlace(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Run(0, "apply -auto-approve")

	s.edit("base.tf", `["100.64.0.2"]`, "[\"192.0.2.53\"]\nrange_end = \"100.64.0.99\"")
	s.Apply("will keep the old ones", "1 changed, 0 destroyed")
}
