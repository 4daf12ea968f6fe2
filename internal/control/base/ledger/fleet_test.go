package ledger_test

import (
	"context"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// An unreachable host gets no nodes, even if it has the most free capacity.
func TestSilentHostGetsNoNodes(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.Host("h2", 512*controltest.GiB, nil)
	w.SetUp(s, controltest.Memory(100), "h1", "h2")
	w.Stop()
	stepper := w.Step()
	stepper.Silence("h2", w.Hosts[1])
	if _, err := stepper.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 2)); err != nil {
		t.Fatal(err)
	}
	vms, _, err := store.VMs.List(w.Store, store.Query{})
	if err != nil || len(vms) != 3 {
		t.Fatalf("got %d VMs, %v; want 3", len(vms), err)
	}
	for _, v := range vms {
		if v.HostID != w.Hosts[0] {
			t.Errorf("VM %s: got host %s, want h1", v.Name, v.Host)
		}
	}

	stepper.Silence("h1", w.Hosts[0])
	_, err = stepper.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("more", 0))
	if e := controltest.Refused(t, err, model.CodeInsufficientCapacity); !strings.Contains(e.Message, "2 do not answer") || e.Action == "" {
		t.Errorf("got %v, want it to report 2 unreachable hosts, with an action", e)
	}
	w.Fleet.Host("h2").SetDown(false)
	stepper.Check(w.Hosts[1])
	if _, err := stepper.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("more", 0)); err != nil {
		t.Error(err)
	}
	w.Audit()
}

// Placement accounts for datastore space that is used outside Pleiad.
func TestFullDatastore(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	free := func(bytes int64) {
		facts := sim.DefaultFacts(64, 64*controltest.GiB, controltest.GiB) // the default datastore is too small for a node
		facts.Datastores = append(facts.Datastores, model.HostDatastore{Name: "pool", Type: "sim", Capacity: 100 * controltest.GiB, Free: bytes})
		w.Fleet.AddHost("h1", facts)
	}
	free(controltest.GiB + controltest.GiB/2)
	w.SetUp(s, controltest.Memory(100), "h1")
	w.Stop()
	stepper := w.Step()
	stepper.Check(w.Hosts[0])
	_, err := stepper.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("demo", 0))
	if e := controltest.Refused(t, err, model.CodeNotEnoughDatastore); !strings.Contains(e.Message, "at most 1 GB free") {
		t.Errorf("got %v, want it to report at most 1 GB free", e)
	}
	free(model.RootDiskGB * controltest.GiB)
	stepper.Sessions.Drop(w.Hosts[0]) // free replaced the simulated host, so reconnect
	stepper.Check(w.Hosts[0])
	_, err = stepper.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("demo", 1))
	if e := controltest.Refused(t, err, model.CodeNotEnoughDatastore); !strings.Contains(e.Message, "after placing 1 other node") {
		t.Errorf("got %v, want it to report that only 1 node fits", e)
	}
	if _, err = stepper.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 0)); err != nil {
		t.Fatal(err)
	}
	w.Audit()

	// Reservations count even while the datastore still reports the space as free.
	free(100 * controltest.GiB)
	stepper.Sessions.Drop(w.Hosts[0])
	stepper.Check(w.Hosts[0])
	_, err = stepper.Clusters.CreateCluster(tasks.ForStaff(t.Context()), w.Project, controltest.ClusterSpec("more", 11)) // 13 nodes of 8 GB in total
	controltest.Refused(t, err, model.CodeNotEnoughDatastore)
	if _, err = stepper.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("more", 10)); err != nil {
		t.Error(err)
	}
	w.Audit()
}
