package moves_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// sharedWorld returns a running world in which h1 and h2 share 100 GB under different names, and
// h3 has its own datastore.
func sharedWorld(t *testing.T) (*controltest.World, *controltest.Server) {
	w := controltest.New(t, nil)
	for _, name := range []string{"h1", "h2"} {
		facts := sim.DefaultFacts(8, 64*controltest.GiB, 100*controltest.GiB)
		facts.Datastores[0].Name, facts.Datastores[0].SharedID = "san-"+name, "lun-1"
		w.Fleet.AddHost(name, facts)
	}
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "h1", "h2", "h3")
	w.Done(s.Tenancy.CreateFlavor(t.Context(), controltest.PersistentFlavor))
	return w, s
}

func TestSharedSpaceIsPromisedOnce(t *testing.T) {
	t.Parallel()
	w, s := sharedWorld(t)
	if all := controltest.ListDatastores(w); len(all) != 2 || !slices.Equal(all[0].HostIDs(), w.Hosts[:2]) {
		t.Fatalf("got %d datastores, the first %+v; want one for h1 and h2, and one for h3", len(all), all[0])
	}
	stale := w.Controller("stale") // it does not watch, so its placement sees an empty datastore
	if err := stale.Ledger.Refresh(); err != nil {
		t.Fatal(err)
	}
	w.Done(s.Disks.CreateDisk(t.Context(), w.Project, controltest.DiskSpecOn("h1", 60)))
	_, err := stale.Disks.CreateDisk(t.Context(), w.Project, controltest.DiskSpecOn("h2", 41))
	controltest.Refused(t, err, model.CodeNotEnoughDatastore)
	w.Done(stale.Disks.CreateDisk(t.Context(), w.Project, controltest.DiskSpecOn("h2", 40)))
	w.AuditHosts()
}

func TestSharedDiskAttachesAnywhere(t *testing.T) {
	t.Parallel()
	w, s := sharedWorld(t)
	ctx := t.Context()
	id := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("h1", 60)))
	op := model.VMDiskOperation{DiskID: id}
	near := []model.LocalitySpec{{Kind: "disk", ID: id}, {Kind: "datastore", ID: controltest.ListDatastores(w)[0].ID}}
	_, err := s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h3", near...))
	controltest.Refused(t, err, model.CodeMoreThanOneHostAffinity)
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h2", near...)))
	w.Fleet.Host("h1").SetDown(true)
	w.Done(s.VMs.AttachDisk(ctx, vm, op))
	if d := controltest.GetDisk(w, id); d.Host != "h2" || d.Datastore != "san-h2" || d.Volume != id || d.Left != nil {
		t.Errorf("got %+v, want the same volume on san-h2", d)
	}
	w.AuditHosts()

	// A host without the datastore still gets a copy.
	w.Done(s.VMs.DetachDisk(ctx, vm, op))
	w.Done(s.VMs.AttachDisk(ctx, w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h3"))), op))
	w.AuditHosts()
}

// A VM on a host that does not answer may still write to its disk, even after it was deleted.
func TestSharedDiskHasOneWriter(t *testing.T) {
	t.Parallel()
	w, first := sharedWorld(t)
	ctx := t.Context()
	op := model.VMDiskOperation{DiskID: w.Done(first.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("h1", 1)))}
	old := w.Done(first.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h1")))
	next := w.Done(first.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h2")))
	w.Done(first.VMs.AttachDisk(ctx, old, op))
	w.Stop()
	s := w.Step()
	s.Silence("h1", w.Hosts[0])
	deletion, err := s.VMs.DeleteVM(ctx, old)
	for range 2 { // the first attempt fails, and the second makes the VM an orphan
		_, _ = s.Reconcile(ctx, "vm", old)
		s.Check(w.Hosts[1])
		_, err := s.VMs.AttachDisk(ctx, next, op)
		controltest.Refused(t, err, model.CodeStateError)
		w.Clock.Advance(hosts.OrphanAfter)
	}
	w.Done(deletion, err)
	w.Fleet.Host("h1").Remove(old)
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	s.Serve()
	w.Done(s.VMs.AttachDisk(ctx, next, op))
	w.AuditHosts()
}

func TestEvacuationHandsOverSharedDisks(t *testing.T) {
	t.Parallel()
	w, s := sharedWorld(t)
	ctx := t.Context()
	id := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("h1", 1)))
	w.Done(s.Hosts.EnterMaintenance(ctx, w.Hosts[0]))
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[0]))
	w.AuditHosts()
	_, err := s.Hosts.DeleteHost(ctx, w.Hosts[1])
	controltest.Refused(t, err, model.CodeContainerNotEmpty)
	w.Done(s.Disks.DeleteDisk(ctx, id))
	w.Done(s.Hosts.DeleteHost(ctx, w.Hosts[1]))
	if all := controltest.ListDatastores(w); len(all) != 1 {
		t.Errorf("got %d datastores, want only that of h3", len(all))
	}
}

func TestSweepSparesWhatOtherHostsOwn(t *testing.T) {
	t.Parallel()
	w, first := sharedWorld(t)
	ctx := t.Context()
	disk := w.Done(first.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpecOn("h1", 1)))
	spec := controltest.VMSpecOn(w, "h1")
	spec.AttachedDisks = append(spec.AttachedDisks, model.AttachedDiskCreateSpec{Name: "scratch", Flavor: "cluster-vm-disk", CapacityGB: 1})
	vm := w.Done(first.VMs.CreateVM(ctx, w.Project, spec))
	scratch := controltest.GetVM(w, vm).AttachedDisks[1].ID
	w.Stop()

	// Host h2 also lists the VM, its ephemeral disk, a real orphan, and an attachment that the
	// store does not show yet.
	s := w.Step()
	err := s.Sessions.Do(ctx, w.Hosts[1], func(d hypervisor.Driver) error {
		_, err := d.CreateVM(ctx, hypervisor.VMSpec{ID: vm, ImageID: w.Image, Owner: w.ID.ID})
		for _, id := range []string{scratch, "stray"} {
			err = errors.Join(err, d.CreateDisk(ctx, hypervisor.DiskSpec{ID: id, Datastore: "san-h2", Owner: w.ID.ID}))
		}
		return errors.Join(err, d.AttachDisk(ctx, vm, hypervisor.DiskAt{DiskSpec: hypervisor.DiskSpec{ID: disk}}))
	})
	if err != nil {
		t.Fatal(err)
	}
	w.SetHook(func(_ context.Context, call sim.Call, _ sim.Moment) error {
		if call.ID != "" && call.ID != "stray" {
			t.Errorf("got call %+v, want only calls about the orphan", call)
		}
		return nil
	})
	s.Check(w.Hosts[1])
	if all := controltest.ListOrphans(w); len(all) != 1 || all[0].ID != "stray" {
		t.Errorf("got %d orphans, want only the stray disk", len(all))
	}
	w.Clock.Advance(orphans.Grace)
	s.Check(w.Hosts[1])
	if got, want := w.Fleet.Host("h1").DiskIDs(), []string{disk, scratch}; !slices.Equal(got, want) {
		t.Errorf("got disks %v, want %v", got, want)
	}
	w.Audit()
}
