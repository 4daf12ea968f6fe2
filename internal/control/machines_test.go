package control_test

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// machinesWorld returns a running world whose only host, h1, is a cluster of three machines.
func machinesWorld(t *testing.T, change func(*controltest.World)) (*controltest.World, *controltest.Server) {
	w := controltest.New(t, change)
	facts := sim.DefaultFacts(64, 64*controltest.GiB, 1<<40)
	facts.Machines, facts.RestartsVMs, facts.LargestVM.Memory = 3, true, 4*controltest.GiB
	facts.Networks = append(facts.Networks, "storage")
	w.Fleet.AddHost("h1", facts)
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "h1")
	return w, s
}

func TestHostWithSeveralMachines(t *testing.T) {
	t.Parallel()
	w, s := machinesWorld(t, nil)
	ctx := t.Context()
	strict := controltest.WithMasters("strict", 3, 1)
	strict.AntiAffinity = model.StrictAntiAffinity
	a := w.Done(s.Clusters.CreateCluster(ctx, w.Project, strict))
	b := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("loose", 1)))
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "plain")))
	got := map[string]int{}
	for _, v := range w.Fleet.Host("h1").Specs() {
		got[v.Tenant+"/"+v.Project+"/"+v.Cluster+" "+v.Apart]++
		if want := v.Cluster == "strict"; v.StrictlyApart != want {
			t.Errorf("%s: got StrictlyApart %v, want %v", v.Name, v.StrictlyApart, want)
		}
	}
	want := map[string]int{
		"acme/web/strict " + a + "-master": 3, "acme/web/strict " + a + "-worker": 1,
		"acme/web/loose " + b + "-master": 1, "acme/web/loose ": 1, "acme/web/ ": 1,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got groups %v, want %v", got, want)
	}
	_, err := s.Clusters.ResizeCluster(ctx, a, controltest.Workers(4))
	controltest.Refused(t, err, model.CodeUnfulfillableAffinities)
	w.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor("huge", 5)))
	_, err = s.VMs.ResizeVM(ctx, vm, model.VMResizeOperation{Flavor: "huge"})
	controltest.Refused(t, err, model.CodeInsufficientCapacity)
}

func TestHostTaskSurvivesCrash(t *testing.T) {
	t.Parallel()
	w, s := machinesWorld(t, func(w *controltest.World) { w.Fleet.LongTasks = true })
	w.SetHook(func(ctx context.Context, call sim.Call, _ sim.Moment) error {
		if call.Op == "CreateVM" && !w.Repaired.Load() {
			<-ctx.Done()
		}
		return nil
	})
	task, err := s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "slow"))
	if err != nil {
		t.Fatal(err)
	}
	id := task.Entity.ID
	controltest.Await(w, store.VMs, "the host's task to be recorded", func() bool { return controltest.GetVM(w, id).HostTask != "" })
	w.Kill()
	w.Repaired.Store(true)
	w.Start()
	w.Done(task, nil)
	if got, left := w.Fleet.Host("h1").Specs()[0].Task, controltest.GetVM(w, id).HostTask; got != "create-"+id || left != "" {
		t.Errorf("got task %q in the driver and %q in the store, want the recorded one and none", got, left)
	}
}

func TestAdditionalSubnets(t *testing.T) {
	t.Parallel()
	w, s := machinesWorld(t, nil)
	ctx := t.Context()
	storage := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "storage", PortGroups: model.PortGroups{Names: []string{"storage"}},
		CIDR: "100.65.0.0/24", Gateway: "100.65.0.1", RangeStart: "100.65.0.10", RangeEnd: "100.65.0.12"}))
	before := w.Dump()
	spec := controltest.ClusterSpec("demo", 1)
	spec.AdditionalSubnetIDs = []string{storage, storage}
	_, err := s.Clusters.CreateCluster(ctx, w.Project, spec)
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	spec.AdditionalSubnetIDs = []string{storage}
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec))
	w.Done(s.Clusters.ResizeCluster(ctx, id, controltest.Workers(2)))
	for _, v := range w.Fleet.Host("h1").Specs() {
		if n := v.Networks; len(n) != 2 || n[1].Network != "storage" || !strings.HasPrefix(n[1].IPAddress, "100.65.0.") || n[1].Gateway != "" {
			t.Errorf("node %s: got networks %+v, want a second one in storage without a gateway", v.Name, n)
		}
	}
	_, err = s.Clusters.ResizeCluster(ctx, id, controltest.Workers(3))
	controltest.Refused(t, err, model.CodeInsufficientCapacity)
	w.Audit()
	w.Done(s.Clusters.DeleteCluster(ctx, id))
	controltest.Same(t, before, w.Dump())
}

