package steady_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/steady"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/store"
)

// idleView returns the view of a Kubernetes cluster that has nothing left to do.
func idleView(t testing.TB) kind.View {
	t.Helper()
	w := controltest.New(t, func(*controltest.World) {})
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.WithMasters("demo", 1, 2)))
	view, err := s.Clusters.View(controltest.GetCluster(w, id))
	if err != nil {
		t.Fatal(err)
	}
	var own kind.View // the simulation changes it
	if raw, err := json.Marshal(view); err != nil || json.Unmarshal(raw, &own) != nil {
		t.Fatalf("cannot copy the view: %v", err)
	}
	world := simulation.Of(kubernetes.Kind{}, own)
	if err := world.RunAll(); err != nil {
		t.Fatal(err)
	}
	for i := range world.View.Nodes {
		world.View.Nodes[i].Silent = 0
	}
	return world.View
}

func TestIdleKubernetesReusesItsDecisions(t *testing.T) {
	t.Parallel()
	var decisions steady.Decisions
	view, calls := idleView(t), 0
	for range 20 {
		view.Now += 15_000
		decisions.Decide(view, func(v kind.View) kind.Decision { calls++; return kubernetes.Kind{}.Decide(v) })
	}
	if calls != 2 {
		t.Errorf("got %d decisions in five minutes, want the first and one that looks ahead", calls)
	}
}

// The writer has lost its shard, so any transaction would fail.
func TestIdleClusterNeedsNoTransaction(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	w.Stop()
	stepper := w.Step()
	for before := store.Revision(0); before != w.Store.Revision(); {
		before = w.Store.Revision()
		if _, err := stepper.Reconcile(ctx, "cluster", id); err != nil {
			t.Fatal(err)
		}
	}

	session, err := w.Store.OpenSession(ctx, "former owner", 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	lost, err := session.Campaign(ctx, "lost", "former owner")
	if err := errors.Join(err, session.Close(ctx)); err != nil {
		t.Fatal(err)
	}
	reconciler := &clusters.Reconciler{Core: stepper.Clusters.Core}
	if _, err := reconciler.Reconcile(ctx, stepper.Replicas.NewManual(lost).Writer(), id); err != nil {
		t.Errorf("got %v, want a pass without a transaction", err)
	}
}
