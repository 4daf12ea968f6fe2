package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testRollout makes a cluster outdated with an image named "newest", and rolls that out once no budget blocks it.
func testRollout(t *testing.T, b *box, cluster string) {
	b.run(t, 2*time.Minute, "image", "create", b.image, "-n", "newest", "-i", "EAGER")
	if newer := get[model.Cluster](t, b, "cluster", "show", cluster).NewerImage; newer == nil || newer.Name != "newest" {
		t.Errorf("got %+v, want the cluster outdated by the image newest", newer)
	}
	sbom := b.run(t, time.Minute, "image", "sbom", "newest")
	for _, want := range []string{"pkg:deb/debian/systemd@", "distro=debian-", "pkg:golang/k8s.io/kubernetes@v1.", "pkg:golang/github.com/coredns/coredns@"} {
		if !strings.Contains(sbom, want) {
			t.Errorf("got an SBOM of %d bytes, want %s in it", len(sbom), want)
		}
	}

	system := func(args ...string) { b.kube(t, cluster, append(args, "--namespace", "kube-system")...) }
	system("create", "poddisruptionbudget", "unused", "--selector", "app=absent", "--max-unavailable", "0")
	system("create", "poddisruptionbudget", "strict", "--selector", "k8s-app=kube-dns", "--max-unavailable", "0")
	system("wait", "--for=jsonpath={.status.observedGeneration}=1", "poddisruptionbudget/strict")
	const blocked = "the disruption budget kube-system/strict allows no eviction"
	b.refuse(t, blocked, "cluster", "upgrade", cluster, "-i", "newest")
	b.refuse(t, blocked, "image", "roll-out", "newest", "--cluster", cluster)
	b.run(t, time.Minute, "cluster", "upgrade", cluster, "-i", "newest", "--check", "--force")

	system("delete", "poddisruptionbudget", "strict")
	b.run(t, 10*time.Minute, "image", "roll-out", "newest", "--cluster", cluster)
	if c := get[model.Cluster](t, b, "cluster", "show", cluster); c.NewerImage != nil || c.State != model.ClusterReady {
		t.Errorf("got a %s cluster that is outdated by %+v, want it READY and current", c.State, c.NewerImage)
	}
}
