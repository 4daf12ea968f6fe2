package reconcile

import (
	"context"
	"sync"

	"github.com/pleiad/pleiad/internal/model"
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

// Lost returns a channel that is closed when this replica loses its session with the
// store, which may have happened already.
func (r *Runner) Lost() <-chan struct{} {
	r.contact.mu.Lock()
	defer r.contact.mu.Unlock()
	return r.contact.lost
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
