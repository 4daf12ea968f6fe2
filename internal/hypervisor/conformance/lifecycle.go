package conformance

import (
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

func createTwice(s *suite) {
	spec := s.spec("twice")
	first := s.create(spec)
	if first.ID != spec.ID || first.Name != spec.Name || first.Owner != owner || first.Power != s.created() {
		s.Errorf("create: got %+v, want a %s VM as specified", first, s.created())
	}
	second, err := s.createOn(s.ctx, s.Driver, spec)
	s.ok(err, "create again")
	if second.ID != first.ID || second.Power != s.created() {
		s.Errorf("create again: got %+v, want the same %s VM", second, s.created())
	}
	looked, err := s.Other.VM(s.ctx, spec.ID)
	s.ok(err, "look up in another session")
	if looked.ID != spec.ID || looked.Name != spec.Name || looked.Owner != owner || looked.Power != s.created() {
		s.Errorf("look up: got %+v, want the same %s VM", looked, s.created())
	}
	// A running VM is returned as well, and keeps running.
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	third, err := s.createOn(s.ctx, s.Driver, spec)
	s.ok(err, "create while it runs")
	if third.Power != hypervisor.Running {
		s.Errorf("create while it runs: got %+v, want the running VM", third)
	}
}

func createConcurrent(s *suite) {
	s.ensureImage()
	spec := s.spec("at-once")
	s.cleanUp(spec.ID)
	for _, err := range parallel(3, func() error { _, err := s.createOn(s.ctx, s.Driver, spec); return err }) {
		s.ok(err, "create")
	}
	vms, err := s.Driver.VMs(s.ctx)
	s.ok(err, "list")
	if len(vms) != 1 || vms[0].ID != spec.ID {
		s.Errorf("got VMs %+v, want one", vms)
	}
}

func createRefused(s *suite) {
	s.ensureImage()
	for name, change := range map[string]func(*hypervisor.VMSpec){
		"unknown image":     func(v *hypervisor.VMSpec) { v.ImageID = uuid.NewString() },
		"unknown datastore": func(v *hypervisor.VMSpec) { v.Datastore = "nowhere" },
		"unknown network":   func(v *hypervisor.VMSpec) { v.Networks[0].Network = "nowhere" },
	} {
		spec := s.spec("refused")
		if change(&spec); spec.Datastore != s.Datastore && !needsDatastore(s.declared) {
			continue
		}
		s.cleanUp(spec.ID)
		_, err := s.createOn(s.ctx, s.Driver, spec)
		s.code(err, model.CodeHypervisorError, name)
		if s.listed(spec.ID) && !s.assigns() { // the addresses stay until DeleteVM
			s.Errorf("%s: the failed create left a VM behind", name)
		}
		s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	}
	spec := s.spec("bad-id")
	spec.ID = "../../etc"
	if _, err := s.createOn(s.ctx, s.Driver, spec); err == nil {
		s.Error("got no error for an ID that is a path")
	}
}

func createDuplicate(s *suite) {
	spec := s.spec("mine")
	s.create(spec)
	theirs := spec
	theirs.Owner = another
	_, err := s.createOn(s.ctx, s.Other, theirs)
	s.code(err, model.CodeHypervisorError, "create with the ID of another installation's VM")
	vm, err := s.Driver.VM(s.ctx, spec.ID)
	s.ok(err, "look up")
	if vm.Owner != owner {
		s.Errorf("got owner %s, want %s", vm.Owner, owner)
	}
}

func startStop(s *suite) {
	spec := s.spec("startstop")
	s.create(spec)
	for range 2 {
		s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop a stopped VM")
		s.ok(s.Driver.StopVM(s.ctx, spec.ID, 1), "stop a stopped VM with grace")
		s.power(spec.ID, hypervisor.Stopped)
		s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
		s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start a running VM")
		s.power(spec.ID, hypervisor.Running)
		s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
		s.power(spec.ID, hypervisor.Stopped)
	}
	for _, err := range parallel(3, func() error { return s.Driver.StartVM(s.ctx, spec.ID) }) {
		s.ok(err, "start in parallel")
	}
	s.power(spec.ID, hypervisor.Running)
	for _, err := range parallel(3, func() error { return s.Driver.StopVM(s.ctx, spec.ID, 0) }) {
		s.ok(err, "stop in parallel")
	}
	s.power(spec.ID, hypervisor.Stopped)
}

func stopGracefully(s *suite) {
	spec := s.spec("graceful")
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 60), "stop")
	s.power(spec.ID, hypervisor.Stopped)
}

