package clusters_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

// A cluster is created while one of three hosts is suspended. The test then follows the advice of its check.
func TestMajorityOnOneHostIsNamedAndSpread(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(64), "h1", "h2", "h3")
	w.Done(s.Hosts.SuspendHost(ctx, w.Hosts[2]))
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithMasters("demo", 3, 0)))
	advised := func() bool {
		findings := health.Check(health.Facts{Cluster: controltest.GetCluster(w, id)}).Findings
		return slices.ContainsFunc(findings, func(f health.Finding) bool { return strings.Contains(f.Action, "resize demo --role master=5") })
	}
	controltest.Await(w, store.Clusters, "the majority to be named", advised)
	expectSpread := func(after string) {
		t.Helper()
		hosts := map[string]bool{}
		for _, v := range controltest.ListNodes(w, id) {
			hosts[v.Host] = true
		}
		if len(hosts) != 3 {
			t.Fatalf("after %s: got nodes on %v, want three hosts", after, hosts)
		}
	}

	w.Done(s.Hosts.ResumeHost(ctx, w.Hosts[2]))
	if err := s.Hosts.Ledger.Refresh(); err != nil { // placement learns of the host a moment later
		t.Fatal(err)
	}
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.ControlPlane(5)))
	expectSpread("the growth")
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.ControlPlane(3)))
	expectSpread("the shrink")
	controltest.Await(w, store.Clusters, "the note to end", func() bool { return !advised() })

	lost := controltest.LoseNode(w, s, id, controltest.ListNodes(w, id)[1].Name)
	controltest.Await(w, store.VMs, "the node to be replaced", func() bool {
		nodes := controltest.ListNodes(w, id)
		return len(nodes) == 3 && !slices.ContainsFunc(nodes, func(v *model.VM) bool { return v.ID == lost })
	})
	expectSpread("the repair")
}
