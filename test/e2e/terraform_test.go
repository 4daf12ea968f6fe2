package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/tofutest"
)

// TestTerraformExample takes an empty installation to an application with its database, and back.
func TestTerraformExample(t *testing.T) {
	provider := os.Getenv("PLEIAD_PROVIDER")
	if provider == "" {
		t.Skip("needs OpenTofu and three providers: run it with `make test-terraform`")
	}
	b, w := newBox(t), tofutest.New(t, provider)
	check(t, os.CopyFS(w.Dir, os.DirFS("../../deploy/terraform")))
	subnet := get[model.Subnet](t, b, "subnet", "show", "nodes")
	w.Write("terraform.tfvars.json", string(must(json.Marshal(map[string]any{
		"host_address": get[model.Host](t, b, "host", "show", "host-0").Address,
		"network":      map[string]any{"name": b.bridge, "cidr": subnet.CIDR, "gateway": subnet.Gateway, "dns": subnet.DNS, "first": subnet.RangeStart, "last": subnet.RangeEnd},
		"images":       map[string]string{"kubernetes": b.image, "postgresql": filepath.Join(filepath.Dir(b.image), "postgresql.tar")},
	}))))
	w.Env = append(w.Env, "PLEIAD_CONFIG="+filepath.Join(b.dir, "config.json"))
	deleteEverything(t, b)

	w.Run(0, "fmt -check -diff")
	w.Run(0, "init")
	t.Log(tail([]byte(w.Apply("14 added")), 3000))
	b.run(t, time.Minute, "tenant", "set", "acme")
	b.run(t, time.Minute, "project", "set", "web")
	url := w.Run(0, "output -raw url")
	eventually(t, "the application answers", time.Minute, func() (bool, string) {
		page, _ := exec.CommandContext(t.Context(), "curl", "--silent", "--noproxy", "*", "--max-time", "5", url).Output()
		return strings.HasPrefix(string(page), "my database is at 100.64."), string(page)
	})
	checkLoginOfApplication(t, b)
	if strings.Contains(w.Read("terraform.tfstate"), "eyJhbGci") {
		t.Error("got a token in the state, want none")
	}

	w.Env = append(w.Env, "TF_VAR_workers=2")
	t.Log(tail([]byte(w.Apply("add 1 node (in place)", "0 added, 1 changed, 0 destroyed")), 3000))
	w.Run(0, "destroy -auto-approve", "14 destroyed")
	purgeDeleted(t, b)
	if left := b.instances(t, 0); left != "" {
		t.Errorf("got the instances %s, want none", left)
	}
}

func deleteEverything(t *testing.T, b *box) {
	c := clientOf(t, b)
	set := types.FileSet{Name: "all", Mode: types.ModeDelete}
	for _, d := range must(c.Files.Export(t.Context())).Documents {
		if d.Kind != "Flavor" { // a new installation has some
			set.Documents = append(set.Documents, d.YAML)
		}
	}
	check(t, client.Apply{Set: set, Plan: must(c.Files.Plan(t.Context(), set))}.Run(t.Context(), c))
}

// checkLoginOfApplication tries the application's login from a database node, because the application has no psql.
func checkLoginOfApplication(t *testing.T, b *box) {
	variables := b.kube(t, "shop", "exec", "deploy/shop", "--", "sh", "-c", `echo "export CA='$CA'" $(env | grep ^PG)`)
	node := get[[]model.VM](t, b, "cluster", "list-vms", "orders")[0]
	got := b.lxc(t, 0, "exec", "pleiad-"+node.ID, "--", "sh", "-ec", variables+`
		echo "$CA" >/tmp/ca.pem
		PGSSLMODE=verify-full PGSSLROOTCERT=/tmp/ca.pem psql -XAt -c 'CREATE TABLE orders (id int)'`)
	if !strings.Contains(got, "CREATE TABLE") {
		t.Errorf("got %q, want CREATE TABLE", got)
	}
}
