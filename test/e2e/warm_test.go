package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testWarmClusters claims the cluster "instant" with the default add-ons, and runs the tour's application on it.
func testWarmClusters(t *testing.T, b *box) {
	const settings = " --type KUBERNETES --worker-count 0 --vm-flavor small --disk-size 12"
	b.run(t, time.Minute, strings.Fields("warm-pool create --name ready"+settings)...)
	awaitFilled(t, b, "ready")
	warm := get[[]model.Cluster](t, b, "warm-pool", "list-clusters", "ready")[0]
	b.refuse(t, "in a warm pool", "cluster", "kubeconfig", warm.ID, "--break-glass", "curiosity")

	creator := newContributor(t, b, "creator")
	began := time.Now()
	claimed := get[model.Cluster](t, creator, strings.Fields("cluster create --name instant"+settings)...)
	created := time.Since(began)
	nodes := b.kube(t, "instant", "get", "nodes")
	t.Logf("warm claim: %.2f s; to the first kubectl get nodes: %.2f s", created.Seconds(), time.Since(began).Seconds())
	if claimed.ID != warm.ID || !strings.Contains(nodes, " Ready ") {
		t.Errorf("got cluster %s with\n%s\nwant %s with a Ready node", claimed.ID, nodes, warm.ID)
	}
	b.expect(t, creator.kubeconfig(t, "instant"), "create namespace shop", "created")
	b.run(t, time.Minute, "user", "delete", "creator")

	eventually(t, "the pool starts to refill", time.Minute, func() (bool, string) {
		return len(get[[]model.Cluster](t, b, "warm-pool", "list-clusters", "ready")) == 1, "no cluster"
	})
	b.run(t, 5*time.Minute, "warm-pool", "delete", "ready")

	// The add-ons must use the new owner's quota and the new name's certificate.
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "instant")
	b.kube(t, "instant", "apply", "-f", "../../examples/web.yaml")
	awaitStarts(t, b, "instant", 1)
	if got := get[model.Disk](t, b, "disk", "show", "instant/default/web"); got.ProjectID != claimed.ProjectID {
		t.Errorf("got a volume in project %s, want %s", got.ProjectID, claimed.ProjectID)
	}
}

// newContributor returns the box as a new local user sees it, who contributes to its project.
func newContributor(t *testing.T, b *box, name string) *box {
	t.Helper()
	user, password := *b, filepath.Join(t.TempDir(), "password")
	user.config = filepath.Join(t.TempDir(), "config.json")
	check(t, os.WriteFile(password, []byte("\ufeffsaved by notepad\r\n"), 0o600))
	b.run(t, time.Minute, "user", "create", name, "--password-file", password)
	b.run(t, time.Minute, "access", "grant", name, "contributor", "project/"+get[model.Meta](t, b, "project", "get").Name)
	user.run(t, time.Minute, "target", "set", b.url(t), "--fingerprint", get[model.CAStatus](t, b, "ca", "show").Fingerprint)
	user.run(t, time.Minute, "target", "login", "--username", name, "--password", "saved by notepad")
	return &user
}
