package controltest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/store"
)

// maxPeriods ends the wait for a controller that keeps writing without getting anywhere.
const maxPeriods = 6

// untilStalled returns a context that ends once nothing has been written for a period of Timeout.
// So a wait fails if the controller is stuck, but not if other tests only slow it down.
func untilStalled(s *store.Store) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for range maxPeriods {
			before := s.Revision()
			select {
			case <-ctx.Done():
				return
			case <-time.After(Timeout):
			}
			if s.Revision() == before {
				cancel(fmt.Errorf("nothing was written for %s", Timeout))
				return
			}
		}
		cancel(fmt.Errorf("timed out after %s", maxPeriods*Timeout))
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}
