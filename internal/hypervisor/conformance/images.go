package conformance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing/iotest"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// tampered returns the fixture's payload with another reader for one part.
func (s *suite) tampered(change func(hypervisor.Part) io.Reader) func() (hypervisor.Payload, error) {
	return func() (hypervisor.Payload, error) {
		p, err := s.Open()
		if err != nil {
			return p, err
		}
		// The largest part is the file system, which is sent last.
		largest := ""
		for name, part := range p.Parts {
			if largest == "" || part.Size > p.Parts[largest].Size {
				largest = name
			}
		}
		part := p.Parts[largest]
		part.Reader = change(part)
		p.Parts[largest] = part
		return p, nil
	}
}

// rejected uploads an image that the driver must reject, and returns the error.
func (s *suite) rejected(open func() (hypervisor.Payload, error)) error {
	s.Helper()
	before := s.Images(s.T)
	image := hypervisor.Image{ID: uuid.NewString(), Name: "rejected", SHA256: strings.Repeat("ef", 32)}
	err := s.Driver.EnsureImage(s.ctx, image, open)
	if err == nil {
		s.Fatal("got no error for a damaged image")
	}
	if n := s.Images(s.T); n != before {
		s.Errorf("got %d images, want %d as before", n, before)
	}
	return err
}

func imageTruncated(s *suite) {
	err := s.rejected(s.tampered(func(p hypervisor.Part) io.Reader { return io.LimitReader(p.Reader, p.Size/2) }))
	s.code(err, model.CodeImageUploadError, "a part with half of its bytes")
}

func imageTooLong(s *suite) {
	err := s.rejected(s.tampered(func(p hypervisor.Part) io.Reader { return io.MultiReader(p.Reader, strings.NewReader("more")) }))
	s.code(err, model.CodeImageUploadError, "a part with too many bytes")
}

func imageSourceFails(s *suite) {
	broken := errors.New("the disk of the server is broken")
	err := s.rejected(s.tampered(func(p hypervisor.Part) io.Reader {
		return io.MultiReader(io.LimitReader(p.Reader, p.Size/2), iotest.ErrReader(broken))
	}))
	if !errors.Is(err, broken) {
		s.Errorf("read the source: got error %v, want %v", err, broken)
	}
	err = s.rejected(func() (hypervisor.Payload, error) { return hypervisor.Payload{}, broken })
	if !errors.Is(err, broken) {
		s.Errorf("open the source: got error %v, want %v", err, broken)
	}
}

func imageWrongFormat(s *suite) {
	err := s.rejected(func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"floppy": {Reader: strings.NewReader("x"), Size: 1}}}, nil
	})
	s.code(err, model.CodeUnsupported, "a payload without a known part")
}

func imageConcurrent(s *suite) {
	var opened, closed atomic.Int32
	open := func() (hypervisor.Payload, error) {
		opened.Add(1)
		p, err := s.Open()
		inner := p.Close
		p.Close = func() error {
			closed.Add(1)
			if inner == nil {
				return nil
			}
			return inner()
		}
		return p, err
	}
	for _, err := range parallel(4, func() error { return s.Driver.EnsureImage(s.ctx, s.image, open) }) {
		s.ok(err, "ensure")
	}
	if opened.Load() != 1 || closed.Load() != 1 {
		s.Errorf("got %d opened and %d closed payloads, want 1 and 1", opened.Load(), closed.Load())
	}
}

func imageExists(s *suite) {
	s.ensureImage()
	unopened := func() (hypervisor.Payload, error) {
		return hypervisor.Payload{}, errors.New("opened, although the host has the image")
	}
	s.ok(s.Driver.EnsureImage(s.ctx, s.image, unopened), "ensure again")
	s.ok(s.Other.EnsureImage(s.ctx, s.image, unopened), "ensure in another session")
}

// imageTwins uploads the same file as two images, like two installations.
func imageTwins(s *suite) {
	s.ensureImage()
	twin := s.image
	twin.ID, twin.SHA256 = uuid.NewString(), strings.Repeat("12", 32)
	s.ok(s.Other.EnsureImage(s.ctx, twin, s.Open), "ensure the twin")
	s.ok(s.Other.DeleteImage(s.ctx, twin.ID), "delete the twin")
	spec := s.spec("of-the-first")
	s.create(spec)
	spec = s.spec("of-the-twin")
	spec.ImageID, spec.Networks = twin.ID, nil
	s.cleanUp(spec.ID)
	if _, err := s.createOn(s.ctx, s.Driver, spec); err == nil {
		s.Error("got no error when creating a VM from a deleted image")
	}
}

func imageOfVM(s *suite) {
	s.needs(model.CapabilityImagesOfVMs)
	first := s.spec("original")
	s.create(first)
	before := s.Images(s.T)
	var file bytes.Buffer
	s.ok(s.Driver.ExportVM(s.ctx, first.ID, &file), "export")
	if n := s.Images(s.T); n != before {
		s.Errorf("got %d images, want %d as before", n, before)
	}
	s.ok(s.Driver.DeleteVM(s.ctx, first.ID), "delete the original")
	image := hypervisor.Image{ID: uuid.NewString(), Name: "copy", SHA256: strings.Repeat("ba", 32)}
	part := func(size int) func() (hypervisor.Payload, error) {
		return func() (hypervisor.Payload, error) {
			return hypervisor.Payload{Parts: map[string]hypervisor.Part{cmp.Or(s.ExportFormat, "lxd-unified"): {Reader: bytes.NewReader(file.Bytes()), Size: int64(size)}}}, nil
		}
	}
	s.code(s.Driver.EnsureImage(s.ctx, image, part(file.Len()+1)), model.CodeImageUploadError, "an image with one byte missing")
	s.ok(s.Driver.EnsureImage(s.ctx, image, part(file.Len())), "upload the image")
	s.Cleanup(func() {
		if err := s.Driver.DeleteImage(context.WithoutCancel(s.ctx), image.ID); err != nil {
			s.Error(err)
		}
	})
	copied := s.spec("copied")
	copied.ImageID = image.ID
	s.cleanUp(copied.ID)
	_, err := s.createOn(s.ctx, s.Driver, copied)
	s.ok(err, "create from the image")
	s.ok(s.Driver.StartVM(s.ctx, copied.ID), "start")
	s.booted(copied)
	s.ok(s.Driver.DeleteVM(s.ctx, copied.ID), "delete") // the VM must be deleted before its image
}
