package declared

import (
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
)

func TestNodeWithoutTheDataNeverFoundsTheCluster(t *testing.T) {
	for _, vanished := range []bool{false, true} {
		w := newDataWorld(t, 1)
		first := w.Node("demo-server-0")
		if first.Missing = vanished; vanished {
			first.Silent = time.Hour.Milliseconds()
		}
		w.Resize("", 2)
		w.View.Cluster.ControlPlane = w.View.Cluster.ControlPlane.Without(0)
		w.Node("demo-server-1").LacksData = true

		w.pass(20 * time.Minute)
		second := w.Node("demo-server-1")
		if w.Node("demo-server-0") == nil && !toldTo(second, stepJoin) || toldTo(second, stepInit) {
			t.Errorf("vanished %t: got %q, want the first server to stay until the second has joined, and no new founding", vanished, w.Describe(w.Last))
		}
	}
}

func TestHoldersHaveServed(t *testing.T) {
	w := newDataWorld(t, 3)
	w.says[1], w.says[3] = "torn", "loading 1"
	w.Resize("", 5)
	w.pass(30 * time.Second)

	want := []kind.Holder{{NodeID: "vm-demo-server-0", Healthy: true}, {NodeID: "vm-demo-server-1"}, {NodeID: "vm-demo-server-2", Healthy: true}}
	if got := w.Last.Holders; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
