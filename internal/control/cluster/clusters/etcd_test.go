package clusters_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// Clusters can use another cluster's etcd. Deleting such a cluster removes its data from etcd, and the
// provider can only be deleted last.
func TestSharedEtcd(t *testing.T) {
	t.Parallel()
	var dropped atomic.Pointer[[]string]
	unused := make(chan struct{})
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Do = func(ctx context.Context, _ bootstrap.Bootstrap, step plan.Step) error {
			switch step.ID {
			case "drop":
				dropped.Store(&step.Command.Argv)
			case "unused": // a real member stays as long as an API server uses it
				select {
				case <-unused:
				case <-ctx.Done():
				}
			}
			return ctx.Err()
		}
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	lender := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithEtcd("lender", 3)))
	sharing := func(name string) model.ClusterCreateSpec {
		spec := controltest.ClusterSpec(name, 1)
		spec.EtcdClusterID = lender
		return spec
	}
	one := w.Done(s.Clusters.CreateCluster(ctx, w.Project, sharing("one")))
	two := w.Done(s.Clusters.CreateCluster(ctx, w.Project, sharing("two")))
	for _, id := range []string{one, two} {
		view, err := s.Clusters.View(controltest.GetCluster(w, id))
		if err != nil || view.Provider == nil || view.Provider.Cluster.ID != lender {
			t.Fatalf("got provider %+v, %v; want cluster lender", view.Provider, err)
		}
		if c := model.ConditionOf(controltest.GetCluster(w, id).Conditions, "EtcdReady"); c.Status != "True" || !strings.Contains(c.Message, "in cluster lender") {
			t.Errorf("got condition %+v, want True and naming cluster lender", c)
		}
	}
	if cl := controltest.GetCluster(w, one); len(controltest.ListNodes(w, one)) != 2 || cl.Service.Count != 0 {
		t.Errorf("got %d nodes in %+v, want 2 and no etcd nodes", len(controltest.ListNodes(w, one)), cl)
	}
	_, err := s.Clusters.DeleteCluster(ctx, lender)
	if e := controltest.Refused(t, err, model.CodeContainerNotEmpty); !strings.Contains(e.Message, one) || !strings.Contains(e.Message, two) {
		t.Errorf("got %+v, want it to name both dependent clusters", e)
	}

	// The dependent clusters' API servers follow changes to the etcd members.
	w.Done(s.Clusters.ResizeCluster(ctx, lender, controltest.EtcdNodes(5)))
	shrinking, err := s.Clusters.ResizeCluster(ctx, lender, controltest.EtcdNodes(1))
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(controltest.ListNodes(w, lender), func(v *model.VM) bool { return v.Pool == model.ServiceGroup })
	left := "https://" + controltest.ListNodes(w, lender)[i].Networks[0].IPAddress + ":2379"
	controltest.Await(w, nodes.Plans, "the API server to use the remaining etcd member", func() bool {
		p, err := nodes.Plans.Get(w.Store, controltest.ListNodes(w, one)[0].ID)
		return err == nil && slices.ContainsFunc(p.Steps, func(step plan.Step) bool {
			return step.ID == "servers" && step.Command.Argv[len(step.Command.Argv)-1] == left
		})
	})
	close(unused)
	w.Done(shrinking, nil)
	w.AuditHosts()

	w.Done(s.Clusters.DeleteCluster(ctx, one))
	_, err = s.Clusters.DeleteCluster(ctx, lender)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)
	controltest.Await(w, store.Clusters, "the deleted cluster's etcd data to be dropped", func() bool { return len(controltest.GetCluster(w, lender).FormerUsers) == 0 })
	if got := dropped.Load(); got == nil || !slices.Contains(*got, one) || slices.Contains(*got, two) {
		t.Errorf("got drop command %v, want it to drop only cluster %s", got, one)
	}
	w.Done(s.Clusters.DeleteCluster(ctx, two))
	w.Done(s.Clusters.DeleteCluster(ctx, lender))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// An etcd node whose VM is deleted directly on the host is replaced.
func TestLostEtcdNodeIsReplaced(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.WithEtcd("demo", 3)))
	lost := controltest.LoseNode(w, s, id, "demo-etcd-1")
	controltest.Await(w, store.Clusters, "etcd to be ready with the replacement node", func() bool {
		return controltest.GetCluster(w, id).Service.Has(3) && model.ConditionOf(controltest.GetCluster(w, id).Conditions, "EtcdReady").Status == "True"
	})
	controltest.Await(w, store.VMs, "the lost VM to be deleted", func() bool {
		return !slices.ContainsFunc(controltest.ListNodes(w, id), func(v *model.VM) bool { return v.ID == lost })
	})
	w.AuditHosts()
}

// Invalid etcd settings are rejected with an error that names the problem.
func TestEtcdRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	plain := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("plain", 1)))
	lender := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithEtcd("lender", 1)))
	elsewhere := w.Done(s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: "other",
		ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: controltest.Memory(0)}}))
	for name, c := range map[string]struct {
		change   func(*model.ClusterCreateSpec)
		project  string
		code     model.Code
		wantText string
	}{
		"even count":                {func(c *model.ClusterCreateSpec) { c.EtcdCount = 2 }, w.Project, model.CodeInvalidEntity, "etcdCount must be 1, 3 or 5 (was 2)"},
		"own and shared etcd":       {func(c *model.ClusterCreateSpec) { c.EtcdCount, c.EtcdClusterID = 1, lender }, w.Project, model.CodeInvalidEntity, "used together"},
		"flavor without count":      {func(c *model.ClusterCreateSpec) { c.EtcdFlavor = "x" }, w.Project, model.CodeInvalidEntity, "requires etcdCount"},
		"unknown flavor":            {func(c *model.ClusterCreateSpec) { c.EtcdCount, c.EtcdFlavor = 1, "x" }, w.Project, model.CodeFlavorNotFound, "role etcd"},
		"unknown provider":          {func(c *model.ClusterCreateSpec) { c.EtcdClusterID = "x" }, w.Project, model.CodeClusterNotFound, "no cluster x"},
		"provider without etcd":     {func(c *model.ClusterCreateSpec) { c.EtcdClusterID = plain }, w.Project, model.CodeInvalidEntity, "no etcd nodes of its own"},
		"provider in other project": {func(c *model.ClusterCreateSpec) { c.EtcdClusterID = lender }, elsewhere, model.CodeClusterNotFound, "the project has no cluster"},
		"seven masters":             {func(c *model.ClusterCreateSpec) { n := 7; c.EtcdClusterID, c.ControlPlaneCount = lender, &n }, w.Project, model.CodeInvalidEntity, "1 to 5"},
	} {
		spec := controltest.ClusterSpec("demo", 0)
		c.change(&spec)
		_, err := s.Clusters.CreateCluster(ctx, c.project, spec)
		if e := model.AsError(err); err == nil || e.Code != c.code || !strings.Contains(e.Message, c.wantText) {
			t.Errorf("%s: got %v, want %s containing %q", name, err, c.code, c.wantText)
		}
	}
	_, err := s.Clusters.ResizeCluster(ctx, plain, controltest.EtcdNodes(3))
	controltest.Refused(t, err, model.CodeInvalidEntity)
	_, err = s.Clusters.ResizeCluster(ctx, lender, controltest.EtcdNodes(2))
	controltest.Refused(t, err, model.CodeInvalidEntity)
	both := controltest.EtcdNodes(3)
	both.NewWorkerCount = both.NewEtcdCount
	_, err = s.Clusters.ResizeCluster(ctx, lender, both)
	controltest.Refused(t, err, model.CodeInvalidEntity)
}
