package clusters_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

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

// Workers and masters whose VMs are deleted directly on the host are replaced. The cluster stays READY
// and needs no extra quota.
func TestDeletedNodesAreReplaced(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1", "h2", "h3") // exactly what the cluster needs
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithMasters("demo", 3, 2)))
	reserved := controltest.Parse(w, controltest.GetCluster(w, id).Reserved)
	for _, name := range []string{"demo-worker-0", "demo-master-0", "demo-master-1", "demo-master-2"} {
		controltest.AwaitHealthy(w, id, 5, controltest.LoseNode(w, s, id, name))
		if cl := controltest.GetCluster(w, id); cl.State != model.ClusterReady ||
			!controltest.Equal(controltest.Parse(w, cl.Reserved), reserved) {
			t.Errorf("after losing %s: got %s with reservation %v, want READY with %v", name, cl.State, cl.Reserved, reserved)
		}
		w.AuditHosts()
	}
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A silent node is replaced only if Kubernetes also reports it as NotReady.
func TestSilentNodeStays(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2)))
	silent := controltest.ListNodes(w, id)[2]
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error { // a sweep would start the node again
		if c.Op == "StartVM" && c.ID == silent.ID {
			return errors.New("it does not start")
		}
		return nil
	})
	w.Fleet.Host(silent.Host).PowerOff(silent.ID)
	<-w.Nodes.Ended(silent.ID)
	for range 3 {
		controltest.AdvanceWithHeartbeats(w, s, id, 10*time.Minute, silent.ID)
		controltest.Await(w, store.Clusters, "the cluster to report a silent node", func() bool {
			return model.ConditionOf(controltest.GetCluster(w, id).Conditions, "NodesReady").Reason == "NodeSilent"
		})
	}
	if v, err := store.VMs.Get(w.Store, silent.ID); err != nil || v.Deleting || v.PowerOff || len(controltest.ListNodes(w, id)) != 3 {
		t.Errorf("got node %+v, %v and %d nodes; want it untouched and 3 nodes", v, err, len(controltest.ListNodes(w, id)))
	}
	// The controller asks the leader which nodes are NotReady. Add the answer to the leader's report.
	leader := controltest.ListNodes(w, id)[0].ID
	var report plan.Report
	controltest.Await(w, nodes.Reports, "the leader to receive the not-ready query", func() bool {
		p, err1 := nodes.Plans.Get(w.Store, leader)
		r, err2 := nodes.Reports.Get(w.Store, leader)
		asked := func(o plan.Observation) bool { return o.ID == "not-ready" }
		if err1 != nil || err2 != nil || !slices.ContainsFunc(p.Observe, asked) || r.PlanHash != p.Hash() {
			return false
		}
		report = *r
		return true
	})
	report.Observed = []plan.Observed{{ID: "not-ready", Output: silent.Name + "\n"}}
	if err := s.Report(context.Background(), leader, report); err != nil {
		t.Fatal(err)
	}
	controltest.AwaitHealthy(w, id, 3, silent.ID)
	w.AuditHosts()
}

// A replacement waits for capacity, and a cluster condition reports the shortage.
func TestReplacementWaitsForCapacity(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h1", 3*controltest.GiB, nil)
	w.SetUp(s, controltest.Memory(10), "h1")
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	worker := controltest.ListNodes(w, id)[1]
	w.Fleet.Host("h1").Remove(worker.ID)
	<-w.Nodes.Ended(worker.ID)
	controltest.TriggerHostCheck(w, s, w.Hosts[0])
	controltest.Await(w, store.VMs, "the VM to be marked missing", func() bool {
		v, err := store.VMs.Get(w.Store, worker.ID)
		return err == nil && model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False"
	})
	controltest.AdvanceWithHeartbeats(w, s, id, 2*time.Minute, worker.ID)
	controltest.Await(w, store.Clusters, "the cluster to report the memory shortage", func() bool {
		c := model.ConditionOf(controltest.GetCluster(w, id).Conditions, model.ConditionNodesReplaced)
		return c.Status == "False" && strings.Contains(c.Message, "demo-worker-0 cannot be replaced") && strings.Contains(c.Message, "memory")
	})
	w.Host("h2", 64*controltest.GiB, nil)
	w.Hosts = append(w.Hosts, w.Done(s.Hosts.CreateHost(context.Background(), controltest.HostSpec("h2"))))
	controltest.TouchCluster(w, id)
	controltest.AwaitHealthy(w, id, 2, worker.ID)
	if c := model.ConditionOf(controltest.GetCluster(w, id).Conditions, model.ConditionNodesReplaced); c.Status != "True" ||
		!strings.Contains(c.Message, "demo-worker-1 replaces demo-worker-0") {
		t.Errorf("got condition %+v, want True with demo-worker-1 replacing demo-worker-0", c)
	}
	w.AuditHosts()
}

