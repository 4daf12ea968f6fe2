package control_test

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

func controlPlane(n int) model.ClusterResizeOperation {
	return model.ClusterResizeOperation{NewControlPlaneCount: &n}
}

// withMasters returns a cluster spec with the given node counts.
func withMasters(name string, masters, workers int) model.ClusterCreateSpec {
	spec := controltest.ClusterSpec(name, workers)
	spec.ControlPlaneCount = &masters
	return spec
}

// loseNode deletes a node's VM directly on its host and advances the clock until the node counts as
// lost. It returns the VM's ID.
func loseNode(w *controltest.World, s *controltest.Server, clusterID, name string) string {
	w.T.Helper()
	i := slices.IndexFunc(listNodes(w, clusterID), func(v *model.VM) bool { return v.Name == name })
	lost := listNodes(w, clusterID)[i]
	if !w.Fleet.Host(lost.Host).Remove(lost.ID) {
		w.T.Fatalf("%s is not on host %s", name, lost.Host)
	}
	<-w.Nodes.Ended(lost.ID)
	w.Done(s.Hosts.SyncHost(context.Background(), lost.HostID))
	controltest.Await(w, store.VMs, "the VM to be marked missing", func() bool {
		v, err := store.VMs.Get(w.Store, lost.ID)
		return err == nil && model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False"
	})
	advanceWithHeartbeats(w, s, clusterID, 61*time.Second, lost.ID)
	return lost.ID
}

// triggerHostCheck suspends and resumes a host, which makes the controller check it.
func triggerHostCheck(w *controltest.World, s *controltest.Server, hostID string) {
	w.T.Helper()
	w.Done(s.Hosts.SuspendHost(context.Background(), hostID))
	w.Done(s.Hosts.ResumeHost(context.Background(), hostID))
}

// advanceWithHeartbeats advances the clock, then sends a heartbeat for every node of the cluster
// except the silent ones.
func advanceWithHeartbeats(w *controltest.World, s *controltest.Server, clusterID string, d time.Duration, silent ...string) {
	w.T.Helper()
	for _, v := range listNodes(w, clusterID) {
		if !slices.Contains(silent, v.ID) { // or the controller could see it as silent for a moment
			s.Nodes.Tracker.Heard(v.ID, w.Clock.Now().Add(d).UnixMilli())
		}
	}
	w.Clock.Advance(d)
	for _, v := range listNodes(w, clusterID) {
		if !slices.Contains(silent, v.ID) {
			if err := s.Nodes.Heartbeat(context.Background(), v.ID); err != nil && !errors.Is(err, model.ErrorOf(model.CodeVMNotFound)) {
				w.T.Fatal(err)
			}
		}
	}
	touchCluster(w, clusterID)
}

// awaitHealthy waits until a cluster has the given number of ready nodes and none of the VMs listed in
// without.
func awaitHealthy(w *controltest.World, clusterID string, nodes int, without ...string) {
	w.T.Helper()
	exist := func() bool {
		vms := listNodes(w, clusterID)
		return len(vms) == nodes && !slices.ContainsFunc(vms, func(v *model.VM) bool { return slices.Contains(without, v.ID) || v.Deleting })
	}
	controltest.Await(w, store.VMs, "exactly the wanted VMs to exist", exist)
	controltest.Await(w, store.Clusters, "all nodes to be ready", func() bool {
		ready := model.ConditionOf(getCluster(w, clusterID).Conditions, "DNSReady")
		return exist() && ready.Status == "True" && strings.HasPrefix(ready.Message, fmt.Sprintf("%d of %d", nodes, nodes))
	})
	controltest.Await(w, store.VMs, "surplus VMs to be deleted", func() bool { return len(listNodes(w, clusterID)) == nodes })
}