// The hypervisor gets time to restart the node of a failed machine.
func TestRestartedNodeIsNotReplaced(t *testing.T) {
	t.Parallel()
	w, first := machinesWorld(t, nil)
	id := w.Done(first.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Stop()
	master, worker := controltest.ListNodes(w, id)[0], controltest.ListNodes(w, id)[1]
	s, host := w.Step(), w.Fleet.Host("h1")
	var unready string
	fail := func() {
		s.Nodes.Tracker.Heard(worker.ID, w.Clock.Now().UnixMilli())
		unready = worker.Name + " " + w.Clock.Now().Format(time.RFC3339)
		host.SetPower(worker.ID, hypervisor.Other, time.Time{})
	}
	expect := func(when string, after time.Duration, replaced int) {
		t.Helper()
		w.Clock.Advance(after)
		s.Check(w.Hosts[0])
		s.Nodes.Tracker.Heard(master.ID, w.Clock.Now().UnixMilli())
		view, err := s.Clusters.View(controltest.GetCluster(w, id))
		if err != nil {
			t.Fatal(err)
		}
		leader := view.NodeNamed(master.Name)
		leader.Report = new(*leader.Report)
		leader.Report.Observed = []plan.Observed{{ID: "not-ready", Output: unready}}
		if got := s.Clusters.Kinds.BuiltIn[model.Kubernetes].Decide(view).Replace; len(got) != replaced {
			t.Errorf("%s: got replacements %v, want %d", when, got, replaced)
		}
	}
	fail()
	expect("machine disconnected", 12*time.Minute, 0)
	host.SetPower(worker.ID, hypervisor.Running, w.Clock.Now())
	expect("just restarted", 0, 0)
	expect("still booting", 8*time.Minute, 0)
	host.SetPower(worker.ID, hypervisor.Running, w.Clock.Now())
	expect("keeps crashing", 8*time.Minute, 1)

	fail()
	expect("never restarted", 15*time.Minute, 1)

	fail()
	host.Remove(worker.ID)
	expect("deleted", time.Minute, 1)
}

func TestSlowMachineHasTimeToBoot(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	facts := sim.DefaultFacts(64, 64*controltest.GiB, 1<<40)
	facts.BootsSlowly = true
	w.Fleet.AddHost("h1", facts)
	first := w.Start()
	w.SetUp(first, controltest.Memory(100), "h1")
	id := w.Done(first.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Stop()
	master, worker, s := controltest.ListNodes(w, id)[0], controltest.ListNodes(w, id)[1], w.Step()
	s.Nodes.Tracker.Heard(worker.ID, w.Clock.Now().UnixMilli())
	unready := worker.Name + " " + w.Clock.Now().Format(time.RFC3339)
	for replaced, after := range []time.Duration{19 * time.Minute, 2 * time.Minute} {
		w.Clock.Advance(after)
		s.Nodes.Tracker.Heard(master.ID, w.Clock.Now().UnixMilli())
		view, err := s.Clusters.View(controltest.GetCluster(w, id))
		if err != nil {
			t.Fatal(err)
		}
		leader := view.NodeNamed(master.Name)
		leader.Report = new(*leader.Report)
		leader.Report.Observed = []plan.Observed{{ID: "not-ready", Output: unready}}
		if got := s.Clusters.Kinds.BuiltIn[model.Kubernetes].Decide(view).Replace; len(got) != replaced {
			t.Errorf("after %s more: got replacements %v, want %d", after, got, replaced)
		}
	}
}
