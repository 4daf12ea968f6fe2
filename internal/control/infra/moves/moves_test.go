package moves_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudinit"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// traveller is a VM that runs on h1, with an ephemeral and a persistent disk.
type traveller struct {
	*controltest.World
	t        *testing.T
	s        *controltest.Server
	vm, disk string
}

func newTraveller(t *testing.T, hosts ...string) traveller {
	w, s := controltest.SetUpForVMs(t, hosts...)
	return travellerIn(t, w, s)
}

func travellerIn(t *testing.T, w *controltest.World, s *controltest.Server) traveller {
	spec := controltest.VMSpecOn(w, "h1")
	spec.AttachedDisks = append(spec.AttachedDisks, model.AttachedDiskCreateSpec{Name: "scratch", Flavor: "cluster-vm-disk", CapacityGB: 1})
	vm := w.Done(s.VMs.CreateVM(t.Context(), w.Project, spec))
	disk := w.Done(s.Disks.CreateDisk(t.Context(), w.Project, controltest.DiskSpecOn("h1", 5)))
	w.Done(s.VMs.AttachDisk(t.Context(), vm, model.VMDiskOperation{DiskID: disk}))
	w.Done(s.VMs.StartVM(t.Context(), vm))
	return traveller{w, t, s, vm, disk}
}

func (w traveller) record() *model.VM { return controltest.GetVM(w.World, w.vm) }

func (w traveller) drain(host int) *model.Task {
	w.t.Helper()
	task, err := w.s.Hosts.EnterMaintenance(w.t.Context(), w.Hosts[host])
	if err != nil {
		w.t.Fatal(err)
	}
	return task
}

// runsOn waits for the VM's task, and checks that its second boot has found both disks.
func (w traveller) runsOn(host string) {
	w.t.Helper()
	controltest.Await(w.World, store.VMs, "the VM is idle", func() bool { return w.record().TaskID == "" })
	v := w.record()
	d, _, err := w.Fleet.Connect(w.t.Context(), hypervisor.Target{Address: host})
	if err != nil {
		w.t.Fatal(err)
	}
	found, _ := d.VM(w.t.Context(), v.Instance())
	console, err := d.ConsoleTail(w.t.Context(), v.Instance(), 4096)
	if v.Host != host || controltest.GetDisk(w.World, w.disk).Host != host ||
		found.Power != hypervisor.Running || strings.Count(console, "seen 1 times") != 2 {
		w.t.Fatalf("got a VM on %s that is %s, with console %q (%v); want it running on %s with its data", v.Host, found.Power, console, err, host)
	}
}

// staysBecause waits until both the operator and the owner can read a reason.
func (w traveller) staysBecause(drain *model.Task, reason string) {
	w.t.Helper()
	controltest.Await(w.World, store.Tasks, "the evacuation says "+reason, func() bool {
		now, err := store.Tasks.Get(w.Store, drain.ID)
		_, why, _ := strings.Cut(now.Steps[0].Progress, "stays: ")
		return err == nil && strings.Contains(why, reason)
	})
	if c := model.ConditionOf(w.record().Conditions, model.ConditionMoved); c.Status != "False" || strings.Contains(c.Message, "hosts") {
		w.t.Errorf("got condition %+v, want Moved=False without details of hosts", c)
	}
}

// pauseAt drains h1, and returns when a call has taken effect. The call then hangs until it is canceled.
func (w traveller) pauseAt(op string) *model.Task {
	reached := make(chan struct{})
	arm, matches := controltest.MatchOnce(op, sim.After)
	arm()
	w.SetHook(func(ctx context.Context, c sim.Call, m sim.Moment) error {
		if matches(c, m) {
			close(reached)
			<-ctx.Done()
		}
		return nil
	})
	task := w.drain(0)
	<-reached
	return task
}

func (w traveller) failAt(op string, code model.Code, hosts ...string) {
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == op && slices.Contains(hosts, c.Host) {
			return model.Errorf(code, "injected failure")
		}
		return nil
	})
}