func deleteAny(s *suite) {
	for _, running := range []bool{false, true} {
		spec := s.spec("gone")
		s.create(spec)
		if running {
			s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
		}
		for _, err := range parallel(2, func() error { return s.Driver.DeleteVM(s.ctx, spec.ID) }) {
			s.ok(err, "delete in parallel")
		}
		s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete again")
		_, err := s.Driver.VM(s.ctx, spec.ID)
		s.notFound(err, "look up")
		if s.listed(spec.ID) {
			s.Error("the deleted VM is still listed")
		}
		// The ID can be used again.
		s.create(spec)
		s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete the second")
	}
}

func deleteWhileCreating(s *suite) {
	s.ensureImage()
	spec := s.spec("race")
	s.cleanUp(spec.ID)
	created := make(chan error, 1)
	go func() { _, err := s.createOn(s.ctx, s.Driver, spec); created <- err }()
	s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	if err := <-created; err != nil && s.ctx.Err() != nil {
		s.Fatalf("create: %v", err)
	}
	// Whichever call ended last, a VM can be created, started and deleted again.
	vm, err := s.createOn(s.ctx, s.Driver, spec)
	s.ok(err, "create")
	if vm.Power != s.created() {
		s.Errorf("got %+v, want a %s VM", vm, s.created())
	}
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.ok(s.Driver.DeleteVM(s.ctx, spec.ID), "delete")
	_, err = s.Driver.VM(s.ctx, spec.ID)
	s.notFound(err, "look up")
}

func node(s *suite) {
	spec := s.spec("node")
	spec.Node = true
	s.create(spec)
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
}

// booted waits until the console shows the VM's user data.
func (s *suite) booted(spec hypervisor.VMSpec) {
	s.Helper()
	if s.NoGuests {
		return
	}
	s.eventually("the VM's user data on its console", func() bool {
		text, err := s.output(spec.ID, 4096)
		s.ok(err, "console")
		return strings.Contains(text, "# of "+spec.Name)
	})
}

func inside(s *suite) {
	spec := s.spec("inside")
	spec.Networks = []model.VMNetwork{s.Network(2)}
	s.create(spec)
	text, err := s.output(spec.ID, 4096)
	s.ok(err, "console of a VM that never ran")
	if text != "" && !s.StartsNodes {
		s.Errorf("got console output %q of a VM that never ran, want none", text)
	}
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.booted(spec)
	s.eventually("the VM's address", func() bool {
		vm, err := s.Driver.VM(s.ctx, spec.ID)
		s.ok(err, "look up")
		return slices.Equal(vm.Addresses, []string{spec.Networks[0].IPAddress})
	})
	if !s.declared.Supports(model.CapabilityConsoles) {
		return
	}
	// The output can be read repeatedly, also after the VM has stopped.
	s.booted(spec)
	for _, size := range []int{0, 1, 10} {
		text, err := s.Driver.ConsoleTail(s.ctx, spec.ID, size)
		s.ok(err, "console")
		if len(text) != size {
			s.Errorf("got console output %q, want the last %d bytes", text, size)
		}
	}
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	s.booted(spec)
}

func hasSize(s *suite, id string, want model.Capacity) {
	vms, err := s.Driver.VMs(s.ctx)
	s.ok(err, "list")
	if !slices.ContainsFunc(vms, func(vm hypervisor.VM) bool { return vm.ID == id && vm.HasCPUs(want) && vm.HasMemory(want) }) {
		s.Errorf("got VMs %+v, want %s with the size %+v", vms, id, want)
	}
}

func resize(s *suite) {
	s.needs(model.CapabilityResize)
	spec := s.spec("resized")
	s.notFound(s.Driver.ResizeVM(s.ctx, spec.ID, spec.Resources), "resize a missing VM")
	var kept []hypervisor.DiskSpec
	if s.declared.Supports(model.CapabilityDisks) {
		kept = append(kept, s.createDisk("kept"))
	}
	s.create(spec)
	for _, k := range kept {
		s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach a disk")
	}
	hasSize(s, spec.ID, spec.Resources)
	more := model.Capacity{MilliCPU: 2 * spec.Resources.MilliCPU, Memory: 2 * spec.Resources.Memory}
	for range 2 {
		s.ok(s.Driver.ResizeVM(s.ctx, spec.ID, more), "resize")
		hasSize(s, spec.ID, more)
		s.power(spec.ID, hypervisor.Stopped)
	}
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	for _, k := range kept {
		s.attachedTo(k.ID, spec.ID)
		s.sees(spec.ID, k, 0)
	}
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	s.ok(s.Driver.ResizeVM(s.ctx, spec.ID, spec.Resources), "resize back")
}
