package control_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/control/cluster/monitoring"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func TestMonitoringConnectsOneProject(t *testing.T) {
	w, ctx := newRivals(t, "h1"), t.Context()
	image := w.Done(w.s.Images.CreateImage(ctx, "monitored", "EAGER", bytes.NewReader(archivetest.KubernetesIn(t, archivetest.Version, archive.LXDSquashfs, []byte("root"),
		model.AddOn{Name: monitoring.AgentsAddOn, Version: "v1", Description: "d", Default: true},
		model.AddOn{Name: monitoring.StoreAddOn, Version: "v1", Description: "d", Token: true, Addresses: 1}))))
	create := func(project, name string) string {
		spec := controltest.ClusterSpec(name, 0)
		spec.ImageID = image
		return w.Done(w.s.Clusters.CreateCluster(ctx, project, spec))
	}
	input := func(addOn, id string) kind.AddOnInput {
		in, err := w.s.Clusters.AddOnInputs[addOn](controltest.GetCluster(w.World, id))
		if err != nil {
			t.Fatal(err)
		}
		return in
	}
	edge, hub, foreign := create(w.Project, "edge"), create(w.Project, "hub"), create(w.rivalProject, "foreign")
	enableStore := model.AddOnChange{Enable: []string{monitoring.StoreAddOn}}
	w.Done(w.s.AddOns.ChangeAddOns(ctx, hub, enableStore))
	controltest.Await(w.World, store.Clusters, "the store to be available", func() bool {
		return controltest.GetCluster(w.World, hub).AddOn(monitoring.StoreAddOn).Health.Status == "True"
	})

	w.Done(w.s.AddOns.ChangeAddOns(ctx, edge, enableStore))
	if got := input(monitoring.StoreAddOn, edge); got.Data != nil {
		t.Errorf("a second store: got %v, want it to wait", got)
	}
	if got := input(monitoring.AgentsAddOn, foreign); got.Data != nil {
		t.Errorf("another project: got %v, want it to wait", got)
	}
	_, err := w.s.Monitoring.IssueCredential(ctx, w.rivalProject, "rita")
	controltest.Refused(t, err, model.CodeStateError)
	registry := prometheus.NewRegistry()
	registry.MustRegister(w.s.Monitoring.ProjectMetrics(w.Project))
	families, err := registry.Gather()
	if got := fmt.Sprint(families); err != nil || !strings.Contains(got, edge) || strings.Contains(got, foreign) {
		t.Errorf("got metrics %s, %v, want only those of the project's clusters", got, err)
	}
	for _, name := range controltest.MetricsInUse(t, "../..") {
		if strings.HasPrefix(name, "pleiad_cluster_") && !strings.Contains(fmt.Sprint(families), `"`+name+`"`) {
			t.Errorf("a dashboard or an alert uses %s, which is not exported", name)
		}
	}

	ofEdge, ofHub := input(monitoring.AgentsAddOn, edge).Data["token"], input(monitoring.AgentsAddOn, hub).Data["token"]
	if got := input(monitoring.StoreAddOn, hub).Data["writers"]; got != "edge="+ofEdge+",hub="+ofHub || ofEdge == ofHub {
		t.Errorf("got writers %s, want edge and hub, each with its own token", got)
	}
	w.Done(w.s.AddOns.ChangeAddOns(ctx, edge, model.AddOnChange{Disable: []string{monitoring.AgentsAddOn}}))
	if got := input(monitoring.StoreAddOn, hub).Data["writers"]; got != "hub="+ofHub {
		t.Errorf("after edge has left: got writers %s, want only hub", got)
	}
}
