package images

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// AssumeUploaded records an image as if its file had been uploaded. It is for a fork of the store.
func (s *Service) AssumeUploaded(ctx context.Context, name, replication string, f *imagefile.File) (_ model.Entity, err error) {
	if err := ValidateSpec(name, replication); err != nil {
		return model.Entity{}, err
	}
	img := s.Files.newImage(tasks.NewID(), name, replication)
	describe(img, f)
	if img.Node, err = s.nodeImage(f.Manifest); err != nil {
		return model.Entity{}, err
	}
	return model.Entity{ID: img.ID, Kind: Noun}, s.Update(ctx, func(tx *store.Tx) error {
		if _, err := succeed(tx, img); err != nil {
			return err
		}
		return store.Images.Put(tx, img)
	})
}
