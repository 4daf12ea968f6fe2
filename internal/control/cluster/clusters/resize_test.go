package clusters_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// Scaling in removes the named workers first and releases their quota. A new worker takes the first
// free name.
func TestResizeIn(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 4)))
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op != "DeleteVM" || m != sim.Before {
			return nil
		}
		// The kind must see the node until its VM is deleted, or the task would finish early.
		cl, err := store.Clusters.Get(w.Store, id)
		if err != nil {
			return err
		}
		view, err := s.Clusters.View(cl)
		if err != nil || cl.State != model.ClusterResizing || !slices.ContainsFunc(view.Nodes, func(n kind.Node) bool { return n.VM.ID == call.ID }) {
			t.Errorf("deleting VM %s: got %s with %d nodes, %v; want RESIZING with the VM in the view", call.ID, cl.State, len(view.Nodes), err)
		}
		return nil
	})
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.ResizeWithout(2, "demo-worker-0")))
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	w.AuditHosts()
	if got := controltest.ListNodeNames(w, id); !slices.Equal(got, []string{"demo-master-0", "demo-worker-1", "demo-worker-2"}) {
		t.Errorf("got nodes %v, want the master and workers 1 and 2", got)
	}
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.Workers(3)))
	w.AuditHosts()
	if got := controltest.ListNodeNames(w, id); !slices.Equal(got, []string{"demo-master-0", "demo-worker-0", "demo-worker-1", "demo-worker-2"}) {
		t.Errorf("got nodes %v, want the master and workers 0 to 2", got)
	}
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.Workers(0)))
	w.AuditHosts()
	if got := controltest.ListNodeNames(w, id); !slices.Equal(got, []string{"demo-master-0"}) {
		t.Errorf("got nodes %v, want only the master", got)
	}
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A drain that waits for too long fails the resize and keeps the worker. The user can then force the resize or return
// to the old size.
func TestResizeInThatFails(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]func(model.ClusterResizeOperation) model.ClusterResizeOperation{
		"forced":   func(op model.ClusterResizeOperation) model.ClusterResizeOperation { op.Force = true; return op },
		"reverted": func(model.ClusterResizeOperation) model.ClusterResizeOperation { return controltest.Workers(2) },
	} {
		t.Run(name, func(t *testing.T) {
			const budget = "Cannot evict pod web-1 as it would violate the pod's disruption budget web"
			w := controltest.New(t, func(w *controltest.World) {
				w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, s plan.Step) error {
					if s.ID == "drain/demo-worker-1" && !slices.Contains(s.Command.Argv, "--disable-eviction") {
						return &simnode.Failure{Cause: "exit status 1", Log: budget}
					}
					return nil
				}
			})
			s := w.Start()
			w.SetUp(s, controltest.Memory(10), "h1")
			ctx := context.Background()
			id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
			op := controltest.Workers(1)
			task, err := s.Clusters.ResizeCluster(ctx, id, op)
			controltest.Await(w, nodes.Reports, "the drain to fail", func() bool {
				r, err := nodes.Reports.Get(w.Store, controltest.ListNodes(w, id)[0].ID)
				return err == nil && slices.ContainsFunc(r.Results, func(r plan.StepResult) bool { return r.State == plan.StepFailed })
			})
			controltest.AdvanceWithHeartbeats(w, s, id, model.DefaultDrainTimeout)
			e := controltest.FailedStep(t, w.Finished(task, err))
			if e.Code != model.CodeNodeStepFailed || e.Data["log"] != budget || e.Action == "" {
				t.Errorf("got %+v, want NodeStepFailed with the drain log and an action", e)
			}
			w.AuditHosts()
			op = next(op)
			w.Done(s.Clusters.ResizeCluster(ctx, id, op))
			w.AuditHosts()
			cl, err := store.Clusters.Get(w.Store, id)
			if err != nil || cl.State != model.ClusterReady || cl.WorkerCount != *op.NewWorkerCount || cl.ErrorReason != "" {
				t.Errorf("got cluster %+v, %v; want READY with %d workers", cl, err, *op.NewWorkerCount)
			}
			if got := controltest.ListNodeNames(w, id); len(got) != 1+*op.NewWorkerCount {
				t.Errorf("got nodes %v, want %d", got, 1+*op.NewWorkerCount)
			}
		})
	}
}

