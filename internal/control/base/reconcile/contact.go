package reconcile

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/metering"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// contact tracks whether this replica has a session with the store.
type contact struct {
	mu   sync.Mutex
	lost chan struct{} // closed when the session is lost; nil before the first one
}

func (c *contact) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost = make(chan struct{})
}

func (c *contact) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.lost)
}

func (c *contact) whenLost() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}

// within runs a write, and calls it off once the contact has been lost for the grace.
func (c *contact) within(ctx context.Context, grace time.Duration, write func(context.Context) error) error {
	var watch sync.WaitGroup
	defer watch.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	watch.Go(func() {
		select {
		case <-c.whenLost():
			retry.Pause(ctx, grace)
			cancel(OutOfContact())
		case <-ctx.Done():
		}
	})

	err := write(ctx)
	if errors.Is(err, context.Canceled) && !errors.Is(err, store.ErrUnknownOutcome) {
		return cmp.Or(context.Cause(ctx), err) // nothing was written
	}
	return err
}

// Lost returns a channel that is closed when this replica loses its session with the
// store, which may have happened already.
func (r *Runner) Lost() <-chan struct{} { return r.contact.whenLost() }

// Promptly runs a write that a user waits for. If this replica is cut off from a shared store, the user is better
// served by another one, so the write ends after the grace and not after all its attempts.
func (r *Runner) Promptly(ctx context.Context, grace time.Duration, write func(context.Context) error) error {
	if !r.store.Shared() {
		return write(ctx)
	}
	return r.contact.within(ctx, grace, write)
}

// UserWriter returns the writer for the operations of users, which writes Promptly.
func (r *Runner) UserWriter() tasks.Writer { return promptWriter{r} }

type promptWriter struct{ runner *Runner }

func (w promptWriter) Update(ctx context.Context, fn func(*store.Tx) error) error {
	fn = metering.Counting(w.runner.Clock, fn)
	return w.runner.Promptly(ctx, leaseTTL, func(ctx context.Context) error { return w.runner.users.Update(ctx, fn) })
}

func (w promptWriter) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	fn = metering.Counting(w.runner.Clock, fn)
	return w.runner.Promptly(ctx, leaseTTL, func(ctx context.Context) error { return w.runner.users.UpdateLedgers(ctx, fn) })
}

// Current returns once everything that any replica has committed can be read here. If
// this replica has lost contact with the store, it returns an error with
// CodeStoreUnavailable: nothing was done, and another replica may be able to answer.
func (r *Runner) Current(ctx context.Context) error {
	if !r.store.Shared() {
		return nil
	}
	if err := r.InContact(); err != nil {
		return err
	}
	err := r.store.Sync(ctx)
	if err != nil && ctx.Err() == nil {
		r.Log.Warn("cannot confirm that the store is up to date", "error", err)
		return OutOfContact()
	}
	return err
}

// InContact returns an error with CodeStoreUnavailable if this replica has lost contact
// with a shared store.
func (r *Runner) InContact() error {
	if !r.store.Shared() {
		return nil
	}
	select {
	case <-r.Lost():
		return OutOfContact()
	default:
		return nil
	}
}

// Shared reports whether other replicas may use the store.
func (r *Runner) Shared() bool { return r.store.Shared() }

// OutOfContact is the error of a replica that has lost contact with the store.
func OutOfContact() *model.Error {
	return model.Errorf(model.CodeStoreUnavailable, "this server has lost contact with the store").
		WithAction("use another server of this installation, or try again")
}
