package images

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// stallTimeout ends a copy that does not advance. It includes the time in which a host converts an image after the last byte.
const stallTimeout = 45 * time.Minute

var errStalled = errors.New("the copy has stalled")

// opener returns the parts of an image.
type opener func(context.Context) (hypervisor.Payload, error)

// copyUntilStalled copies an image to a host. It sets no limit on the whole, which depends on the line.
func copyUntilStalled(ctx context.Context, host hypervisor.Core, image hypervisor.Image, open opener) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	timer := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer timer.Stop()
	image.Progress = func() { timer.Reset(stallTimeout) }

	err := host.EnsureImage(ctx, image, func() (hypervisor.Payload, error) {
		payload, err := open(ctx)
		for format, part := range payload.Parts {
			part.Reader = watchedReader{part.Reader, image.Progress}
			payload.Parts[format] = part
		}
		return payload, err
	})
	if err != nil && errors.Is(context.Cause(ctx), errStalled) {
		return model.Errorf(model.CodeHypervisorError, "the copy of image %s has not advanced for %.0f minutes", image.Name, stallTimeout.Minutes()).
			WithAction("ask an operator to check the host's storage, and the line from the server to the host")
	}

	return err
}

type watchedReader struct {
	from     io.Reader
	progress func()
}

func (r watchedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if n > 0 {
		r.progress()
	}

	return n, err
}
