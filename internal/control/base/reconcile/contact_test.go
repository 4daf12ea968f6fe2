package reconcile

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func TestWritesEndSoonAfterTheContact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c contact
		c.begin()
		began := time.Now()
		time.AfterFunc(time.Second, c.end)

		err := c.within(t.Context(), leaseTTL, func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		})
		if took := time.Since(began); took != time.Second+leaseTTL || !errors.Is(err, model.ErrorOf(model.CodeStoreUnavailable)) {
			t.Errorf("got %v after %s, want StoreUnavailable after the grace", err, took)
		}
	})
}
