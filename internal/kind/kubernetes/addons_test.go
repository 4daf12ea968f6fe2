package kubernetes

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// addOnRequest returns the first request in a node's plan, or nil.
func addOnRequest(t *testing.T, n *kind.Node) *addon.Request {
	t.Helper()
	for _, s := range n.Plan.Steps {
		if len(s.Files) > 0 && s.Files[0].Path == addon.RequestFile {
			var requests []addon.Request
			if err := json.Unmarshal(s.Files[0].Content, &requests); err != nil {
				t.Fatal(err)
			}
			return &requests[0]
		}
	}
	return nil
}

func TestAddOns(t *testing.T) {
	c := &model.Cluster{Meta: model.Meta{ID: "id", Name: "demo"}, Type: model.Kubernetes, State: model.ClusterCreating, Version: testImage().Version,
		ControlPlane: model.NodeGroup{Count: 3}, WorkerCount: 1, AddOns: []model.ClusterAddOn{{Name: "app"}}}
	Kind{}.Default(c)
	w := newWorld(c)
	w.View.Image.AddOns = []model.AddOn{{Name: "app", Version: "v1", Token: true, KubeletCertificates: true}}
	const leader = "demo-master-0"
	w.View.Cluster.State = model.ClusterCreating
	w.Settle(t, 50)
	if addOnRequest(t, w.Node(leader)) != nil {
		t.Error("got add-ons while the cluster is being created, want them afterwards")
	}
	if !nodestate.HasStep(*w.Node("demo-worker-0").Plan, stepKubeletServer) {
		t.Error("got no server certificate for the worker's kubelet, want one")
	}

	w.View.Cluster.State = model.ClusterReady
	w.Settle(t, 50)
	if err := w.Agents.Fail(leader, stepInstall, 100, "broken"); err != nil {
		t.Fatal(err)
	}
	first := addOnRequest(t, w.Node(leader))
	for output, want := range map[string]string{
		`{"app": {"Revision": "old"}}`:                    model.AddOnPending,
		`{"app": {"Revision": "NEW", "Error": "e"}}`:      model.AddOnFailed,
		`{"app": {"Revision": "NEW", "NotReady": ["a"]}}`: model.AddOnNotReady,
		`{"app": {"Revision": "NEW"}}`:                    model.AddOnAvailable,
		`{"app"`:                                          model.AddOnUnknown,
	} {
		w.Agents.Observe(leader, addon.Observation, []string{strings.ReplaceAll(output, "NEW", first.Revision)})
		if d := w.Decide(); d.AddOns["app"].Health.Reason != want || !d.Ready || d.Failed != nil {
			t.Errorf("%s: got %+v, ready %t, %v, want %s in a ready cluster", output, d.AddOns, d.Ready, d.Failed, want)
		}
	}

	running := w.Node(leader).Report.Result(stepInstall).Hash
	w.Resize("workers", 0)
	if p := w.Decide().Apply[w.Node(leader).VM.ID]; p.Steps[len(p.Steps)-1].Hash() == running {
		t.Error("got the same last step, want the drain to interrupt the installer")
	}

	w.Replace(w.Node(leader))
	w.Settle(t, 100)
	if r := addOnRequest(t, w.Node("demo-master-1")); r == nil || r.Facts.Token != first.Facts.Token {
		t.Errorf("got request %+v on the next leader, want one with the same token", r)
	}
}
