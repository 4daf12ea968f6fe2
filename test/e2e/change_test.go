package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// testImageChange moves a cluster to a new image named "again". The image is a second upload
// of the same file, which takes the same steps as an upgrade and needs no second build.
func testImageChange(t *testing.T, b *box, cluster, file string) {
	before := get[[]model.VM](t, b, "cluster", "list-vms", cluster)
	b.run(t, 2*time.Minute, "image", "create", file, "-n", "again", "-i", "EAGER")
	b.run(t, 10*time.Minute, "cluster", "change-version", cluster, "-i", "again")
	image := get[model.Image](t, b, "image", "show", "again")
	after := get[[]model.VM](t, b, "cluster", "list-vms", cluster)
	if len(after) != len(before) {
		t.Errorf("got %d nodes, want %d as before", len(after), len(before))
	}
	for _, v := range after {
		if v.SourceImageID != image.ID || slices.ContainsFunc(before, func(was model.VM) bool { return was.ID == v.ID }) {
			t.Errorf("%s has image %s, want a new VM with image %s", v.Name, v.SourceImageID, image.ID)
		}
	}
	b.awaitHealthy(t, cluster, len(before))
	b.refuse(t, "ContainerNotEmpty", "image", "delete", "again")
	b.refuse(t, "InvalidEntity", "cluster", "change-version", cluster, "-i", "again")
}
