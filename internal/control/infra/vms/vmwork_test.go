package vms_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestVM(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	before := w.Dump()
	spec := controltest.VMSpec(w, "box")
	spec.Tags, spec.Environment = []string{"blue"}, map[string]string{"GREETING": "hello"}
	spec.UserData = "#cloud-config\n"
	spec.AttachedDisks = append(spec.AttachedDisks, model.AttachedDiskCreateSpec{Name: "scratch", Kind: model.FlavorEphemeralDisk, Flavor: "cluster-vm-disk", CapacityGB: 5})
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, spec))
	v := controltest.GetVM(w, id)
	if v.State != model.VMStopped || v.TaskID != "" || !slices.Contains(v.Tags, "blue") || v.Networks[0].IPAddress == "" || v.Reserved.Disk != 13*controltest.GiB {
		t.Errorf("got new VM %+v, want STOPPED with tag blue, an address and 13 GiB of disk", v)
	}
	made := w.Fleet.Host("h1").Specs()[0]
	if made.Node || made.Resources.Disk != 8*controltest.GiB || len(made.Disks) != 1 || made.Disks[0].Path != "/mnt/scratch" || made.Disks[0].Size != 5*controltest.GiB ||
		made.Environment["GREETING"] != "hello" || string(made.UserData) != spec.UserData {
		t.Errorf("got spec %+v on the host, want it to match request %+v", made, spec)
	}
	w.AuditHosts()
	for _, step := range []struct {
		do    func(context.Context, string) (*model.Task, error)
		state model.VMState
	}{
		{s.VMs.StartVM, model.VMStarted}, {s.VMs.RestartVM, model.VMStarted}, {s.VMs.SuspendVM, model.VMSuspended}, {s.VMs.ResumeVM, model.VMStarted},
		{s.VMs.SuspendVM, model.VMSuspended}, {s.VMs.StopVM, model.VMStopped}, {s.VMs.StartVM, model.VMStarted},
	} {
		w.Done(step.do(ctx, id))
		if v := controltest.GetVM(w, id); v.State != step.state || v.TaskID != "" {
			t.Errorf("got state %s, want %s and no task", v.State, step.state)
		}
	}

	_, err := s.VMs.StartVM(ctx, id)
	if e := controltest.Refused(t, err, model.CodeStateError); e.Data["state"] != "STARTED" || e.Data["operation"] != "START_VM" || e.Data["kind"] != "vm" || e.Data["id"] != id {
		t.Errorf("got error data %v, want the VM's kind, ID and state, and the operation", e.Data)
	}
	w.Done(s.VMs.SetMetadata(ctx, id, model.VMMetadata{Metadata: map[string]string{"k": "v"}}))
	w.Done(s.VMs.AddTag(ctx, id, model.Tag{Value: "green"}))
	w.Done(s.VMs.AddTag(ctx, id, model.Tag{Value: "green"}))
	if v := controltest.GetVM(w, id); v.Metadata["k"] != "v" || !slices.Equal(v.Tags, []string{"blue", "green"}) {
		t.Errorf("got metadata %v and tags %v, want k=v and [blue green]", v.Metadata, v.Tags)
	}
	task, failure := s.VMs.VMNetworks(ctx, id)
	if failure != nil {
		t.Fatal(failure)
	}
	if _, err := store.Tasks.Get(w.Store, task.ID); err == nil {
		t.Error("got a stored task for a read, want none")
	}
	if n := connections(t, task)[0]; n["ipAddress"] != v.Networks[0].IPAddress || n["netmask"] != "255.255.192.0" || n["isConnected"] != "True" || n["network"] != w.Subnet {
		t.Errorf("got connection %v, want it connected to the subnet at %s/18", n, v.Networks[0].IPAddress)
	}
	for name, del := range map[string]func() (*model.Task, error){
		"the image": func() (*model.Task, error) { return s.Images.DeleteImage(ctx, w.Image) },
		"a subnet":  func() (*model.Task, error) { return s.Subnets.DeleteSubnet(ctx, w.Subnet) },
		"a project": func() (*model.Task, error) { return s.Tenancy.DeleteProject(ctx, w.Project) },
		"a flavor":  func() (*model.Task, error) { return s.Tenancy.DeleteFlavor(ctx, w.Worker) },
		"a host":    func() (*model.Task, error) { return s.Hosts.DeleteHost(ctx, w.Hosts[0]) },
	} {
		if _, err := del(); err == nil {
			t.Errorf("deleting %s that a VM uses succeeded, want an error", name)
		}
	}

	if e := controltest.FailedStep(t, w.Finished(s.VMs.DeleteVM(ctx, id))); e.Code != model.CodeInvalidVMState {
		t.Errorf("deleting a running VM: got %v, want InvalidVMState", &e)
	}
	w.Done(s.VMs.StopVM(ctx, id))
	w.Done(s.VMs.DeleteVM(ctx, id))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// connections returns the network connections in a stored task's result.
