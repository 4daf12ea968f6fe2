package kubernetes

import (
	"fmt"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

func TestDriftRunsTheInstallerOnce(t *testing.T) {
	c := &model.Cluster{Meta: model.Meta{ID: "id", Name: "demo"}, Type: model.Kubernetes, State: model.ClusterCreating, Version: testImage().Version,
		ControlPlane: model.NodeGroup{Count: 1}, WorkerCount: 1, AddOns: []model.ClusterAddOn{{Name: "app"}}}
	Kind{}.Default(c)
	w := newWorld(c)
	w.View.Image.AddOns = []model.AddOn{{Name: "app", Version: "v1"}}
	w.Settle(t, 50)
	w.View.Cluster.State = model.ClusterReady
	w.Settle(t, 50)
	const leader = "demo-master-0"
	revision := addOnRequest(t, w.Node(leader)).Revision
	for i, step := range []struct {
		revision, drift, health string
		runs                    bool
	}{
		{revision, "", model.AddOnAvailable, false},
		{"old", "a is missing (after run 1)", model.AddOnPending, false},
		{revision, "a is missing (after run 1)", model.AddOnNotReady, true},
		{revision, "a is missing (after run 1)", model.AddOnNotReady, false},
		{revision, "", model.AddOnAvailable, false},
		{revision, "a is missing (after run 2)", model.AddOnNotReady, true},
		{revision, "a is missing (after run 3)", model.AddOnNotReady, true},
	} {
		before := w.Node(leader).Report.Result(stepInstall).Hash
		w.Agents.Observe(leader, addon.Observation, []string{fmt.Sprintf(`{"app": {"Revision": %q, "Drift": %q}}`, step.revision, step.drift)})
		health := w.Decide().AddOns["app"].Health
		w.Settle(t, 50)
		ran := w.Node(leader).Report.Result(stepInstall).Hash != before
		if ran != step.runs || health.Reason != step.health {
			t.Errorf("report %d: got a run: %t, and %+v, want %t and %s", i, ran, health, step.runs, step.health)
		}
	}
}
