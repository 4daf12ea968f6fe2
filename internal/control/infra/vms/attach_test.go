package vms_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestPersistentDisk(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("data", 20)))
	if d := controltest.GetDisk(w, disk); d.State != model.DiskDetached || d.Datastore == "" || d.Host == "" || len(d.VMs) != 0 {
		t.Errorf("got new disk %+v, want it placed and detached", d)
	}
	w.AuditHosts()
	near := controltest.VMSpec(w, "first")
	near.Affinities = []model.LocalitySpec{{Kind: "disk", ID: disk}}
	first := w.Done(s.VMs.CreateVM(ctx, w.Project, near))
	near.Name = "second"
	second := w.Done(s.VMs.CreateVM(ctx, w.Project, near))
	at := model.VMDiskOperation{DiskID: disk, Arguments: map[string]string{"path": "/var/lib/data"}}
	w.Done(s.VMs.AttachDisk(ctx, first, at))
	if d, v := controltest.GetDisk(w, disk), controltest.GetVM(w, first); d.State != model.DiskAttached ||
		!slices.Equal(d.VMs, []string{first}) ||
		v.Persistent(disk).State != model.DiskAttached || v.Persistent(disk).Path != "/var/lib/data" {
		t.Errorf("got disk %+v and VM %+v, want them attached at /var/lib/data", d, v)
	}
	_, err := s.VMs.AttachDisk(ctx, second, at)
	controltest.Refused(t, err, model.CodeStateError)
	_, err = s.Disks.DeleteDisk(ctx, disk)
	controltest.Refused(t, err, model.CodeStateError)
	_, err = s.VMs.DeleteVM(ctx, first)
	controltest.Refused(t, err, model.CodePersistentDiskAttached)
	_, err = s.VMs.DetachDisk(ctx, second, at)
	controltest.Refused(t, err, model.CodeInvalidEntity)
	w.AuditHosts()
	w.Done(s.VMs.DetachDisk(ctx, first, at))
	if d, v := controltest.GetDisk(w, disk), controltest.GetVM(w, first); d.State != model.DiskDetached ||
		len(d.VMs) != 0 || v.Persistent(disk) != nil {
		t.Errorf("got disk %+v and VM %+v, want them detached", d, v)
	}
	w.Done(s.VMs.StartVM(ctx, second))
	w.Done(s.VMs.AttachDisk(ctx, second, at))
	w.Done(s.VMs.DetachDisk(ctx, second, at))
	w.Done(s.VMs.StopVM(ctx, second))
	for _, id := range []string{first, second} {
		w.Done(s.VMs.DeleteVM(ctx, id))
	}
	if d := controltest.GetDisk(w, disk); d.State != model.DiskDetached {
		t.Errorf("after deleting the VMs: got disk %+v, want DETACHED", d)
	}
	w.Done(s.Disks.DeleteDisk(ctx, disk))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// Attaching a disk to a VM on another host moves the disk. A failed move leaves it where it was.
func TestDiskMoves(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	on := func(host string) []model.LocalitySpec { return []model.LocalitySpec{{Kind: "host", ID: host}} }
	near := controltest.DiskSpec("data", 20)
	near.Affinities = on("h1")
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, near))
	far := controltest.VMSpec(w, "far")
	far.Affinities = on("h2")
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, far))
	op := model.VMDiskOperation{DiskID: disk}

	for _, fault := range []sim.Call{{Host: "h1", Op: "ExportDisk"}, {Host: "h2", Op: "ImportDisk"}, {Host: "h2", Op: "AttachDisk"}} {
		for _, moment := range []sim.Moment{sim.Before, sim.After} {
			w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
				if c.Host == fault.Host && c.Op == fault.Op && m == moment {
					return model.Errorf(model.CodeHypervisorError, "injected failure")
				}
				return nil
			})
			if e := controltest.FailedStep(t, w.Finished(s.VMs.AttachDisk(ctx, vm, op))); e.Code != model.CodeHypervisorError {
				t.Errorf("%s failed: got %v, want HypervisorError", fault.Op, &e)
			}
			if d := controltest.GetDisk(w, disk); d.Host != "h1" || d.State != model.DiskDetached ||
				d.Moving != nil || len(d.VMs) > 0 || controltest.GetVM(w, vm).Persistent(disk) != nil {
				t.Errorf("%s failed: got disk %+v, want it detached on h1", fault.Op, d)
			}
			w.AuditHosts()
		}
	}
	// A simulated disk's content is a boot count. Boot once to check that the move preserves it.
	local := controltest.VMSpec(w, "local")
	local.Affinities = on("h1")
	first := w.Done(s.VMs.CreateVM(ctx, w.Project, local))
	w.Done(s.VMs.AttachDisk(ctx, first, op))
	w.Done(s.VMs.StartVM(ctx, first))
	w.Done(s.VMs.StopVM(ctx, first))
	w.Done(s.VMs.DetachDisk(ctx, first, op))
	w.Done(s.VMs.DeleteVM(ctx, first))
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if c.Host == "h1" && c.Op == "DeleteDisk" {
			return model.Errorf(model.CodeHostUnreachable, "injected timeout")
		}
		return nil
	})
	w.Done(s.VMs.AttachDisk(ctx, vm, op))
	if d := controltest.GetDisk(w, disk); d.Host != "h2" || d.State != model.DiskAttached || d.Moving != nil {
		t.Errorf("got disk %+v, want it attached on h2", d)
	} else if seen := w.Fleet.Host("h2").DiskSeen(d.Volume); seen != 1 {
		t.Errorf("got boot count %d on the moved disk, want 1", seen)
	}
	w.Audit()
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	stepper := w.Step()
	stepper.Check(w.Hosts[0]) // sweeps the old copy
	w.AuditHosts()
	w.Done(s.VMs.DetachDisk(ctx, vm, op))
	w.Done(s.Disks.DeleteDisk(ctx, disk))
	w.Done(s.VMs.DeleteVM(ctx, vm))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A former shard owner stalls during a disk import and continues after the new owner has finished the
