package terraform

import (
	"context"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

const inPlace = "0 added, 1 changed, 0 destroyed"

var newerImage = block(`resource "pleiad_image" "newer"`, `name = "newer"`, `file = "newer.tar"`, "depends_on = [pleiad_subnet.net]")

func TestResizeAndUpgradeNeverReplace(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Apply("9 added", "!would refuse")
	id := s.cluster().ID
	const pool = `pools = { batch = { count = 1, taints = [{ key = "a", effect = "NoSchedule" }] } }`
	s.edit("shop.tf", "workers = 1", "workers = 2\nflavor = pleiad_flavor.small.name\n"+pool)
	s.Apply(inPlace, "add 1 node (in place)", "rolling replacement of 2 nodes", "add pool batch")

	// The image does not exist at the time of the plan, and the data source is read only after it.
	s.Write("newer.tf", newerImage+block(`data "pleiad_project" "web"`, `name = "web"`, `tenant = "acme"`, "depends_on = [pleiad_image.newer]"))
	s.edit("shop.tf", "pleiad_image.k8s", "pleiad_image.newer")
	s.edit("shop.tf", "pleiad_project.web", "data.pleiad_project.web")
	s.Apply("1 added, 1 changed, 0 destroyed", "assumes that project stays the same")

	// These values cannot change, but the cluster has them already.
	s.edit("shop.tf", pool, "subnet = \"NET\"\nanti_affinity = \"preferred\"")
	s.edit("shop.tf", `"kubernetes"`, `"Kubernetes"`)
	s.Apply(inPlace, "drain and delete pool batch")
	if got := s.cluster(); got.ID != id || got.Version != controltest.NewerVersion || got.WorkerCount != 2 {
		t.Errorf("got %+v, want the same cluster with the newer version and 2 workers", got)
	}
}

func TestSettingsOfKubernetes(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	const first = `settings = { cni = "none", maxPods = 110, sysctls = "net.core.somaxconn=1024" }
		pools = { db = { count = 1, labels = { "node-role.kubernetes.io/db" = "" }, settings = { maxPods = 20 } } }`
	s.edit("shop.tf", "workers = 1", "workers = 1\n"+first)
	s.Apply()
	s.edit("shop.tf", first, `settings = { cni = "none", endpoint = "k8s.example.com" }
		pools = { db = { count = 1, labels = { tier = "db" } } }`)
	s.Apply(inPlace, "change the settings", "!delete pool")
	got := s.cluster()
	if db := got.Pools[1]; len(got.Settings) != 2 || got.Endpoint != "https://k8s.example.com:6443" || len(db.Settings) != 0 || len(db.Labels) != 1 || db.Labels["tier"] != "db" {
		t.Errorf("got %+v, want exactly the second configuration", got)
	}
}

func TestReplacement(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Apply()
	id := s.cluster().ID
	s.edit("shop.tf", `"kubernetes"`, `"kubernets"`)
	s.Run(1, "apply -auto-approve", "kubernets", "!Destroying")
	s.edit("shop.tf", `"kubernets"`, "\"kubernetes\"\nsubnet = \"nett\"")
	s.Run(1, "apply -auto-approve", "did you mean net?", "!Destroying")
	s.edit("shop.tf", `subnet = "nett"`, `pod_cidr = "10.9.0.0/99"`)
	s.Run(1, "apply -auto-approve", "pod_cidr", "!Destroying")

	s.Write("late.tf", block(`resource "terraform_data" "cidr"`, `input = "10.9.0.0/16"`))
	s.edit("shop.tf", `"10.9.0.0/99"`, "terraform_data.cidr.output")
	s.Run(1, "apply -auto-approve", "assumes that pod_cidr stays the same", "!Destroying")
	s.Apply(`"10.9.0.0/16" # forces replacement`, "LOSS OF DATA", "1 added, 0 changed, 1 destroyed")
	if got := s.cluster(); got.ID == id || got.PodCIDR != "10.9.0.0/16" {
		t.Errorf("got %+v, want a new cluster", got)
	}
	s.edit("shop.tf", `= "shop"`, `= "store"`)
	s.Apply(`"store" # forces replacement`, "id=acme/web/store")
}

func TestChangesByHand(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Apply()
	s.byHand(s.client.Clusters.Resize(t.Context(), s.cluster().ID, types.ClusterResizeOperation{Role: "worker", NewCount: new(3)}))
	s.Apply(inPlace, "workers = 3 -> 1")
	s.byHand(s.client.Clusters.Delete(t.Context(), s.cluster().ID))
	s.Apply("1 added, 0 changed, 0 destroyed")

	s.Write("newer.tf", newerImage)
	s.Apply()
	s.byHand(s.client.Clusters.ChangeVersion(t.Context(), s.cluster().ID, types.ClusterChangeVersionOperation{NewImageID: s.idOf("newer")}))
	s.Run(2, "plan -detailed-exitcode", `image = "newer" -> "k8s"`, "0 to destroy")
}

func TestNewContentOfAnImage(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Apply()
	s.Write("k8s.tar", s.Read("newer.tar"))
	s.Run(0, "apply -auto-approve", inPlace, "keep the earlier one")
	s.Apply(inPlace, "rolling replacement of 2 nodes")
}

func TestCreationContinuesAfterATimeout(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	slow := make(chan struct{})
	s.world.SetHook(func(ctx context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "CreateVM" {
			select {
			case <-slow:
			case <-ctx.Done():
			}
		}
		return ctx.Err()
	})
	s.edit("shop.tf", "workers = 1", `timeouts { create = "10 seconds" }`)
	s.Run(1, "apply -auto-approve", "the time is up")
	s.Run(0, "untaint pleiad_cluster.shop")
	s.Run(0, "plan -out plan", "wait for the running task", "0 to destroy")
	close(slow)
	s.Run(0, "apply plan")
	if got := s.cluster().State; got != model.ClusterReady {
		t.Errorf("got the state %s, want READY", got)
	}
}

func TestCredentialStaysOutOfTheState(t *testing.T) {
	s := newSite(t, "base.tf", "shop.tf")
	s.Write("use.tf", block(`ephemeral "pleiad_cluster_credential" "shop"`, "cluster_id = local.id")+block("locals", "id = pleiad_cluster.shop.object_id")+
		block(`resource "terraform_data" "use"`, block(`provisioner "local-exec"`,
			`command = "printf %s $TOKEN >token"`, "environment = { TOKEN = ephemeral.pleiad_cluster_credential.shop.token }")))
	s.Apply()
	if token := s.Read("token"); len(token) < 100 || strings.Contains(s.Read("terraform.tfstate"), token[:20]) {
		t.Errorf("got the token %q, want one that is not in the state", token)
	}
	s.edit("shop.tf", "workers = 1", "workers = 2")
	s.Run(0, "plan", "Open complete", "!Deferred")
	s.edit("use.tf", "object_id", "id")
	s.Run(1, "plan", "use the cluster's object_id")
}
