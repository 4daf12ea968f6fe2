package orphans_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A cluster can be deleted while one of its hosts is down. The VMs on that host remain as orphans
// until it returns.
func TestDeleteOrphansVMsOnDeadHost(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(4), "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
	w.Fleet.Host("h1").SetDown(true)
	task, err := s.Clusters.DeleteCluster(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to report the unreachable host", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "host h1 does not answer")
	})
	// OrphanAfter counts from each VM's first failed deletion.
	controltest.Await(w, store.VMs, "the VM deletions to fail", func() bool {
		return !slices.ContainsFunc(controltest.ListNodes(w, id), func(v *model.VM) bool {
			return model.ConditionOf(v.Conditions, hosts.ConditionDeleted).Time == 0
		})
	})
	w.Clock.Advance(hosts.OrphanAfter)
	w.Done(task, nil)
	w.Audit()
	left := controltest.ListOrphans(w)
	if len(left) == 0 || len(left) == 3 {
		t.Fatalf("got %d orphans, want 1 or 2 (the nodes on h1)", len(left))
	}
	taken := map[string]bool{}
	for _, o := range left {
		if o.Host != "h1" || o.Cause != model.OrphanNotDeleted || o.Error == nil || o.Error.Code != model.CodeHostUnreachable {
			t.Errorf("got orphan %+v, want a failed deletion on h1 with HostUnreachable", o)
		}
		taken[o.VM.Networks[0].IPAddress] = true
	}
	// The name and the quota are free; the orphans' addresses are not.
	again := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
	vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: again})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range vms {
		if v.Host != "h2" || taken[v.Networks[0].IPAddress] {
			t.Errorf("node %s: got host %s and address %s, want h2 and an address that no orphan has", v.Name, v.Host, v.Networks[0].IPAddress)
		}
	}
	w.Done(s.Clusters.DeleteCluster(ctx, again))
	w.Stop()
	stepper := w.Step()
	stepper.Check(w.Hosts[0]) // h1 is still down
	if len(controltest.ListOrphans(w)) != len(left) {
		t.Errorf("got %d orphans while the host is down, want %d", len(controltest.ListOrphans(w)), len(left))
	}
	w.Fleet.Host("h1").SetDown(false)
	stepper.Check(w.Hosts[0])
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A VM that has this installation's tag but no record becomes an orphan, and is removed after the
// grace period. Other owners' VMs are left alone.
func TestSweepOfUnknownVMs(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	cluster := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Stop()
	before := w.Dump()
	stepper := w.Step()
	h, err := store.Hosts.Get(w.Store, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	d, err := stepper.Sessions.Driver(context.Background(), h)
	if err != nil {
		t.Fatal(err)
	}
	createVM := func(id, owner string) {
		t.Helper()
		if _, err := d.CreateVM(context.Background(), hypervisor.VMSpec{ID: id, Name: id, ImageID: w.Image, Owner: owner,
			Resources: model.Capacity{MilliCPU: 1, Memory: 1, Disk: 1}}); err != nil {
			t.Fatal(err)
		}
	}
	createVM("lost", w.ID.ID)
	createVM("others", "another installation")
	w.Fleet.Host("h1").AddForeign("foreign")
	has := func(id string) bool {
		return slices.ContainsFunc(w.Fleet.Host("h1").Specs(), func(s hypervisor.VMSpec) bool { return s.ID == id })
	}

	stepper.Check(h.ID)
	if o := controltest.ListOrphans(w); len(o) != 1 || o[0].ID != "lost" || o[0].Cause != model.OrphanUnknown || o[0].RemoveAfter <= o[0].Since {
		t.Fatalf("got orphans %+v, want only the unknown VM, with a grace period", o)
	}
	if !has("lost") {
		t.Error("the unknown VM was removed before the grace period ended")
	}
	w.Clock.Advance(orphans.Grace)
	stepper.Check(h.ID)
	if has("lost") {
		t.Error("the unknown VM still exists after the grace period")
	}
	if !has("others") || !slices.Contains(w.Fleet.Host("h1").Foreign(), "foreign") {
		t.Error("another owner's VM was removed")
	}
	controltest.Same(t, before, w.Dump())

	// Removing the VM manually also clears its orphan record.
	createVM("lost", w.ID.ID)
	stepper.Check(h.ID)
	w.Fleet.Host("h1").Remove("lost")
	stepper.Check(h.ID)
	controltest.Same(t, before, w.Dump())
	if _, err := store.Clusters.Get(w.Store, cluster); err != nil {
		t.Error(err)
	}
}

// The sweep restarts nodes that a host reboot has stopped.
func TestSweepStartsStoppedVMs(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	id := w.Done(s.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec("demo", 1)))
	w.Stop()
	stepper := w.Step()
	w.Fleet.Host("h1").Crash()
	stepper.Check(w.Hosts[0])
	w.Fleet.Host("h1").SetDown(false)
	stepper.Check(w.Hosts[0])
	for _, v := range controltest.ListNodes(w, id) {
		if _, err := stepper.Reconcile(t.Context(), "vm", v.ID); err != nil {
			t.Fatal(err)
		}
	}
	h, err := store.Hosts.Get(w.Store, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	d, err := stepper.Sessions.Driver(context.Background(), h)
	if err != nil {
		t.Fatal(err)
	}
	vms, err := d.VMs(context.Background())
	if err != nil || len(vms) != 2 {
		t.Fatalf("got VMs %v, %v; want 2", vms, err)
	}
	for _, vm := range vms {
		if vm.Power != hypervisor.Running {
			t.Errorf("VM %s: got power %s, want running", vm.Name, vm.Power)
		}
	}
}

// The host stays in service, and what it cannot list does not count as deleted.
func TestUnavailableDatastore(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t)
	facts := sim.DefaultFacts(8, 64*controltest.GiB, 100*controltest.GiB)
	facts.Datastores = append(facts.Datastores, model.HostDatastore{Name: "stopped", Unavailable: true})
	w.Fleet.AddHost("h1", facts)
	id := w.Done(s.Hosts.CreateHost(t.Context(), controltest.HostSpec("h1")))
	w.Update(func(tx *store.Tx) error {
		u, err := ledger.HostUsages.Get(tx, id)
		if err != nil {
			return err
		}
		u.Datastores = map[string]int64{"stopped": controltest.GiB}
		return errors.Join(ledger.HostUsages.Put(tx, u), store.Orphans.Put(tx, &model.Orphan{Meta: model.Meta{ID: "disk"}, HostID: id}))
	})
	w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.Stop()
	w.Step().Check(id)
	if got := controltest.ListOrphans(w); len(got) != 1 {
		t.Errorf("got orphans %v, want the one that may be on the unavailable datastore", got)
	}
}

func TestStalledVMIsResumed(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	id := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.Done(s.VMs.StartVM(t.Context(), id))
	w.Stop()
	stepper := w.Step()
	w.Fleet.Host("h1").Stall(id, "the pool is full")
	for _, want := range []string{"the pool is full", ""} {
		stepper.Check(w.Hosts[0])
		if got := model.ConditionOf(controltest.GetVM(w, id).Conditions, vms.ConditionRunning); got.Message != want {
			t.Errorf("got condition %+v, want the message %q", got, want)
		}
	}
}
