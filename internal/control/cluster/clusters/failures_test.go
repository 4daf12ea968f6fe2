package clusters_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// deleteFailedCluster checks that a cluster failed for the given reason, and that deleting it frees
// all its resources.
func deleteFailedCluster(w *controltest.World, s *controltest.Server, before map[string]string, clusterID string, reason string) {
	w.T.Helper()
	cl := controltest.GetCluster(w, clusterID)
	if cl.State != model.ClusterRecoverableError || !strings.Contains(cl.ErrorReason, reason) {
		w.T.Errorf("got cluster state %s with reason %q, want RECOVERABLE_ERROR with %q", cl.State, cl.ErrorReason, reason)
	}
	w.Audit()
	w.Done(s.Clusters.DeleteCluster(context.Background(), clusterID))
	w.AuditHosts()
	controltest.Same(w.T, before, w.Dump())
	if open := w.Unfinished(); open != "" {
		w.T.Errorf("got unfinished tasks %s, want none", open)
	}
}

func TestNodeThatNeverReports(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Boot = func(ctx context.Context, b bootstrap.Bootstrap) {
			if b.Hostname == "demo-worker-1" {
				<-ctx.Done()
			}
		}
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	before := w.Dump()
	task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2))
	if err != nil {
		t.Fatal(err)
	}
	var silent *model.VM
	controltest.Await(w, store.VMs, "the silent node to start", func() bool {
		for _, v := range controltest.ListNodes(w, task.Entity.ID) {
			if v.Name == "demo-worker-1" {
				silent = v
			}
		}
		return silent.State == model.VMStarted
	})
	controltest.Await(w, nodes.Reports, "the other nodes to finish their plans", func() bool {
		done := 0
		for _, v := range controltest.ListNodes(w, task.Entity.ID) {
			p, err1 := nodes.Plans.Get(w.Store, v.ID)
			r, err2 := nodes.Reports.Get(w.Store, v.ID)
			// Only a complete plan checks the cluster's DNS.
			if err1 == nil && err2 == nil && r.AllDone(*p) && r.Result("dns") != nil {
				done++
			}
		}
		return done == 2
	})
	w.Fleet.Host(silent.Host).WriteConsole(silent.ID, strings.Repeat("boot\n", 2000)+"Kernel panic - not syncing: \xff no init found\n")
	w.Clock.Advance(4 * time.Minute)
	controltest.TouchCluster(w, task.Entity.ID)
	if now, err := store.Tasks.Get(w.Store, task.ID); err != nil || now.State.Finished() {
		t.Fatalf("the task finished before the node's deadline, or cannot be read: %v", err)
	}
	w.Clock.Advance(2 * time.Minute)
	controltest.TouchCluster(w, task.Entity.ID)

	e := controltest.FailedStep(t, w.Finished(task, nil))
	if e.Code != model.CodeNodeNotReporting || !strings.Contains(e.Message, "demo-worker-1") || e.Data["node"] != "demo-worker-1" || e.Action == "" {
		t.Errorf("got %+v, want NodeNotReporting for demo-worker-1 with an action", e)
	}
	if log := e.Data["log"]; !strings.HasSuffix(log, "Kernel panic - not syncing:  no init found\n") || len(log) > clusters.ConsoleTail || len(log) < clusters.ConsoleTail-10 {
		t.Errorf("got a log of %d bytes ending in %q, want the console's last %d bytes", len(log), log[max(0, len(log)-60):], clusters.ConsoleTail)
	}
	deleteFailedCluster(w, s, before, task.Entity.ID, "demo-worker-1")
}

// A silent node fails the task even if its console log is unavailable.
func TestSilentNodeOnSilentHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Boot = func(ctx context.Context, _ bootstrap.Bootstrap) { <-ctx.Done() }
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 0))
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.VMs, "the VM to start", func() bool { return controltest.ListNodes(w, task.Entity.ID)[0].State == model.VMStarted })
	w.Fleet.Host("h1").SetDown(true)
	w.Clock.Advance(6 * time.Minute)
	controltest.TouchCluster(w, task.Entity.ID)
	e := controltest.FailedStep(t, w.Finished(task, nil))
	if _, ok := e.Data["log"]; e.Code != model.CodeNodeNotReporting || ok {
		t.Errorf("got %+v, want NodeNotReporting without a log", e)
	}
}

func TestStepThatFails(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Do = func(_ context.Context, b bootstrap.Bootstrap, s plan.Step) error {
			if b.Hostname == "demo-master-0" && s.ID == "init" {
				return &simnode.Failure{Cause: "exit status 1", Log: "etcd: no space left on device"}
			}
			return nil
		}
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	before := w.Dump()
	task := w.Finished(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2)))
	e := controltest.FailedStep(t, task)
	if e.Code != model.CodeNodeStepFailed || e.Data["log"] != "etcd: no space left on device" || e.Data["node"] != "demo-master-0" ||
		!strings.Contains(e.Message, "exit status 1") || e.Action == "" {
		t.Errorf("got %+v, want NodeStepFailed for demo-master-0 with the cause, the log and an action", e)
	}
	deleteFailedCluster(w, s, before, task.Entity.ID, "exit status 1")
}