// A control plane can grow and shrink, and the cluster's reservation follows.
func TestControlPlaneResize(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1", "h2", "h3")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	for _, n := range []int{3, 5, 3, 1} {
		w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.ControlPlane(n)))
		w.AuditHosts()
		cl := controltest.GetCluster(w, id)
		if cl.State != model.ClusterReady || cl.ControlPlane.Count != n || len(controltest.ListNodes(w, id)) != n+1 {
			t.Fatalf("got %s with %d nodes and control plane %+v, want READY with %d masters and a worker", cl.State, len(controltest.ListNodes(w, id)), cl.ControlPlane, n)
		}
		want := float64(2*n + 1)
		if got := controltest.Parse(w, cl.Reserved)["vm.memory"].String(); got != fmt.Sprintf("%g GB", want) {
			t.Errorf("%d masters: got %s reserved, want %g GB", n, got, want)
		}
	}
	for _, n := range []int{2, 0, 7} {
		if _, err := s.Clusters.ResizeCluster(ctx, id, controltest.ControlPlane(n)); err == nil {
			t.Errorf("resizing to %d masters succeeded, want an error", n)
		}
	}
	both := controltest.ControlPlane(3)
	both.NewWorkerCount = both.NewControlPlaneCount
	_, err := s.Clusters.ResizeCluster(ctx, id, both)
	controltest.Refused(t, err, model.CodeInvalidEntity)
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// Entering maintenance evacuates every node from a host, even a cluster's only master.
func TestHostMaintenance(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	lone := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("lone", 1)))
	several := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.WithMasters("several", 3, 2)))
	task, err := s.Hosts.EnterMaintenance(ctx, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	// There is no other host yet.
	controltest.Await(w, store.Tasks, "the task to report the shortage", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "cannot be replaced")
	})
	_, err = s.Hosts.EnterMaintenance(ctx, w.Hosts[0])
	controltest.Refused(t, err, model.CodeConcurrentTask)
	for _, name := range []string{"h2", "h3"} {
		w.Host(name, 64*controltest.GiB, nil)
		w.Hosts = append(w.Hosts, w.Done(s.Hosts.CreateHost(ctx, controltest.HostSpec(name))))
	}
	controltest.TouchCluster(w, lone)
	controltest.TouchCluster(w, several)
	if done := w.Finished(task, nil); done.State != model.TaskCompleted {
		t.Fatalf("got task\n%s\nwant COMPLETED", controltest.Describe(done))
	}
	if h, err := store.Hosts.Get(w.Store, w.Hosts[0]); err != nil || h.State != model.HostMaintenance || len(w.Fleet.Host("h1").Specs()) > 0 {
		t.Errorf("got host %+v, %v; want it empty and in maintenance", h, err)
	}
	for id, nodes := range map[string]int{lone: 2, several: 5} {
		controltest.AwaitHealthy(w, id, nodes)
		if cl := controltest.GetCluster(w, id); cl.State != model.ClusterReady {
			t.Errorf("cluster %s: got %s, want READY", cl.Name, cl.State)
		}
	}
	w.AuditHosts()
	_, err = s.Hosts.SuspendHost(ctx, w.Hosts[0])
	controltest.Refused(t, err, model.CodeStateError)
	w.Done(s.Hosts.ExitMaintenance(ctx, w.Hosts[0]))

	// Canceling an evacuation leaves the remaining nodes in place.
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if call.Op == "CreateVM" && m == sim.Before {
			return model.Errorf(model.CodeHypervisorError, "injected failure")
		}
		return nil
	})
	task, err = s.Hosts.EnterMaintenance(ctx, w.Hosts[1])
	if err != nil {
		t.Fatal(err)
	}
	w.Done(s.Hosts.ExitMaintenance(ctx, w.Hosts[1]))
	controltest.FailedStep(t, w.Finished(task, nil))
	for _, v := range append(controltest.ListNodes(w, lone), controltest.ListNodes(w, several)...) {
		if v.Leaving && !v.Deleting && len(v.Cost) > 0 {
			t.Errorf("%s is still marked as leaving after the evacuation was canceled", v.Name)
		}
	}
}

