package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testWarmClusters claims the cluster "instant" with the default add-ons, and runs the tour's application on it.
func testWarmClusters(t *testing.T, b *box) {
	const settings = " --type KUBERNETES --worker-count 0 --vm-flavor small --disk-size 12"
	b.run(t, time.Minute, strings.Fields("warm-pool create --name ready"+settings)...)
	eventually(t, "the pool is filled", 10*time.Minute, func() (bool, string) {
		pool := get[model.WarmPool](t, b, "warm-pool", "show", "ready")
		return pool.Ready == 1, model.ConditionOf(pool.Conditions, model.ConditionFilled).Message
	})
	warm := get[[]model.Cluster](t, b, "warm-pool", "list-clusters", "ready")[0]
	b.refuse(t, "in a warm pool", "cluster", "kubeconfig", warm.ID, "--break-glass", "curiosity")

	began := time.Now()
	claimed := get[model.Cluster](t, b, strings.Fields("cluster create --name instant"+settings)...)
	created := time.Since(began)
	nodes := b.kube(t, "instant", "get", "nodes")
	t.Logf("warm claim: %.2f s; to the first kubectl get nodes: %.2f s", created.Seconds(), time.Since(began).Seconds())
	if claimed.ID != warm.ID || !strings.Contains(nodes, " Ready ") {
		t.Errorf("got cluster %s with\n%s\nwant %s with a Ready node", claimed.ID, nodes, warm.ID)
	}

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