func TestStepSucceedsOnRetry(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		failures := make(chan struct{}, 3)
		w.Nodes.Do = func(_ context.Context, _ bootstrap.Bootstrap, s plan.Step) error {
			select {
			case failures <- struct{}{}:
				return &simnode.Failure{Cause: "not yet"}
			default:
				return nil
			}
		}
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.AuditHosts()
}

// If a VM cannot be created, the task fails with the host's error. Untyped errors are not exposed.
func TestVMCreationFails(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cause   error
		advance time.Duration
		code    model.Code
	}{
		"permanent error":   {model.Errorf(model.CodeUnsupported, "feature not supported"), 0, model.CodeUnsupported},
		"deadline exceeded": {model.Errorf(model.CodeHypervisorError, "host is overloaded"), hosts.CreateDeadline + time.Minute, model.CodeHypervisorError},
		"untyped error":     {errors.New("secret driver detail"), hosts.CreateDeadline + time.Minute, model.CodeInternalError},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := controltest.New(t, nil)
			s := w.Start()
			w.SetUp(s, controltest.Memory(10), "h1", "h2")
			before := w.Dump()
			w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
				if call.Op == "CreateVM" && m == sim.Before {
					return c.cause
				}
				return nil
			})
			task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1))
			if err != nil {
				t.Fatal(err)
			}
			if c.advance > 0 {
				controltest.Await(w, store.Tasks, "the task to report the host's error", func() bool {
					now, err := store.Tasks.Get(w.Store, task.ID)
					return err == nil && strings.Contains(now.Steps[1].Progress, model.AsError(c.cause).Message)
				})
			}
			w.Clock.Advance(c.advance)
			ended := w.Finished(task, nil)
			e := controltest.FailedStep(t, ended)
			if e.Code != c.code || !strings.Contains(e.Message, "on host h") || strings.Contains(e.Message, "secret") {
				t.Errorf("got %+v, want %s naming the host, without driver details", e, c.code)
			}
			if ended.Steps[1].State != model.TaskError {
				t.Errorf("got task\n%s\nwant the error in step CREATE_VM", controltest.Describe(ended))
			}
			w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
			deleteFailedCluster(w, s, before, task.Entity.ID, model.AsError(c.cause).Message)
		})
	}
}

// Deleting a cluster during its creation fails the create task and leaks nothing.
func TestDeleteWhileCreating(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Boot = func(ctx context.Context, _ bootstrap.Bootstrap) { <-ctx.Done() }
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	before := w.Dump()
	task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2))
	if err != nil {
		t.Fatal(err)
	}
	w.Done(s.Clusters.DeleteCluster(context.Background(), task.Entity.ID))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
	if e := controltest.FailedStep(t, w.Finished(task, nil)); e.Code != model.CodeConcurrentTask {
		t.Errorf("got %+v, want ConcurrentTask", e)
	}
}

// A deletion reports that it is waiting for an unreachable host, and finishes when the host returns.
func TestDeleteWaitsForUnreachableHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Fleet.Host("h1").SetDown(true)
	task, err := s.Clusters.DeleteCluster(context.Background(), id)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to report the unreachable host", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "host h1 does not answer")
	})
	if _, err = s.Clusters.DeleteCluster(context.Background(), id); !errors.Is(err, model.ErrorOf(model.CodeStateError)) {
		t.Errorf("second delete: got %v, want StateError", err)
	}
	w.Fleet.Host("h1").SetDown(false)
	w.Done(task, nil)
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// Nodes that were placed on a host that has just died are created on another host.
func TestCreateOnDeadHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2")
	w.Fleet.Host("h1").SetDown(true)
	task, err := s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 3))
	if err != nil {
		t.Fatal(err)
	}
	id := task.Entity.ID
	controltest.Await(w, store.Hosts, "h1 to be marked unreachable", func() bool {
		h, err := store.Hosts.Get(w.Store, w.Hosts[0])
		return err == nil && !h.Answers()
	})
	controltest.Await(w, store.VMs, "the VMs on h2 to start", func() bool {
		for _, v := range controltest.ListNodes(w, id) {
			if v.Host == "h2" && v.State != model.VMStarted {
				return false
			}
		}
		return true
	})
	w.Clock.Advance(vms.StrandedAfter)
	controltest.TouchCluster(w, id)
	// The VMs that may exist on h1 must become orphans before the task can finish.
	controltest.Await(w, store.VMs, "the VM deletions on h1 to fail", func() bool {
		old, tried := 0, 0
		for _, v := range controltest.ListNodes(w, id) {
			if v.Host == "h1" {
				if old++; model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time != 0 {
					tried++
				}
			}
		}
		return old > 0 && old == tried
	})
	w.Clock.Advance(hosts.OrphanAfter)
	w.Done(task, nil)
	for _, v := range controltest.ListNodes(w, id) {
		if v.Host != "h2" {
			t.Errorf("%s: got host %s, want h2", v.Name, v.Host)
		}
	}
	w.Audit()
}
