package conformance

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// grow enlarges a disk. The refusal of a smaller size shows that the host has the new one.
func (s *suite) grow(id string, size int64) {
	s.Helper()
	s.ok(s.Driver.GrowDisk(s.ctx, id, size), "grow")
	s.code(s.Other.GrowDisk(s.ctx, id, size-max(16<<20, s.DiskUnit)), model.CodeUnsupported, "shrink")
	s.ok(s.Other.GrowDisk(s.ctx, id, size), "grow again")
}

func disksGrow(s *suite) {
	s.needs(model.CapabilityDisks)
	k := s.createDisk("grown")
	s.notFound(s.Driver.GrowDisk(s.ctx, uuid.NewString(), k.Size), "grow a missing disk")
	s.grow(k.ID, 2*k.Size)
	s.attachedTo(k.ID)
	spec := s.spec("grower")
	s.create(spec)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.sees(spec.ID, k, 0)
	s.grow(k.ID, 3*k.Size)
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start again")
	s.sees(spec.ID, k, 1)
}

func disksCopied(s *suite) {
	s.needs(model.CapabilityDisks)
	k := s.createDisk("original")
	snapshot, clone := s.disk("snapshot"), s.disk("clone")
	s.deleteLater(snapshot)
	s.deleteLater(clone)
	snapshot.Source, clone.Source = k.ID, snapshot.ID
	s.notFound(s.Driver.CreateDisk(s.ctx, clone), "copy a missing disk")

	spec := s.spec("copier")
	s.create(spec)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start")
	s.sees(spec.ID, k, 0)
	err := s.Driver.CreateDisk(s.ctx, snapshot)
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop")
	if errors.Is(err, model.ErrorOf(model.CodeUnsupported)) {
		s.Log(err)
		s.ok(s.Driver.DetachDisk(s.ctx, spec.ID, k.ID), "detach")
		err = s.Driver.CreateDisk(s.ctx, snapshot)
		s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(k)), "attach again")
	}
	s.ok(err, "copy")
	s.attachedTo(snapshot.ID)

	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start, to change the original")
	s.sees(spec.ID, k, 1)
	s.ok(s.Driver.StopVM(s.ctx, spec.ID, 0), "stop again")
	s.ok(s.Other.CreateDisk(s.ctx, snapshot), "repeat the copy")
	s.ok(s.Driver.CreateDisk(s.ctx, clone), "copy the copy")
	s.ok(s.Driver.DeleteDisk(s.ctx, snapshot.ID), "delete the first copy")
	s.grow(clone.ID, 2*k.Size)
	s.ok(s.Driver.AttachDisk(s.ctx, spec.ID, diskAt(clone)), "attach the second copy")
	s.ok(s.Driver.StartVM(s.ctx, spec.ID), "start with both")
	s.sees(spec.ID, k, 2)
	s.sees(spec.ID, clone, 1)

	list, err := s.Driver.Disks(s.ctx)
	s.ok(err, "list disks")
	list = slices.DeleteFunc(list, func(d hypervisor.Disk) bool { return d.Serial == "" })
	if s.Machines == nil && len(list) > 0 || s.Machines != nil && (len(list) != 2 || list[0].Serial == list[1].Serial) {
		s.Errorf("got the disks with serial numbers %+v, want two different ones in a machine, and none in a container", list)
	}
}

// vmCopied also copies the copy, whose disks a host may store in another way.
func vmCopied(s *suite) {
	s.needs(model.CapabilityVMMoves)
	if s.Copier == nil {
		s.Skip("the driver cannot copy VMs")
	}
	instance := func(host hypervisor.Driver, network int) hypervisor.Instance {
		spec := s.spec("traveller")
		spec.Networks[0] = s.Network(network) // one host may refuse the same address twice
		spec.Disks = []hypervisor.DiskAt{diskAt(s.disk("scratch")), diskAt(s.disk("more"))}
		s.cleanUp(spec.ID)
		return hypervisor.Instance{Host: host, Spec: spec}
	}
	boot := func(vm hypervisor.Instance, timesBefore int) {
		s.ok(s.Driver.StartVM(s.ctx, vm.Spec.ID), "start")
		seen := fmt.Sprintf("seen %d times before", timesBefore)
		s.eventually("each disk is "+seen, func() bool {
			console, err := s.Driver.ConsoleTail(s.ctx, vm.Spec.ID, 16<<10)
			s.ok(err, "console")
			return strings.Count(console, seen) >= len(vm.Spec.Disks)
		})
	}
	from := instance(s.Driver, 0)
	s.notFound(s.Copier.CopyVM(s.ctx, from, instance(s.Other, 1)), "copy a missing VM")
	s.create(from.Spec)
	boot(from, 0)
	s.code(s.Copier.CopyVM(s.ctx, from, instance(s.Other, 1)), model.CodeHypervisorError, "copy a running VM")
	for i, host := range []hypervisor.Driver{s.Other, s.Driver} {
		to := instance(host, i+1)
		to.Spec.ImageID = uuid.NewString()
		s.ok(s.Driver.StopVM(s.ctx, from.Spec.ID, 0), "stop")
		s.ok(s.Copier.CopyVM(s.ctx, from, to), "copy")
		s.power(to.Spec.ID, hypervisor.Stopped)
		s.ok(s.Copier.PurgeVM(s.ctx, from), "purge the original")
		boot(to, i+1)
		from = to
	}
	refused := instance(s.Other, 3)
	refused.Spec.Networks[0].Network = "nowhere"
	s.ok(s.Driver.StopVM(s.ctx, from.Spec.ID, 0), "stop")
	if s.Copier.CopyVM(s.ctx, from, refused) == nil {
		s.Error("got a copy on a missing network, want an error")
	}
	s.ok(s.Copier.PurgeVM(s.ctx, refused), "purge a failed copy")
}
