package control_test

import (
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// inProject returns the objects that belong to a project.
func inProject[T any](w *controltest.World, from *store.Collection[T], id string) []*T {
	w.T.Helper()
	all, _, err := from.List(w.Store, store.Query{Index: "projectId", Value: id})
	if err != nil {
		w.T.Fatal(err)
	}
	return all
}

func poolNodes(w *controltest.World, pool string) []*model.VM {
	return slices.DeleteFunc(inProject(w, store.VMs, w.Project), func(v *model.VM) bool { return v.Pool != pool })
}

func TestPools(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := setUpLifecycle(w)
	zone := w.Done(s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "rack-2"}))
	w.Done(s.Hosts.SetHostZone(ctx, w.Hosts[1], model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone}))
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	expect := func(pool string, count int) {
		t.Helper()
		if got := len(poolNodes(w, pool)); got != count {
			t.Fatalf("got %d nodes in pool %s, want %d", got, pool, count)
		}
		w.AuditHosts()
	}

	w.Done(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "db", Count: new(2), Flavor: "large", ZoneID: zone, Labels: map[string]string{"a": "b"},
		Taints: []model.Taint{{Key: "a", Value: "b", Effect: "NoSchedule"}, {Key: "c", Effect: "NoExecute"}}}))
	expect("db", 2)
	const flags = "--node-labels=a=b,pleiad.local/pool=db,topology.kubernetes.io/zone=rack-2 --register-with-taints=a=b:NoSchedule,c:NoExecute"
	for _, v := range poolNodes(w, "db") {
		registers := slices.ContainsFunc(controltest.Fetch(w, nodes.Plans, v.ID).Steps, func(s plan.Step) bool {
			return slices.ContainsFunc(s.Files, func(f plan.File) bool { return strings.Contains(string(f.Content), flags) })
		})
		if v.HostID != w.Hosts[1] || v.Flavor != "large" || !registers {
			t.Errorf("%s: got host %s, flavor %s and flags %t, want h2, large and %s", v.Name, v.Host, v.Flavor, registers, flags)
		}
	}

	refused := func(code model.Code) func(*model.Task, error) {
		return func(_ *model.Task, err error) { t.Helper(); controltest.Refused(t, err, code) }
	}
	refused(model.CodeNameTaken)(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "db"}))
	refused(model.CodeInvalidEntity)(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "master"}))
	refused(model.CodeQuotaError)(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "x", Count: new(4)}))
	refused(model.CodeFlavorNotFound)(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "x", Count: new(0), Flavor: "none"}))
	refused(model.CodeInvalidEntity)(s.Pools.ResizePool(ctx, id, "db", model.PoolResizeOperation{Count: new(3), Autoscaling: &model.Autoscaling{Max: 2}}))
	refused(model.CodePoolNotFound)(s.Pools.DeletePool(ctx, id, "x", false))
	refused(model.CodeInvalidEntity)(s.Pools.DeletePool(ctx, id, "workers", false))
	if _, err := s.Clusters.ResizeCluster(ctx, id, controltest.Workers(1)); !errors.Is(err, model.ErrorOf(model.CodeInvalidEntity)) ||
		!strings.Contains(err.Error(), "db has 2") {
		t.Errorf("got %v, want a refusal that names the other pool", err)
	}

	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.Workers(4)))
	expect("workers", 2)
	w.Done(s.Pools.ResizePool(ctx, id, "db", model.PoolResizeOperation{Autoscaling: &model.Autoscaling{Max: 1}}))
	expect("db", 1)
	w.Done(s.Pools.DeletePool(ctx, id, "db", false))
	expect("db", 0)
	empty := w.Done(s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "rack-3"}))
	w.Done(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "db", Count: new(0), ZoneID: empty}))
	refused(model.CodeContainerNotEmpty)(s.Hosts.DeleteZone(ctx, empty))
	w.Done(s.Pools.DeletePool(ctx, id, "db", false))
	w.Done(s.Hosts.DeleteZone(ctx, empty))
	if cl := controltest.Fetch(w, store.Clusters, id); len(cl.Pools) != 1 || cl.WorkerCount != 2 {
		t.Errorf("got pools %v and %d workers, want one pool of 2", cl.Pools, cl.WorkerCount)
	}
}

// observePods returns what a leader would observe with these empty workers, and with pending pods
// that each need a node.
func observePods(t *testing.T, workers []*model.VM, pending int) []plan.Observed {
	text := strings.Repeat("pod\tshop\tweb\t\t\t\tPending\tFalse\t\t\t\t\t\t\t"+`{"cpu":"600m"}`+"\n", pending)
	for _, v := range workers {
		text += fmt.Sprintf("node\t%s\t\t\t%s\tTrue\n", v.Name, `{"cpu":"1","memory":"1Gi","pods":"110"}`)
	}
	var zipped strings.Builder
	z := gzip.NewWriter(&zipped)
	if _, err := io.WriteString(z, text); errors.Join(err, z.Close()) != nil {
		t.Error("cannot compress the snapshot")
	}
	return []plan.Observed{{ID: "pods", Output: base64.StdEncoding.EncodeToString([]byte(zipped.String()))}}
}

func TestAutoscaling(t *testing.T) {
	t.Parallel()
	var observed atomic.Value
	observed.Store(observePods(t, nil, 5))
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Observe = func() []plan.Observed { return observed.Load().([]plan.Observed) }
	})
	s, ctx := w.Start(), t.Context()
	w.SetUp(s, controltest.Memory(5), "h1")
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	await := func(count int, reason string) {
		t.Helper()
		controltest.Await(w, store.Clusters, fmt.Sprintf("%d workers and the reason %q", count, reason), func() bool {
			cl := controltest.Fetch(w, store.Clusters, id)
			return cl.TaskID == "" && cl.WorkerCount == count && model.ConditionOf(cl.Conditions, model.ConditionAutoscaling).Reason == reason
		})
		w.AuditHosts()
	}

	// The quota allows three of the five nodes.
	w.Done(s.Pools.CreatePool(ctx, id, model.PoolCreateSpec{Name: "batch", Autoscaling: model.Autoscaling{Max: 9}}))
	await(3, string(model.CodeQuotaError))

	// A simulated node reports only when its plan changes.
	observed.Store(observePods(t, poolNodes(w, "batch"), 0))
	w.Done(s.Clusters.UpdateCluster(ctx, id, model.ClusterUpdateSpec{Egress: model.EgressUpdate{Proxy: &model.Proxy{HTTPProxy: "http://100.64.0.3:3128"}}}))
	await(3, "NodesIdle")

	// The idle time survives a restart.
	w.Stop()
	w.Clock.Advance(model.DefaultIdleSeconds * time.Second)
	s = w.Start()
	await(0, "Steady")

	w.Done(s.Pools.ResizePool(ctx, id, "batch", model.PoolResizeOperation{Autoscaling: &model.Autoscaling{}}))
	await(0, "")
}