func connections(t *testing.T, task *model.Task) []map[string]any {
	t.Helper()
	var properties map[string]any
	text, err := json.Marshal(task.ResourceProperties)
	if err := errors.Join(err, json.Unmarshal(text, &properties)); err != nil {
		t.Fatal(err)
	}
	list, _ := properties["networkConnections"].([]any)
	var out []map[string]any
	for _, c := range list {
		out = append(out, c.(map[string]any))
	}
	if len(out) == 0 {
		t.Fatalf("got task result %v, want network connections", task.ResourceProperties)
	}
	return out
}

func TestCreatingAVMWarnsOfItsUserData(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	spec := controltest.VMSpec(w, "box")
	spec.UserData = "#cloud-config\nusers:\n\t- name: secret\n"
	task, err := s.VMs.CreateVM(t.Context(), w.Project, spec)
	w.Done(task, err)
	stored, err := store.Tasks.Get(w.Store, task.ID)
	if err != nil {
		t.Fatal(err)
	}
	if got := stored.Steps[0].Warnings; len(got) != 1 || !strings.Contains(got[0].Message, "not valid YAML at line 3") {
		t.Errorf("got warnings %v, want one about line 3", got)
	}
}

func TestTaskShowsWhyAVMIsNotCreatedYet(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if c.Op == "CreateVM" && m == sim.Before {
			return model.Errorf(model.CodeHypervisorError, "the pool is busy")
		}
		return nil
	})
	task, err := s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box"))
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to show the host's error", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[1].Progress, "the pool is busy")
	})
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	if got := w.Finished(task, nil); got.State != model.TaskCompleted || got.Steps[1].Progress != "" {
		t.Errorf("got task %+v, want it completed without the error", got)
	}
}