// move. It must affect only its own copy.
func TestDiskMoveByStaleShardOwner(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	near := controltest.DiskSpec("data", 20)
	near.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, near))
	far := controltest.VMSpec(w, "far")
	far.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h2"}}
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, far))
	inside, proceed := make(chan struct{}), make(chan struct{})
	arm, matches := controltest.MatchOnce("ImportDisk", sim.After)
	arm()
	w.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if matches(c, m) {
			close(inside)
			<-proceed
			return model.Errorf(model.CodeHypervisorError, "the disk is full")
		}
		return nil
	})
	task, err := s.VMs.AttachDisk(ctx, vm, model.VMDiskOperation{DiskID: disk})
	if err != nil {
		t.Fatal(err)
	}
	<-inside // the first replica is stalled; another takes over
	stepper := w.Step()
	if _, err := stepper.Reconcile(ctx, "work", vm); err != nil {
		t.Fatal(err)
	}
	close(proceed)
	w.Done(task, nil)
	w.Stop() // wait for the first replica to finish
	d := controltest.GetDisk(w, disk)
	if d.State != model.DiskAttached || d.Host != "h2" || w.Fleet.Host("h2").DiskSeen(d.Volume) != 0 {
		t.Errorf("got disk %+v and volumes %v on h2, want it attached and present there", d, w.Fleet.Host("h2").DiskIDs())
	}
	if left := w.Fleet.Host("h1").DiskIDs(); len(left) > 0 {
		t.Errorf("got volumes %v on h1, want none", left)
	}
}

// A restored backup may predate a disk's move. The volume on the new host then becomes a held orphan,
// which is never removed automatically.
func TestRestoreKeepsMovedDisk(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	near := controltest.DiskSpec("data", 20)
	near.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, near))
	original := controltest.GetDisk(w, disk)
	d, _, err := w.Fleet.Connect(ctx, hypervisor.Target{Address: "h2"})
	if err != nil {
		t.Fatal(err)
	}
	moved := hypervisor.DiskSpec{ID: tasks.NewID(), Name: "data", Size: controltest.GiB, Datastore: "default", Owner: w.ID.ID}
	if err := d.CreateDisk(ctx, moved); err != nil {
		t.Fatal(err)
	}
	w.Fleet.Host("h1").RemoveDisk(original.Volume)
	w.Clock.Advance(time.Minute)
	w.Update(func(tx *store.Tx) error {
		return store.Restores.Put(tx, &model.Restore{ID: tasks.NewID(), BackupTime: original.CreatedTime, Time: w.Clock.Now().UnixMilli()})
	})
	stepper := w.Step()
	for range 3 {
		stepper.Check(w.Hosts[0])
		stepper.Check(w.Hosts[1])
		w.Clock.Advance(2 * orphans.Grace)
	}
	if ids := w.Fleet.Host("h2").DiskIDs(); len(ids) != 1 {
		t.Errorf("got volumes %v on h2, want 1", ids)
	}
	if o := controltest.ListOrphans(w); len(o) != 1 || !o[0].Held {
		t.Errorf("got orphans %+v, want one held orphan", o)
	}
}

// A deleted disk has copies on two hosts. Its orphan belongs to one of them, and keeps its reservation
// until that host confirms the removal.
func TestOrphanedDiskWithOldCopy(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	before := w.Dump()
	near := controltest.DiskSpec("data", 20)
	near.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}}
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, near))
	far := controltest.VMSpec(w, "far")
	far.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h2"}}
	vm := w.Done(s.VMs.CreateVM(ctx, w.Project, far))
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if c.Host == "h1" && c.Op == "DeleteDisk" {
			return model.Errorf(model.CodeHypervisorError, "injected failure")
		}
		return nil
	})
	op := model.VMDiskOperation{DiskID: disk}
	w.Done(s.VMs.AttachDisk(ctx, vm, op))
	w.Done(s.VMs.DetachDisk(ctx, vm, op))
	w.Fleet.Host("h2").SetDown(true)
	task, err := s.Disks.DeleteDisk(ctx, disk)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Disks, "the disk deletion to fail", func() bool {
		return model.ConditionOf(controltest.GetDisk(w, disk).Conditions, hosts.ConditionDeleted).Status == "False"
	})
	w.Clock.Advance(2 * hosts.OrphanAfter)
	w.Done(task, nil)
	w.Audit()
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	stepper := w.Step()
	stepper.Check(w.Hosts[0])
	w.Clock.Advance(2 * orphans.Grace)
	stepper.Check(w.Hosts[0])
	w.Audit()
	w.Fleet.Host("h2").SetDown(false)
	controltest.Await(w, store.Orphans, "the orphans to be removed", func() bool { return len(controltest.ListOrphans(w)) == 0 })
	w.Done(s.VMs.DeleteVM(ctx, vm))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}