func TestEvacuationMovesStandaloneVMs(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx, before := t.Context(), w.Dump()
	v := travellerIn(t, w, s)
	was, stopped := v.record(), w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w, "h1")))
	var once sync.Once
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "CopyVM" {
			once.Do(func() {
				if n, _ := store.VMs.Count(w.Store, store.Query{Index: "otherHost", Value: w.Hosts[1]}); n != 1 {
					t.Errorf("got %d moves at a time, want 1", n)
				}
			})
		}
		return nil
	})
	w.Done(v.drain(0), nil)
	v.runsOn("h2")
	w.AuditHosts()
	if got := controltest.GetVM(w, stopped); got.Host != "h2" || got.State != model.VMStopped {
		t.Errorf("got a VM that is %s on %s, want it STOPPED on h2", got.State, got.Host)
	}
	specs := w.Fleet.Host("h2").Specs()
	guest := string(cloudinit.MetaData(specs[slices.IndexFunc(specs, func(s hypervisor.VMSpec) bool { return s.ID == v.record().Instance() })]))
	for _, want := range []string{was.ID, was.Networks[0].IPAddress, was.Networks[0].MACAddress} {
		if !strings.Contains(guest, want) {
			t.Errorf("got the meta-data %s, want it to keep %s", guest, want)
		}
	}

	w.Done(s.Hosts.ExitMaintenance(ctx, w.Hosts[0]))
	w.Done(v.drain(1), nil)
	w.Done(s.Hosts.ExitMaintenance(ctx, w.Hosts[1]))
	for _, do := range []func(context.Context, string) (*model.Task, error){s.VMs.SuspendVM, s.VMs.ResumeVM, s.VMs.RestartVM, s.VMs.ConsoleTicket, s.VMs.StopVM} {
		w.Done(do(ctx, v.vm))
	}
	w.Done(s.VMs.DetachDisk(ctx, v.vm, model.VMDiskOperation{DiskID: v.disk}))
	w.Done(s.Disks.DeleteDisk(ctx, v.disk))
	w.Done(s.VMs.DeleteVM(ctx, v.vm))
	w.Done(s.VMs.DeleteVM(ctx, stopped))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

func TestSweepKnowsAMovedVM(t *testing.T) {
	t.Parallel()
	w := newTraveller(t, "h1", "h2")
	w.Done(w.drain(0), nil)
	w.Step().Check(w.Hosts[1])
	if n, _ := store.Orphans.Count(w.Store, store.Query{}); n > 0 || model.ConditionOf(w.record().Conditions, vms.ConditionPresent).Status == "False" {
		t.Errorf("got %d orphans and the conditions %+v, want neither", n, w.record().Conditions)
	}
}

func TestFailedMoveStartsTheOriginal(t *testing.T) {
	t.Parallel()
	for op, code := range map[string]model.Code{
		"CopyVM": model.CodeHostUnreachable, "ImportDisk": model.CodeInsufficientCapacity, "AttachDisk": model.CodeHypervisorError, "StartVM": model.CodeHypervisorError,
	} {
		t.Run(op, func(t *testing.T) {
			t.Parallel()
			w := newTraveller(t, "h1", "h2")
			w.failAt(op, code, "h2")
			w.staysBecause(w.drain(0), "injected failure")
			w.runsOn("h1")
			w.AuditHosts()
			w.failAt("", code)
			w.Done(w.s.Hosts.ExitMaintenance(t.Context(), w.Hosts[0]))
			w.Done(w.drain(0), nil)
			w.AuditHosts()
		})
	}
}

func TestMoveKeepsBothCopiesIfNeitherStarts(t *testing.T) {
	t.Parallel()
	w := newTraveller(t, "h1", "h2")
	w.failAt("StartVM", model.CodeHypervisorError, "h1", "h2")
	w.staysBecause(w.drain(0), "injected failure")
	w.Step().Check(w.Hosts[1])
	w.Audit()
	if other := w.Fleet.Host("h2"); len(other.Specs()) != 1 || len(other.DiskIDs()) != 1 || w.record().State != model.VMStopped {
		t.Errorf("got a VM that is %s, and the copies %v and %v; want it STOPPED, and both held", w.record().State, other.Specs(), other.DiskIDs())
	}
}

func TestCanceledEvacuationInterruptsAMove(t *testing.T) {
	t.Parallel()
	w, ctx := newTraveller(t, "h1", "h2"), t.Context()
	w.pauseAt("CopyVM")
	w.Audit()
	_, err := w.s.VMs.StopVM(ctx, w.vm)
	_ = controltest.Refused(t, err, model.CodeConcurrentTask)
	_, err = w.s.Disks.ResizeDisk(ctx, w.disk, model.DiskResizeOperation{CapacityGB: 6})
	_ = controltest.Refused(t, err, model.CodeConcurrentTask)
	_, err = w.s.Hosts.DeleteHost(ctx, w.Hosts[1])
	_ = controltest.Refused(t, err, model.CodeHostHasVMs)
	w.Done(w.s.Hosts.ExitMaintenance(ctx, w.Hosts[0]))
	w.runsOn("h1")
	w.AuditHosts()
}

