package images

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// fetchLimit is how long a request waits until this replica has got an image's file from another.
const fetchLimit = time.Minute

// ExportSBOM writes the list of an image's software, as its builder has recorded it.
func (s *Service) ExportSBOM(ctx context.Context, id string, w io.Writer) error {
	img, err := store.Lookup(s.Store, store.Images, id, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchLimit)
	defer cancel()
	if err := s.Files.Await(ctx, id); errors.Is(err, context.DeadlineExceeded) {
		return model.Errorf(model.CodeInvalidImageState, "this server is still fetching image %s", img.Name).WithAction("try again in a few minutes")
	} else if err != nil {
		return err
	}
	f, err := s.Files.local.OpenPayload(id, archive.SBOM)
	if errors.Is(err, fs.ErrNotExist) {
		return model.Errorf(model.CodeNotFound, "image %s has no SBOM", img.Name).With("id", id).
			WithAction("build it again with 'pleiad image build KIND' of v0.6.0 or later; for any other image, scan its file")
	} else if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}