func TestVMRefusals(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("data", 1)))
	other := controltest.DiskSpec("other", 1)
	elsewhere := "h1"
	if controltest.GetDisk(w, disk).Host == "h1" {
		elsewhere = "h2"
	}
	other.Affinities = []model.LocalitySpec{{Kind: "host", ID: elsewhere}}
	far := w.Done(s.Disks.CreateDisk(ctx, w.Project, other))
	if controltest.GetDisk(w, far).Host != elsewhere {
		t.Fatalf("got a disk on %s, want %s", controltest.GetDisk(w, far).Host, elsewhere)
	}
	resident := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "resident")))
	cluster := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	nodes, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: cluster})
	if err != nil {
		t.Fatal(err)
	}
	before := w.Dump()
	boot := controltest.VMSpec(w, "x").AttachedDisks[0]
	for name, tt := range map[string]struct {
		change   func(*model.VMCreateSpec)
		code     model.Code
		wantText string
	}{
		"invalid name":        {func(v *model.VMCreateSpec) { v.Name = "1" }, model.CodeInvalidEntity, "name"},
		"unknown image":       {func(v *model.VMCreateSpec) { v.SourceImageID = "x" }, model.CodeImageNotFound, "x"},
		"unknown flavor":      {func(v *model.VMCreateSpec) { v.Flavor = "x" }, model.CodeFlavorNotFound, "flavor"},
		"unknown disk flavor": {func(v *model.VMCreateSpec) { v.AttachedDisks[0].Flavor = "x" }, model.CodeFlavorNotFound, "attachedDisks[0].flavor"},
		"unknown subnet":      {func(v *model.VMCreateSpec) { v.Subnets = []string{"x"} }, model.CodeNetworkNotFound, "x"},
		"no boot disk":        {func(v *model.VMCreateSpec) { v.AttachedDisks[0].BootDisk, v.AttachedDisks[0].CapacityGB = false, 1 }, model.CodeInvalidEntity, "bootDisk"},
		"two boot disks":      {func(v *model.VMCreateSpec) { b := boot; b.Name = "b"; v.AttachedDisks = append(v.AttachedDisks, b) }, model.CodeInvalidEntity, "was 2"},
		"duplicate disk name": {func(v *model.VMCreateSpec) { v.AttachedDisks = append(v.AttachedDisks, boot) }, model.CodeInvalidEntity, "two disks"},
		"disk without size": {func(v *model.VMCreateSpec) {
			b := boot
			b.Name, b.BootDisk = "b", false
			v.AttachedDisks = append(v.AttachedDisks, b)
		}, model.CodeInvalidEntity, "capacityGb"},
		"invalid variable name":  {func(v *model.VMCreateSpec) { v.Environment = map[string]string{"1": ""} }, model.CodeInvalidEntity, "environment"},
		"invalid variable value": {func(v *model.VMCreateSpec) { v.Environment = map[string]string{"A": "x\ny"} }, model.CodeInvalidEntity, "control characters"},
		"environment too large":  {func(v *model.VMCreateSpec) { v.Environment = map[string]string{"A": strings.Repeat("x", 65536)} }, model.CodeInvalidEntity, "65536 bytes"},
		"empty tag":              {func(v *model.VMCreateSpec) { v.Tags = []string{""} }, model.CodeInvalidEntity, "tags[0]"},
		"affinity to a VM":       {func(v *model.VMCreateSpec) { v.Affinities = []model.LocalitySpec{{Kind: "vm", ID: resident}} }, model.CodeInvalidEntity, "affinities[0].kind"},
		"disks on two hosts": {func(v *model.VMCreateSpec) {
			v.Affinities = []model.LocalitySpec{{Kind: "disk", ID: disk}, {Kind: "disk", ID: far}}
		}, model.CodeUnfulfillableDisks, "affinities[1]"},
		"two hosts": {func(v *model.VMCreateSpec) {
			v.Affinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}, {Kind: "host", ID: "h2"}}
		}, model.CodeMoreThanOneHostAffinity, ""},
		"unknown port group": {func(v *model.VMCreateSpec) { v.Affinities = []model.LocalitySpec{{Kind: "portGroup", ID: "x"}} }, model.CodeUnfulfillableAffinities, "port group"},
		"unknown zone":       {func(v *model.VMCreateSpec) { v.Affinities = []model.LocalitySpec{{Kind: "availabilityZone", ID: "x"}} }, model.CodeAvailabilityZoneNotFound, ""},
		"anti-affinity to all hosts": {func(v *model.VMCreateSpec) {
			v.AntiAffinities = []model.LocalitySpec{{Kind: "host", ID: "h1"}, {Kind: "host", ID: "h2"}}
		}, model.CodeUnfulfillableAffinities, ""},
		"conflicting affinities": {func(v *model.VMCreateSpec) {
			v.Affinities = []model.LocalitySpec{{Kind: "host", ID: controltest.GetVM(w, resident).Host}}
			v.AntiAffinities = []model.LocalitySpec{{Kind: "vm", ID: resident}}
		}, model.CodeUnfulfillableAffinities, ""},
		"anti-affinity to a disk": {func(v *model.VMCreateSpec) { v.AntiAffinities = []model.LocalitySpec{{Kind: "disk", ID: disk}} }, model.CodeInvalidEntity, "antiAffinities[0].kind"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := controltest.VMSpec(w, "x")
			tt.change(&spec)
			_, err := s.VMs.CreateVM(ctx, w.Project, spec)
			if e := controltest.Refused(t, err, tt.code); !strings.Contains(e.Message, tt.wantText) {
				t.Errorf("got message %q, want it to contain %q", e.Message, tt.wantText)
			}
		})
	}
	for name, tt := range map[string]struct {
		do   func() (*model.Task, error)
		code model.Code
	}{
		"VM with unknown flavor": {func() (*model.Task, error) {
			return s.VMs.CreateVM(ctx, w.Project, withFlavor(controltest.VMSpec(w, "x"), "huge"))
		}, model.CodeFlavorNotFound},
		"stop a cluster node":   {func() (*model.Task, error) { return s.VMs.StopVM(ctx, nodes[0].ID) }, model.CodeInvalidOperation},
		"delete a cluster node": {func() (*model.Task, error) { return s.VMs.DeleteVM(ctx, nodes[0].ID) }, model.CodeInvalidOperation},
		"start unknown VM":      {func() (*model.Task, error) { return s.VMs.StartVM(ctx, "x") }, model.CodeVMNotFound},
		"attach unknown disk": {func() (*model.Task, error) {
			return s.VMs.AttachDisk(ctx, resident, model.VMDiskOperation{DiskID: "x"})
		}, model.CodeDiskNotFound},
		"invalid mount path": {func() (*model.Task, error) {
			return s.VMs.AttachDisk(ctx, resident, localDiskOp(w, resident, disk, far, "../etc"))
		}, model.CodeInvalidEntity},
		"invalid disk name": {func() (*model.Task, error) { return s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("1", 1)) }, model.CodeInvalidEntity},
		"disk with unknown flavor": {func() (*model.Task, error) {
			d := controltest.DiskSpec("d", 1)
			d.Flavor = "x"
			return s.Disks.CreateDisk(ctx, w.Project, d)
		}, model.CodeFlavorNotFound},
		"disk too large": {func() (*model.Task, error) {
			return s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("d", 1<<22))
		}, model.CodeNotEnoughDatastore},
		"resume a stopped VM": {func() (*model.Task, error) { return s.VMs.ResumeVM(ctx, resident) }, model.CodeStateError},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := tt.do()
			controltest.Refused(t, err, tt.code)
		})
	}
	controltest.Same(t, before, w.Dump())
	w.AuditHosts()
}

