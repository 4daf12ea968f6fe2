package images

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// review finds the unusable files among those that earlier releases accepted. It works in the
// background, because it must decompress some of them.
type review struct {
	local *imagefile.Store
	log   *slog.Logger
	queue *reconcile.Queue

	mu       sync.Mutex
	warnings map[string]string // by image id
}

func newReview(local *imagefile.Store, log *slog.Logger) *review {
	return &review{local: local, log: log, queue: reconcile.NewQueue(), warnings: map[string]string{}}
}

func (r *review) run(ctx context.Context) { r.queue.Serve(ctx, 1, r.verify) }

func (r *review) verify(ctx context.Context, id string) error {
	if r.warning(id) != "" {
		return nil
	}
	switch err := r.local.Verify(ctx, id); {
	case errors.Is(err, model.ErrorOf(model.CodeUnsupportedImageFileType)):
		cause := model.AsError(err)
		r.mu.Lock()
		r.warnings[id] = fmt.Sprintf("the image is unusable: %s; to replace it, %s", cause.Message, cause.Action)
		r.mu.Unlock()
		r.log.Warn("the file of an image is unusable", "image", id, "error", cause.Message)
		return nil
	case errors.Is(err, fs.ErrNotExist): // the image is queued again when its file arrives
		return nil
	default:
		return err
	}
}

func (r *review) warning(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.warnings[id]
}

func (r *review) forget(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.warnings, id)
}

// ImageWarnings says what is wrong with this replica's file of an image.
func (s *Service) ImageWarnings(id string) []string {
	if warning := s.Files.review.warning(id); warning != "" {
		return []string{warning}
	}
	return nil
}
