package declared

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

// TestConverges runs clusters through random histories. No node may join with a token that
// has been rotated, there must be only one swarm, and no manager may be removed that the
// swarm needs for its quorum.
func TestConverges(t *testing.T) {
	for _, r := range kindtest.Histories(t, 9) {
		w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: r.IntN(4),
			ControlPlane: model.NodeGroup{Count: 1 + 2*r.IntN(3)}})
		w.trackEffects(t)
		kindtest.CheckConvergence(t, w.World, r)
	}
}

// A missing image must cause an error and not a panic.
func TestDecideFailsOnInvalidView(t *testing.T) {
	w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}})
	w.View.Image = nil
	if d := w.Decide(); d.Failed == nil || d.Failed.Code != model.CodeImageNotFound {
		t.Errorf("without an image: got %v, want ImageNotFound", d.Failed)
	}
}

// A plan has no room for the steps of all nodes, so they must leave in several groups.
func TestManyLeave(t *testing.T) {
	w := newWorld(t, &model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: 150})
	w.Settle(t, 4)
	w.Resize("workers", 0)
	if err := w.RunAll(); err != nil {
		t.Fatal(err)
	}
	if w.Decide(); !w.Last.Ready || len(w.View.Nodes) != 1 {
		t.Errorf("got %d nodes, want 1 and a ready cluster: %v", len(w.View.Nodes), w.Describe(w.Last))
	}
}