// A persistent disk keeps its host from entering maintenance.
func TestMaintenanceOfHostWithDisk(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	ctx := context.Background()
	w.Done(s.Tenancy.CreateFlavor(ctx, controltest.PersistentFlavor))
	spec := controltest.DiskSpec("data", 5)
	spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, spec))
	task, err := s.Hosts.EnterMaintenance(ctx, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to report the remaining disk", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "disk data stays")
	})
	w.Done(s.Disks.DeleteDisk(ctx, disk))
	w.Done(task, nil)
}

// Deleting a dead host fails its pending evacuation task.
func TestDeletedHostEndsEvacuation(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	w.Fleet.Host("h1").SetDown(true)
	task, err := s.Hosts.EnterMaintenance(ctx, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	deletion, err := s.Clusters.DeleteCluster(ctx, id)
	controltest.Await(w, store.VMs, "the VM deletion to be attempted", func() bool {
		vms := controltest.ListNodes(w, id)
		return len(vms) == 0 || model.ConditionOf(vms[0].Conditions, hosts.ConditionDeleted).Time != 0
	})
	w.Clock.Advance(hosts.OrphanAfter)
	w.Done(deletion, err)
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	controltest.FailedStep(t, w.Finished(task, nil))
}

// Resuming a failed cluster continues from the failed step, and replaces VMs that could not be
// created.
func TestResume(t *testing.T) {
	t.Parallel()
	var broken atomic.Pointer[string] // the host on which CreateVM fails
	fails := map[string]func(w *controltest.World){
		"step": func(w *controltest.World) {
			w.Nodes.Do = func(_ context.Context, b bootstrap.Bootstrap, s plan.Step) error {
				if b.Hostname == "demo-master-0" && s.ID == "init" && !w.Repaired.Load() {
					return &simnode.Failure{Cause: "exit status 1", Log: "no space left"}
				}
				return nil
			}
		},
		"vm": func(w *controltest.World) {
			w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
				if call.Op == "CreateVM" && m == sim.Before && !w.Repaired.Load() {
					broken.CompareAndSwap(nil, &call.Host)
					if call.Host == *broken.Load() {
						return model.Errorf(model.CodeUnsupported, "feature not supported").WithAction("use another host")
					}
				}
				return nil
			})
		},
	}
	for name, fail := range fails {
		t.Run(name, func(t *testing.T) {
			w := controltest.New(t, nil)
			s := w.Start()
			w.SetUp(s, controltest.Memory(10), "h1", "h2")
			ctx := context.Background()
			before := w.Dump()
			fail(w)
			task := w.Finished(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
			e := controltest.FailedStep(t, task)
			if e.Action == "" {
				t.Errorf("got %+v, want an error with an action", e)
			}
			id := task.Entity.ID
			if cl := controltest.GetCluster(w, id); cl.State != model.ClusterRecoverableError || cl.TaskID != "" {
				t.Errorf("got cluster %+v, want RECOVERABLE_ERROR without a task", cl)
			}
			w.Repaired.Store(true)
			w.Done(s.Clusters.ResumeCluster(ctx, id))
			if cl := controltest.GetCluster(w, id); cl.State != model.ClusterReady || cl.ErrorReason != "" {
				t.Errorf("got cluster %+v, want READY without an error", cl)
			}
			controltest.AwaitHealthy(w, id, 3)
			w.AuditHosts()
			_, err := s.Clusters.ResumeCluster(ctx, id)
			controltest.Refused(t, err, model.CodeStateError)
			w.Done(s.Clusters.DeleteCluster(ctx, id))
			w.AuditHosts()
			controltest.Same(t, before, w.Dump())
		})
	}
}