func withFlavor(v model.VMCreateSpec, flavor string) model.VMCreateSpec {
	v.Flavor = flavor
	return v
}

// remoteDiskOp returns an operation on whichever of two disks is not on the VM's host.
func remoteDiskOp(w *controltest.World, vm, a, b string) model.VMDiskOperation {
	if controltest.GetDisk(w, a).HostID == controltest.GetVM(w, vm).HostID {
		return model.VMDiskOperation{DiskID: b}
	}
	return model.VMDiskOperation{DiskID: a}
}

// localDiskOp returns an operation that mounts, at path, whichever of two disks is on the VM's host.
func localDiskOp(w *controltest.World, vm, a, b, path string) model.VMDiskOperation {
	op := model.VMDiskOperation{DiskID: a, Arguments: map[string]string{"path": path}}
	if remoteDiskOp(w, vm, a, b).DiskID == a {
		op.DiskID = b
	}
	return op
}

// On an unreachable host, operations fail at their deadline, and deletions complete and leave orphans.
func TestVMOnSilentHost(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	before := w.Dump()
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("data", 1)))
	w.Done(s.VMs.AttachDisk(ctx, id, model.VMDiskOperation{DiskID: disk}))
	w.Done(s.VMs.StartVM(ctx, id))
	w.Fleet.Host("h1").SetDown(true)
	task, err := s.VMs.StopVM(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.VMs.SuspendVM(ctx, id)
	controltest.Refused(t, err, model.CodeConcurrentTask)
	controltest.Await(w, store.Hosts, "the host to be marked unreachable", func() bool {
		h, _ := store.Hosts.Get(w.Store, w.Hosts[0])
		return !h.Answers()
	})
	w.Clock.Advance(2 * vms.WorkDeadline)
	if e := controltest.FailedStep(t, w.Finished(task, nil)); e.Code != model.CodeHostUnreachable ||
		controltest.GetVM(w, id).State != model.VMStarted {
		t.Errorf("got error %v and state %s, want HostUnreachable and STARTED", &e, controltest.GetVM(w, id).State)
	}
	gone, err := s.VMs.DeleteVM(ctx, id)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.VMs, "the VM deletion to fail", func() bool {
		return model.ConditionOf(controltest.GetVM(w, id).Conditions, hosts.ConditionDeleted).Status == "False"
	})
	w.Clock.Advance(2 * hosts.OrphanAfter)
	w.Done(gone, nil)
	goneDisk, err := s.Disks.DeleteDisk(ctx, disk)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Disks, "the disk deletion to fail", func() bool {
		return model.ConditionOf(controltest.GetDisk(w, disk).Conditions, hosts.ConditionDeleted).Status == "False"
	})
	w.Clock.Advance(2 * hosts.OrphanAfter)
	w.Done(goneDisk, nil)
	w.Audit()
	if n, _ := store.Orphans.Count(w.Store, store.Query{}); n != 2 {
		t.Errorf("got %d orphans, want 2", n)
	}
	w.Fleet.Host("h1").SetDown(false)
	controltest.Await(w, store.Orphans, "the orphans to be removed", func() bool { n, _ := store.Orphans.Count(w.Store, store.Query{}); return n == 0 })
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A VM that was removed directly on its host can be deleted after it is stopped or marked missing.
func TestVMRemovedByHand(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	before := w.Dump()
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("data", 1)))
	for _, stop := range []bool{true, false} {
		id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
		w.Done(s.VMs.AttachDisk(ctx, id, model.VMDiskOperation{DiskID: disk}))
		w.Done(s.VMs.StartVM(ctx, id))
		w.Fleet.Host("h1").Remove(id)
		if stop {
			w.Done(s.VMs.StopVM(ctx, id))
			w.Done(s.VMs.DetachDisk(ctx, id, model.VMDiskOperation{DiskID: disk}))
		} else {
			w.Done(s.Hosts.SyncHost(ctx, w.Hosts[0]))
			controltest.Await(w, store.VMs, "the VM to be marked missing", func() bool {
				return model.ConditionOf(controltest.GetVM(w, id).Conditions, vms.ConditionPresent).Status == "False"
			})
		}
		w.Done(s.VMs.DeleteVM(ctx, id))
	}
	w.Done(s.Disks.DeleteDisk(ctx, disk))
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
}