func TestMoveOutlastsAnOutageOfItsHost(t *testing.T) {
	t.Parallel()
	w := newTraveller(t, "h1", "h2")
	var refusals atomic.Int32
	arm, matches := controltest.MatchOnce("ExportVM", sim.Before)
	arm()
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if matches(c, m) {
			refusals.Store(7) // those of the export and of three more attempts
		}
		if c.Host == "h1" && c.ID == w.vm && refusals.Add(-1) >= 0 {
			return model.Errorf(model.CodeHostUnreachable, "the daemon has crashed")
		}
		return nil
	})
	w.Done(w.drain(0), nil)
	w.runsOn("h2")
}

func TestMoveGivesUpALostTarget(t *testing.T) {
	t.Parallel()
	w := newTraveller(t, "h1", "h2")
	drain := w.pauseAt("ImportDisk")
	w.Fleet.Host("h2").SetDown(true)
	w.Done(w.s.Hosts.SyncHosts(t.Context()))
	w.staysBecause(drain, "does not answer")
	w.runsOn("h1")
	w.Audit()
	w.Fleet.Host("h2").SetDown(false)
	w.Step().Check(w.Hosts[1])
	w.AuditHosts()
}

func TestDeletionInterruptsAMove(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	v := traveller{World: w, t: t, s: s, vm: w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpecOn(w, "h1")))}
	drain := v.pauseAt("CopyVM")
	w.Done(s.VMs.DeleteVM(t.Context(), v.vm))
	w.Done(drain, nil)
	w.Step().Check(w.Hosts[1])
	w.AuditHosts()
}

// A backup from the middle of a move names an original that has been deleted since.
func TestMoveKeepsTheOnlyCopy(t *testing.T) {
	t.Parallel()
	w := newTraveller(t, "h1", "h2")
	drain := w.pauseAt("ImportDisk")
	w.Kill()
	w.Fleet.Host("h1").Remove(w.vm)
	w.Start()
	w.Done(drain, nil)
	w.runsOn("h2")
	w.AuditHosts()
}

func TestMoveLeavesSharedDisksInPlace(t *testing.T) {
	t.Parallel()
	w, s := sharedWorld(t)
	v := travellerIn(t, w, s)
	v.failAt("ExportDisk", model.CodeHypervisorError, "h1")
	w.Done(v.drain(0), nil)
	v.runsOn("h2")
	w.AuditHosts()
}

func TestVMThatCannotMoveSaysWhy(t *testing.T) {
	t.Parallel()
	for reason, arrange := range map[string]func(context.Context, traveller) (*model.Task, error){
		"it is suspended": func(ctx context.Context, w traveller) (*model.Task, error) { return w.s.VMs.SuspendVM(ctx, w.vm) },
		"no other host in service": func(ctx context.Context, w traveller) (*model.Task, error) {
			return w.s.Hosts.SuspendHost(ctx, w.Hosts[1])
		},
		"affinities": func(ctx context.Context, w traveller) (*model.Task, error) {
			spec := controltest.VMSpec(w.World, "standby")
			spec.AntiAffinities = []model.LocalitySpec{{Kind: "vm", ID: w.vm}}
			return w.s.VMs.CreateVM(ctx, w.Project, spec)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			w := newTraveller(t, "h1", "h2")
			w.Done(arrange(t.Context(), w))
			w.staysBecause(w.drain(0), reason)
			w.Done(w.s.Hosts.ExitMaintenance(t.Context(), w.Hosts[0]))
			controltest.Await(w.World, store.VMs, "the condition is gone", func() bool { return len(w.record().Conditions) == 0 })
			w.AuditHosts()
		})
	}
}

func TestMovePrefersItsZone(t *testing.T) {
	t.Parallel()
	w, ctx := newTraveller(t, "h1", "h2", "h3", "h4", "h5"), t.Context()
	zone := w.Done(w.s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: "rack"}))
	for _, id := range w.Hosts[:2] {
		w.Done(w.s.Hosts.SetHostZone(ctx, id, model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone}))
	}
	bound := w
	bound.vm = w.Done(w.s.VMs.CreateVM(ctx, w.Project, controltest.VMSpecOn(w.World, "h2", model.LocalitySpec{Kind: "availabilityZone", ID: zone})))
	w.Done(w.drain(0), nil)
	w.runsOn("h2")
	bound.staysBecause(w.drain(1), "zone")
	controltest.Await(w.World, store.VMs, "the VM without an affinity leaves the zone", func() bool { return w.record().Host != "h2" })
}
