package conformance

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// vmArchived saves a running VM if the host can, and loads it after the original is gone.
func vmArchived(s *suite) {
	s.needs(model.CapabilityVMMoves)
	archiver, ok := s.Driver.(hypervisor.Archiver)
	if !ok || s.Copier == nil {
		s.Skip("the driver cannot back up VMs")
	}

	withOwnDisk := func(name string, network int) hypervisor.VMSpec {
		spec := s.spec(name)
		spec.Networks[0], spec.Disks = s.Network(network), []hypervisor.DiskAt{diskAt(s.disk("scratch"))}
		return spec
	}
	boot := func(id string, k hypervisor.DiskSpec, timesBefore int) {
		s.ok(s.Driver.AttachDisk(s.ctx, id, diskAt(k)), "attach")
		s.ok(s.Driver.StartVM(s.ctx, id), "start")

		seen := fmt.Sprintf("seen %d times before", timesBefore)
		s.eventually("both disks are "+seen, func() bool {
			console, err := s.Driver.ConsoleTail(s.ctx, id, 16<<10)
			s.ok(err, "console")
			return strings.Count(console, seen) >= 2
		})
	}

	original, k := withOwnDisk("saved", 0), s.createDisk("data")
	s.create(original)
	boot(original.ID, k, 0)

	var contents []*bytes.Buffer
	save := func(vmID string) (hypervisor.Notes, error) {
		contents = nil
		ids := []string{hypervisor.RootDisk, original.Disks[0].ID, k.ID}
		return archiver.SaveDisks(s.ctx, vmID, ids, func(d hypervisor.SavedDisk) error {
			contents = append(contents, new(bytes.Buffer))
			return d.Write(contents[len(contents)-1])
		})
	}
	_, err := save(uuid.NewString())
	s.notFound(err, "save a missing VM")

	notes, err := save(original.ID)
	if errors.Is(err, model.ErrorOf(model.CodeUnsupported)) {
		s.Log(err)
		s.ok(s.Driver.StopVM(s.ctx, original.ID, 0), "stop")
		notes, err = save(original.ID)
	} else {
		s.power(original.ID, hypervisor.Running)
	}
	s.ok(err, "save")
	s.ok(s.Driver.DeleteVM(s.ctx, original.ID), "delete the original")

	loaded, imported := withOwnDisk("loaded", 1), s.disk("imported")
	loaded.ImageID = uuid.NewString()
	s.deleteLater(imported)
	s.cleanUp(loaded.ID)

	s.ok(archiver.LoadVM(s.ctx, loaded, hypervisor.SavedVM{Notes: notes, Write: func(index int, w io.Writer) error {
		_, err := contents[index].WriteTo(w)
		return err
	}}), "load")
	s.ok(s.Driver.ImportDisk(s.ctx, imported, contents[2]), "import the persistent disk")
	boot(loaded.ID, imported, 1)
}
