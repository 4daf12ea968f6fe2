package conformance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing/iotest"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// disk returns a small disk with a new ID.
func (s *suite) disk(name string) hypervisor.DiskSpec {
	return hypervisor.DiskSpec{ID: uuid.NewString(), Name: name, Size: max(64<<20, s.DiskUnit), Datastore: s.Datastore, Owner: owner}
}

// diskAt returns the disk with a path in the VM.
func diskAt(spec hypervisor.DiskSpec) hypervisor.DiskAt {
	return hypervisor.DiskAt{DiskSpec: spec, Path: "/mnt/" + spec.Name}
}

// createDisk creates a disk and deletes it at the end of the case.
func (s *suite) createDisk(name string) hypervisor.DiskSpec {
	s.Helper()
	spec := s.disk(name)
	s.deleteLater(spec)
	s.ok(s.Driver.CreateDisk(s.ctx, spec), "create disk "+name)
	return spec
}

// deleteLater deletes a disk at the end of the case.
func (s *suite) deleteLater(spec hypervisor.DiskSpec) {
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), caseTimeout)
		defer cancel()
		if err := s.Driver.DeleteDisk(ctx, spec.ID); err != nil {
			s.Errorf("clean up disk %s: %v", spec.Name, err)
		}
	})
}

// attachedTo ends the case unless the disk exists and is attached to exactly these VMs.
func (s *suite) attachedTo(id string, vms ...string) {
	s.Helper()
	list, err := s.Other.Disks(s.ctx)
	s.ok(err, "list disks")
	i := slices.IndexFunc(list, func(d hypervisor.Disk) bool { return d.ID == id })
	if i < 0 {
		s.Fatalf("got disks %+v, want %s among them", list, id)
	}
	if list[i].Owner != owner || !slices.Equal(list[i].VMs, vms) {
		s.Fatalf("got disk %+v, want it attached to %v", list[i], vms)
	}
}

// prints waits for a text on a VM's console.
func (s *suite) prints(id, text string) {
	s.Helper()
	if s.NoGuests {
		return
	}
	s.eventually(text+" on the console", func() bool {
		console, err := s.output(id, 16<<10)
		s.ok(err, "console")
		return strings.Contains(console, text)
	})
}

// sees waits until a VM reports how many earlier boots have written to a disk.
func (s *suite) sees(id string, disk hypervisor.DiskSpec, boots int) {
	s.Helper()
	name := diskAt(disk).Path
	if s.Machines != nil && !s.NoGuests {
		name = s.Machines.Device(disk.ID)
	}
	s.prints(id, fmt.Sprintf("disk %s seen %d times before", name, boots))
}

func suspend(s *suite) {
	s.needs(model.CapabilitySuspend)
	spec := s.spec("still")
	s.create(spec)
	s.ok(s.Driver.SuspendVM(s.ctx, spec.ID), "suspend a stopped VM")
	s.power(spec.ID, hypervisor.Stopped)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.ok(s.Driver.SuspendVM(s.ctx, spec.ID), "suspend")
	s.power(spec.ID, hypervisor.Suspended)
	s.ok(s.Driver.SuspendVM(s.ctx, spec.ID), "suspend again")
	s.power(spec.ID, hypervisor.Suspended)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "resume")
	s.power(spec.ID, hypervisor.Running)
	s.ok(s.Driver.SuspendVM(s.ctx, spec.ID), "suspend once more")
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop a suspended VM")
	s.power(spec.ID, hypervisor.Stopped)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start it again")
	s.ok(s.Driver.SuspendVM(s.ctx, spec.ID), "suspend before deleting")
	s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete a suspended VM")
}

func disksOutlive(s *suite) {
	s.needs(model.CapabilityDisks)
	k := s.createDisk("data")
	first, second := s.spec("first"), s.spec("second")
	second.Networks = []model.VMNetwork{s.Network(1)}
	s.create(first)
	s.ok(s.Driver.AttachDisk(s.ctx, first.ID, diskAt(k)), "attach")
	s.ok(s.Other.AttachDisk(s.ctx, first.ID, diskAt(k)), "attach again")
	s.attachedTo(k.ID, first.ID)
	s.ok(s.Driver.StartVM(s.ctx, first.ID), "start")
	s.sees(first.ID, k, 0)
	s.code(s.Driver.DeleteDisk(s.ctx, k.ID), model.CodeHypervisorError, "delete an attached disk")
	s.ok(s.Driver.DeleteVM(s.ctx, first.ID), "delete the running VM")
	s.attachedTo(k.ID)
	s.create(second)
	s.ok(s.Driver.AttachDisk(s.ctx, second.ID, diskAt(k)), "attach to another VM")
	if !s.holdsOne() {
		third := s.spec("third")
		third.Networks = []model.VMNetwork{s.Network(3)}
		s.create(third)
		s.code(s.Driver.AttachDisk(s.ctx, third.ID, diskAt(k)), model.CodeHypervisorError, "attach a disk of another VM")
	}
	s.ok(s.Driver.StartVM(s.ctx, second.ID), "start the other VM")
	s.sees(second.ID, k, 1)
	s.ok(s.Driver.StopVM(s.ctx, second.ID, 0), "stop the other VM")
	s.ok(s.Driver.DetachDisk(s.ctx, second.ID, k.ID), "detach")
	s.ok(s.Driver.DetachDisk(s.ctx, second.ID, k.ID), "detach again")
	s.attachedTo(k.ID)
}

