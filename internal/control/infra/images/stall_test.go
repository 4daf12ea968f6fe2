package images

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor"
)

// slowHost reads one byte after each pause, and then passes the bytes on at the same rate.
type slowHost struct {
	hypervisor.Core
	pause time.Duration
}

func (h slowHost) EnsureImage(ctx context.Context, image hypervisor.Image, open func() (hypervisor.Payload, error)) error {
	payload, err := open()
	if err != nil {
		return err
	}

	part := payload.Parts["qcow2"]
	for step := range 2 * part.Size {
		if !retry.Pause(ctx, h.pause) {
			return ctx.Err()
		}

		if step >= part.Size {
			image.Progress()
		} else if _, err := part.Reader.Read(make([]byte, 1)); err != nil {
			return err
		}
	}

	return nil
}

func TestCopyEndsOnlyWhenItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		image := hypervisor.Image{Name: "nodes"}
		open := func(context.Context) (hypervisor.Payload, error) {
			return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: strings.NewReader("disk"), Size: 4}}}, nil
		}

		if err := copyUntilStalled(t.Context(), slowHost{pause: stallTimeout - time.Second}, image, open); err != nil {
			t.Errorf("got error %v, want a slow copy to arrive", err)
		}

		err := copyUntilStalled(t.Context(), slowHost{pause: stallTimeout + time.Second}, image, open)
		if err == nil || !strings.Contains(err.Error(), "nodes has not advanced for 45 minutes") {
			t.Errorf("got error %v, want one that says that the copy has stalled", err)
		}
	})
}