// A scaled-out cluster is equivalent to one created at that size.
func TestResizeOut(t *testing.T) {
	t.Parallel()
	reference := controltest.New(t, nil)
	s := reference.Start()
	reference.SetUp(s, controltest.Memory(10), "h1", "h2")
	reference.Done(s.Clusters.CreateCluster(context.Background(), reference.Project, controltest.ClusterSpec("demo", 4)))

	w := controltest.New(t, nil)
	s = w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Done(s.Clusters.ResizeCluster(context.Background(), id, controltest.Workers(3)))
	w.AuditHosts()
	n := 4
	w.Done(s.Clusters.ResizeCluster(context.Background(), id, model.ClusterResizeOperation{NewSlaveCount: &n}))
	w.AuditHosts()
	grown := controltest.DescribeOutcome(w)
	delete(grown, "task "+"RESIZE_CLUSTER")
	controltest.CheckOutcome(t, controltest.DescribeOutcome(reference), grown)

	// Spreading takes the existing nodes into account.
	vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: id})
	if err != nil {
		t.Fatal(err)
	}
	on := map[string]int{}
	for _, v := range vms {
		if v.Role != "master" {
			on[v.Host]++
		}
	}
	if on["h1"] != 2 || on["h2"] != 2 {
		t.Errorf("got workers by host %v, want 2 on each", on)
	}
	task := w.Finished(s.Clusters.ResizeCluster(context.Background(), id, controltest.Workers(4)))
	if task.State != model.TaskCompleted {
		t.Errorf("resizing to the current size: got task\n%s\nwant COMPLETED", controltest.Describe(task))
	}
	w.Done(s.Clusters.DeleteCluster(context.Background(), id))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

func TestResizeRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(5), "h1")
	ctx := context.Background()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
	before, tasks := w.Dump(), controltest.CountTasks(w)
	for name, c := range map[string]struct {
		id   string
		op   model.ClusterResizeOperation
		code model.Code
	}{
		"unknown":         {"nobody", controltest.Workers(3), model.CodeClusterNotFound},
		"without a count": {id, model.ClusterResizeOperation{}, model.CodeInvalidEntity},
		"too many":        {id, controltest.Workers(model.MaxWorkers + 1), model.CodeInvalidEntity},
		"negative count":  {id, controltest.Workers(-1), model.CodeInvalidEntity},
		"no such worker":  {id, controltest.ResizeWithout(1, "demo-worker-7"), model.CodeInvalidEntity},
		"names a master":  {id, controltest.ResizeWithout(1, "demo-master-0"), model.CodeInvalidEntity},
		"too many names":  {id, controltest.ResizeWithout(2, "demo-worker-1"), model.CodeInvalidEntity},
		"over quota":      {id, controltest.Workers(4), model.CodeQuotaError},
	} {
		_, err := s.Clusters.ResizeCluster(ctx, c.id, c.op)
		if e := model.AsError(err); err == nil || e.Code != c.code {
			t.Errorf("%s: got %v, want %s", name, err, c.code)
		}
	}
	controltest.Same(t, before, w.Dump())
	if n := controltest.CountTasks(w); n != tasks {
		t.Errorf("got %d new tasks, want 0", n-tasks)
	}
}

// Of several concurrent resizes, exactly one stays open, and the cluster can be deleted while it runs.
func TestConcurrentResizesAndDelete(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(30), "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	hold := make(chan struct{})
	w.SetHook(func(ctx context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "CreateVM" && m == sim.Before {
			select {
			case <-hold:
			case <-ctx.Done():
			}
		}
		return nil
	})
	var wg sync.WaitGroup
	var mu sync.Mutex
	var begun []*model.Task
	for n := range 8 {
		wg.Go(func() {
			task, err := s.Clusters.ResizeCluster(ctx, id, controltest.Workers(2+n))
			if err != nil {
				if code := model.AsError(err).Code; !slices.Contains([]model.Code{model.CodeStateError, model.CodeConcurrentTask}, code) {
					t.Error(err)
				}
				return
			}
			mu.Lock()
			defer mu.Unlock()
			begun = append(begun, task)
		})
	}
	wg.Wait()
	begun = slices.DeleteFunc(begun, func(task *model.Task) bool { return controltest.Fetch(w, store.Tasks, task.ID).State.Finished() })
	if len(begun) != 1 {
		t.Fatalf("got %d running resizes, want 1", len(begun))
	}
	w.Audit()
	// The deletion must cancel the blocked CreateVM calls.
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	close(hold)
	if e := controltest.FailedStep(t, w.Finished(begun[0], nil)); e.Code != model.CodeConcurrentTask {
		t.Errorf("got %+v, want ConcurrentTask", e)
	}
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}
