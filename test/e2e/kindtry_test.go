package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestKindTry follows an author from a kind that fails to one that works.
func TestKindTry(t *testing.T) {
	b, dir := kindBox(t), filepath.Join(t.TempDir(), "store")
	b.run(t, time.Minute, "kind", "init", dir, "--example", "etcd")
	file := filepath.Join(dir, "kind.yaml")
	working := string(must(os.ReadFile(file)))
	command := []string{"kind", "try", dir, "-v", "small", "--role", "member=1", "--data-disk-size", "1"}
	tryWith := func(old, now, wantFailure string, flags ...string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(strings.Replace(working, old, now, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		_, stderr, err := b.try(t, 20*time.Minute, slices.Concat(command, flags)...)
		if (err == nil) != (wantFailure == "") || !strings.Contains(stderr, wantFailure) {
			t.Fatalf("with %q: got %v and\n%s\nwant the failure %q", now, err, stderr, wantFailure)
		}
		t.Logf("with %q: %s\n%s", now, time.Since(start).Round(time.Second), stderr)
	}
	tryWith("[etcd.service]", "[store.service]", "the image has no unit store.service")
	tryWith("found: scripts/found.sh", "found: cat /absent", "run this command again")
	tryWith("", "", "")
	first := get[model.Cluster](t, b, "cluster", "show", "try-store")
	tryWith("", "", "absent", "-v", "absent", "--yes") // must leave the cluster alone
	tryWith("title: etcd", "title: Store", "", "--upgrade")
	if now := get[model.Cluster](t, b, "cluster", "show", "try-store"); now.ID != first.ID || now.ImageID == first.ImageID {
		t.Errorf("got cluster %s with image %s, want %s with a new image", now.ID, now.ImageID, first.ID)
	}
	for _, image := range get[[]model.Image](t, b, "image", "list") {
		if strings.HasPrefix(image.Name, "try-store-") && image.State != model.StatePendingDelete {
			t.Errorf("got the image %s, want none of an earlier try", image.Name)
		}
	}
}