// A VM that loses power is restarted by a task, so a concurrent stop is rejected rather than lost. If
// the restart fails, the VM is marked STOPPED.
func TestVMRestartsAfterPowerLoss(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
	w.Done(s.VMs.StartVM(ctx, id))
	starts, proceed := make(chan bool), make(chan error)
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if c.Op != "StartVM" || m != sim.Before {
			return nil
		}
		starts <- true
		return <-proceed
	})
	off := func() {
		w.Fleet.Host("h1").PowerOff(id)
		w.Done(s.Hosts.SyncHost(ctx, w.Hosts[0]))
		<-starts
	}
	off()
	_, err := s.VMs.StopVM(ctx, id)
	again := controltest.Refused(t, err, model.CodeConcurrentTask).Data["task"]
	proceed <- nil
	if task := w.Finished(store.Tasks.Get(w.Store, again)); task.Operation != vms.OpStart || task.State != model.TaskCompleted {
		t.Errorf("got conflicting task\n%s\nwant a completed start", controltest.Describe(task))
	}
	off()
	proceed <- model.Errorf(model.CodeHypervisorError, "no memory is left")
	controltest.Await(w, store.VMs, "the VM to be marked STOPPED", func() bool { return controltest.GetVM(w, id).State == model.VMStopped })
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	w.Done(s.VMs.DeleteVM(ctx, id))
}

// Retrying after a lost response creates no duplicates. An unknown disk is removed after the grace
// period.
func TestVMLostResponses(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := context.Background()
	var lost sync.Map
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if m != sim.After || c.ID == "" || c.Op == "EnsureImage" {
			return nil
		}
		if _, again := lost.LoadOrStore(c.Op+c.ID, true); !again {
			return model.Errorf(model.CodeHostUnreachable, "the answer was lost")
		}
		return nil
	})
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
	disk := w.Done(s.Disks.CreateDisk(ctx, w.Project, controltest.DiskSpec("data", 1)))
	for _, do := range []func(context.Context, string) (*model.Task, error){s.VMs.StartVM, s.VMs.SuspendVM, s.VMs.ResumeVM, s.VMs.RestartVM} {
		w.Done(do(ctx, id))
	}
	w.Done(s.VMs.AttachDisk(ctx, id, model.VMDiskOperation{DiskID: disk}))
	w.AuditHosts()
	w.Done(s.VMs.DetachDisk(ctx, id, model.VMDiskOperation{DiskID: disk}))
	w.Done(s.VMs.StopVM(ctx, id))
	w.Done(s.VMs.DeleteVM(ctx, id))
	w.Done(s.Disks.DeleteDisk(ctx, disk))
	w.AuditHosts()
	w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })

	d, _, err := w.Fleet.Connect(ctx, hypervisor.Target{Address: "h1"})
	if err != nil {
		t.Fatal(err)
	}
	stray := hypervisor.DiskSpec{ID: tasks.NewID(), Name: "stray", Size: controltest.GiB, Datastore: "default", Owner: w.ID.ID}
	if err := d.CreateDisk(ctx, stray); err != nil {
		t.Fatal(err)
	}
	stepper := w.Step()
	stepper.Check(w.Hosts[0])
	if o := controltest.ListOrphans(w); len(o) != 1 || o[0].ID != stray.ID {
		t.Errorf("got orphans %+v, want only the stray disk", o)
	}
	w.Clock.Advance(orphans.Grace)
	stepper.Check(w.Hosts[0])
	if o := controltest.ListOrphans(w); len(o) != 0 {
		t.Errorf("got orphans %+v, want none", o)
	}
	w.AuditHosts()
}