// Workers and masters whose VMs are deleted directly on the host are replaced. The cluster stays READY
// and needs no extra quota.
func TestDeletedNodesAreReplaced(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1", "h2", "h3") // exactly what the cluster needs
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, withMasters("demo", 3, 2)))
	reserved := controltest.Parse(w, getCluster(w, id).Reserved)
	for _, name := range []string{"demo-worker-0", "demo-master-0", "demo-master-1", "demo-master-2"} {
		awaitHealthy(w, id, 5, loseNode(w, s, id, name))
		if cl := getCluster(w, id); cl.State != model.ClusterReady || !controltest.Equal(controltest.Parse(w, cl.Reserved), reserved) {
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
	silent := listNodes(w, id)[2]
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error { // a sweep would start the node again
		if c.Op == "StartVM" && c.ID == silent.ID {
			return errors.New("it does not start")
		}
		return nil
	})
	w.Fleet.Host(silent.Host).PowerOff(silent.ID)
	<-w.Nodes.Ended(silent.ID)
	for range 3 {
		advanceWithHeartbeats(w, s, id, 10*time.Minute, silent.ID)
		controltest.Await(w, store.Clusters, "the cluster to report a silent node", func() bool {
			return model.ConditionOf(getCluster(w, id).Conditions, "NodesReady").Reason == "NodeSilent"
		})
	}
	if v, err := store.VMs.Get(w.Store, silent.ID); err != nil || v.Deleting || v.PowerOff || len(listNodes(w, id)) != 3 {
		t.Errorf("got node %+v, %v and %d nodes; want it untouched and 3 nodes", v, err, len(listNodes(w, id)))
	}
	// The controller asks the leader which nodes are NotReady. Add the answer to the leader's report.
	leader := listNodes(w, id)[0].ID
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
	awaitHealthy(w, id, 3, silent.ID)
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
	worker := listNodes(w, id)[1]
	w.Fleet.Host("h1").Remove(worker.ID)
	<-w.Nodes.Ended(worker.ID)
	triggerHostCheck(w, s, w.Hosts[0])
	controltest.Await(w, store.VMs, "the VM to be marked missing", func() bool {
		v, err := store.VMs.Get(w.Store, worker.ID)
		return err == nil && model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False"
	})
	advanceWithHeartbeats(w, s, id, 2*time.Minute, worker.ID)
	controltest.Await(w, store.Clusters, "the cluster to report the memory shortage", func() bool {
		c := model.ConditionOf(getCluster(w, id).Conditions, model.ConditionNodesReplaced)
		return c.Status == "False" && strings.Contains(c.Message, "demo-worker-0 cannot be replaced") && strings.Contains(c.Message, "memory")
	})
	w.Host("h2", 64*controltest.GiB, nil)
	w.Hosts = append(w.Hosts, w.Done(s.Hosts.CreateHost(context.Background(), controltest.HostSpec("h2"))))
	touchCluster(w, id)
	awaitHealthy(w, id, 2, worker.ID)
	if c := model.ConditionOf(getCluster(w, id).Conditions, model.ConditionNodesReplaced); c.Status != "True" || !strings.Contains(c.Message, "demo-worker-1 replaces demo-worker-0") {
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
		w.Done(s.Clusters.ResizeCluster(ctx, id, controlPlane(n)))
		w.AuditHosts()
		cl := getCluster(w, id)
		if cl.State != model.ClusterReady || cl.ControlPlane.Count != n || len(listNodes(w, id)) != n+1 {
			t.Fatalf("got %s with %d nodes and control plane %+v, want READY with %d masters and a worker", cl.State, len(listNodes(w, id)), cl.ControlPlane, n)
		}
		want := float64(2*n + 1)
		if got := controltest.Parse(w, cl.Reserved)["vm.memory"].String(); got != fmt.Sprintf("%g GB", want) {
			t.Errorf("%d masters: got %s reserved, want %g GB", n, got, want)
		}
	}
	for _, n := range []int{2, 0, 7} {
		if _, err := s.Clusters.ResizeCluster(ctx, id, controlPlane(n)); err == nil {
			t.Errorf("resizing to %d masters succeeded, want an error", n)
		}
	}
	both := controlPlane(3)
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
	several := w.Done(s.Clusters.CreateCluster(ctx, w.Project, withMasters("several", 3, 2)))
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
	touchCluster(w, lone)
	touchCluster(w, several)
	if done := w.Finished(task, nil); done.State != model.TaskCompleted {
		t.Fatalf("got task\n%s\nwant COMPLETED", controltest.Describe(done))
	}
	if h, err := store.Hosts.Get(w.Store, w.Hosts[0]); err != nil || h.State != model.HostMaintenance || len(w.Fleet.Host("h1").Specs()) > 0 {
		t.Errorf("got host %+v, %v; want it empty and in maintenance", h, err)
	}
	for id, nodes := range map[string]int{lone: 2, several: 5} {
		awaitHealthy(w, id, nodes)
		if cl := getCluster(w, id); cl.State != model.ClusterReady {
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
	failedStep(t, w.Finished(task, nil))
	for _, v := range append(listNodes(w, lone), listNodes(w, several)...) {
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
	w.Done(s.Tenancy.CreateFlavor(ctx, persistentFlavor))
	spec := diskSpec("data", 5)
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
		vms := listNodes(w, id)
		return len(vms) == 0 || model.ConditionOf(vms[0].Conditions, hosts.ConditionDeleted).Time != 0
	})
	w.Clock.Advance(hosts.OrphanAfter)
	w.Done(deletion, err)
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	failedStep(t, w.Finished(task, nil))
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
			e := failedStep(t, task)
			if e.Action == "" {
				t.Errorf("got %+v, want an error with an action", e)
			}
			id := task.Entity.ID
			if cl := getCluster(w, id); cl.State != model.ClusterRecoverableError || cl.TaskID != "" {
				t.Errorf("got cluster %+v, want RECOVERABLE_ERROR without a task", cl)
			}
			w.Repaired.Store(true)
			w.Done(s.Clusters.ResumeCluster(ctx, id))
			if cl := getCluster(w, id); cl.State != model.ClusterReady || cl.ErrorReason != "" {
				t.Errorf("got cluster %+v, want READY without an error", cl)
			}
			awaitHealthy(w, id, 3)
			w.AuditHosts()
			_, err := s.Clusters.ResumeCluster(ctx, id)
			controltest.Refused(t, err, model.CodeStateError)
			w.Done(s.Clusters.DeleteCluster(ctx, id))
			w.AuditHosts()
			controltest.Same(t, before, w.Dump())
		})
	}
}
