package conformance

import (
	"errors"
	"slices"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// grow enlarges a disk. The refusal of a smaller size shows that the host has the new one.
func (s *suite) grow(id string, size int64) {
	s.Helper()
	s.ok(s.Driver.GrowDisk(s.ctx, id, size), "grow")
	s.code(s.Other.GrowDisk(s.ctx, id, size-16<<20), model.CodeUnsupported, "shrink")
	s.ok(s.Other.GrowDisk(s.ctx, id, size), "grow again")
}

func disksGrow(s *suite) {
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