func disksMove(s *suite) {
	s.needs(model.CapabilityDiskMoves)
	k := s.createDisk("moved")
	spec := s.spec("mover")
	s.create(spec)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.sees(spec.ID, k, 0)
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	s.ok(s.Driver.DetachDisk(s.ctx, spec.ID, k.ID), "detach")
	var content bytes.Buffer
	s.notFound(s.Driver.ExportDisk(s.ctx, uuid.NewString(), io.Discard), "export a missing disk")
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach once more")
	s.code(s.Driver.ExportDisk(s.ctx, k.ID, io.Discard), model.CodeHypervisorError, "export an attached disk")
	s.ok(s.Driver.DetachDisk(s.ctx, spec.ID, k.ID), "detach once more")
	s.ok(s.Driver.ExportDisk(s.ctx, k.ID, &content), "export")
	content.Reset()
	s.ok(s.Driver.ExportDisk(s.ctx, k.ID, &content), "export again")
	s.attachedTo(k.ID)
	copied := s.disk("moved")
	s.Cleanup(func() {
		if err := s.Driver.DeleteDisk(context.WithoutCancel(s.ctx), copied.ID); err != nil {
			s.Error(err)
		}
	})
	broken := errors.New("the other host is down")
	cut := io.MultiReader(bytes.NewReader(content.Bytes()[:content.Len()/2]), iotest.ErrReader(broken))
	if err := s.Driver.ImportDisk(s.ctx, copied, cut); !errors.Is(err, broken) {
		s.Errorf("import half a disk: got error %v, want %v", err, broken)
	}
	if list, err := s.Driver.Disks(s.ctx); err != nil || len(list) != 1 {
		s.Errorf("after importing half a disk: got disks %+v, %v, want one", list, err)
	}
	s.ok(s.Other.ImportDisk(s.ctx, copied, &content), "import")
	s.attachedTo(copied.ID)
	s.ok(s.Driver.DeleteDisk(s.ctx, k.ID), "delete the original")
	s.attachedTo(copied.ID)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(copied)), "attach the copy")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start with the copy")
	s.sees(spec.ID, copied, 1)
	s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
}

func disksWhileRunning(s *suite) {
	s.needs(model.CapabilityDisks)
	k := s.createDisk("hot")
	spec := s.spec("runs")
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach")
	s.attachedTo(k.ID, spec.ID)
	s.power(spec.ID, hypervisor.Running)
	s.ok(s.Driver.DetachDisk(s.ctx, spec.ID, k.ID), "detach")
	s.attachedTo(k.ID)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach once more")
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start with the disk")
	s.sees(spec.ID, k, 0)
}

func disksOfVM(s *suite) {
	s.needs(model.CapabilityDisks)
	s.needs(model.CapabilityStandaloneVMs)
	spec := s.spec("scratchy")
	spec.Environment = map[string]string{"GREETING": "good morning"}
	spec.Disks = []hypervisor.DiskAt{diskAt(s.disk("scratch")), diskAt(s.disk("more"))}
	s.create(spec)
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.prints(spec.ID, "GREETING good morning")
	s.sees(spec.ID, spec.Disks[0].DiskSpec, 0)
	s.sees(spec.ID, spec.Disks[1].DiskSpec, 0)
	kept := s.createDisk("kept")
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(kept)), "attach")
	s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	s.attachedTo(kept.ID)
	list, err := s.Driver.Disks(s.ctx)
	s.ok(err, "list disks")
	if len(list) != 1 {
		s.Errorf("got disks %+v, want only the attached one", list)
	}

	refused := s.spec("refused")
	refused.ImageID, refused.Disks = uuid.NewString(), []hypervisor.DiskAt{diskAt(s.disk("of-nothing"))}
	s.cleanUp(refused.ID)
	_, err = s.createOn(s.ctx, s.Driver, refused)
	s.code(err, model.CodeHypervisorError, "create without an image")
	if list, err = s.Driver.Disks(s.ctx); err != nil || len(list) != 1 {
		s.Errorf("after a failed create: got disks %+v, %v, want one", list, err)
	}
}

func disksIdempotent(s *suite) {
	s.needs(model.CapabilityDisks)
	k := s.createDisk("twice")
	s.ok(s.Other.CreateDisk(s.ctx, k), "create again")
	s.attachedTo(k.ID)
	theirs := k
	theirs.Owner = another
	s.code(s.Driver.CreateDisk(s.ctx, theirs), model.CodeHypervisorError, "create with the ID of another installation's disk")
	nowhere := s.disk("nowhere")
	nowhere.Datastore = "nowhere"
	s.code(s.Driver.CreateDisk(s.ctx, nowhere), model.CodeHypervisorError, "create on a missing datastore")
	spec := s.spec("without")
	s.create(spec)
	s.notFound(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(s.disk("missing"))), "attach a missing disk")
	s.notFound(s.Driver.AttachDisk(s.ctx, uuid.NewString(), diskAt(k)), "attach to a missing VM")
	s.ok(s.Driver.DeleteDisk(s.ctx, k.ID), "delete")
	s.ok(s.Driver.DeleteDisk(s.ctx, k.ID), "delete again")
}
