package lxd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	queryTimeout  = 30 * time.Second
	changeTimeout = 2 * time.Minute
	createTimeout = 10 * time.Minute // the first VM in a pool unpacks the image
	uploadTimeout = 30 * time.Minute
	moveTimeout   = 6 * time.Hour // copies the content of a disk
)

// Driver talks to one daemon.
type Driver struct {
	api     *lxdapi.Client
	name    string // what messages call the host
	address string
	local   bool // the daemon may run on this machine

	uploads   *keyedMutex // by image ID
	creations *keyedMutex // by VM ID

	mu       sync.Mutex
	consoles map[string]string // by VM ID
}

var _ hypervisor.Driver = (*Driver)(nil)

// Close implements hypervisor.Driver.
func (d *Driver) Close() error {
	d.api.Close()
	return nil
}

// call runs f with a deadline and explains its error. The message reads "host X did not
// ACTION" or "host X could not ACTION".
func (d *Driver) call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := f(limited)
	switch {
	case err == nil:
		return nil
	case expired(ctx):
		return fmt.Errorf("host %s did not %s in time: %w", d.name, action, causeOf(ctx))
	case expired(limited):
		return model.Errorf(model.CodeHostUnreachable, "host %s did not %s within %s", d.name, action, timeout).
			With("address", d.address).WithAction("check that the host is running and not overloaded")
	}
	return d.explain(action, err)
}

// expired reports whether a context has ended. It compares the deadline, too, because a
// connection can notice it before the context's own timer fires.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || (ok && !time.Now().Before(deadline))
}

func causeOf(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return context.DeadlineExceeded
}

// explain turns an error of the client into one that a user can act on.
func (d *Driver) explain(action string, err error) error {
	var known *model.Error
	if errors.As(err, &known) || errors.Is(err, hypervisor.ErrNotFound) {
		return err
	}
	var source *sourceError
	if errors.As(err, &source) {
		return source.err
	}
	var pinned *pinError
	if errors.As(err, &pinned) {
		return model.Errorf(model.CodeHostCertificate, "host %s presented an unexpected certificate: its SHA-256 is %s, want %s", d.name, pinned.got, pinned.want).
			With("address", d.address).With("fingerprint", pinned.got).With("expected", pinned.want).
			WithAction("if the host's certificate was renewed, accept it with 'pleiad host update ID --fingerprint SHA256'; if not, somebody may be intercepting the connection")
	}
	var notTLS tls.RecordHeaderError
	var alert tls.AlertError
	if errors.As(err, &notTLS) || errors.As(err, &alert) || errors.Is(err, http.ErrSchemeMismatch) {
		return d.notLXD()
	}
	if !isAnswer(err) {
		return model.Errorf(model.CodeHostUnreachable, "host %s did not %s: %v", d.name, action, withoutURL(err)).
			With("address", d.address).WithAction("check that the host is running, and its address and port")
	}
	if lxdapi.HasStatus(err, http.StatusForbidden, http.StatusUnauthorized) {
		return d.unauthorized("it no longer trusts our certificate, or restricts its permissions")
	}
	return model.Errorf(model.CodeHypervisorError, "host %s could not %s: %v", d.name, action, err).With("address", d.address)
}

// isAnswer reports whether the error is a response from the host rather than a connection failure.
func isAnswer(err error) bool {
	var transport *url.Error
	return err != nil && !errors.As(err, &transport)
}

// withoutURL strips the request's URL, which means nothing to a user.
func withoutURL(err error) error {
	var transport *url.Error
	if errors.As(err, &transport) {
		return transport.Err
	}
	return err
}

// keyedMutex provides one mutex per key. A caller stops waiting when its context ends.
type keyedMutex struct {
	mu   sync.Mutex
	held map[string]*keyedLock
}

type keyedLock struct {
	token chan struct{}
	users int
}

func newKeyedMutex() *keyedMutex { return &keyedMutex{held: map[string]*keyedLock{}} }

// lock locks a key and returns the function that unlocks it.
func (m *keyedMutex) lock(ctx context.Context, key string) (func(), error) {
	m.mu.Lock()
	l := m.held[key]
	if l == nil {
		l = &keyedLock{token: make(chan struct{}, 1)}
		m.held[key] = l
	}
	l.users++
	m.mu.Unlock()
	leave := func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if l.users--; l.users == 0 {
			delete(m.held, key)
		}
	}
	select {
	case l.token <- struct{}{}:
		return func() { <-l.token; leave() }, nil
	case <-ctx.Done():
		leave()
		return nil, context.Cause(ctx)
	}
}
