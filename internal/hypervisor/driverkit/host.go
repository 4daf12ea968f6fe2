// Package driverkit has the parts that all hypervisor drivers share: deadlines and error
// messages for calls, pinned certificates, checked readers for uploads, and locks by key.
package driverkit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// Host names a host in errors. An action completes the sentence "host X could not ...".
type Host struct{ Name, Address string }

// HostOf returns the host of a target.
func HostOf(t hypervisor.Target) Host {
	return Host{Name: cmp.Or(t.Name, t.Address), Address: t.Address}
}

// Call runs f with a deadline. It reports expired deadlines and the errors of this package
// itself, keeps a *model.Error or ErrNotFound, and passes any other error to explain.
func (h Host) Call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error,
	explain func(action string, err error) error) error {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := f(limited)
	var (
		known  *model.Error
		source *sourceError
		pinned *pinError
	)
	switch {
	case err == nil:
		return nil
	case expired(ctx):
		return fmt.Errorf("host %s did not %s in time: %w", h.Name, action, cmp.Or(context.Cause(ctx), context.DeadlineExceeded))
	case expired(limited):
		return h.Errorf(model.CodeHostUnreachable, "did not %s within %s", action, timeout).
			WithAction("check that the host is running and not overloaded")
	case errors.As(err, &source):
		return source.err
	case errors.As(err, &known), errors.Is(err, hypervisor.ErrNotFound):
		return err
	case errors.As(err, &pinned):
		return pinned.explain(h)
	}
	return explain(action, err)
}

// expired reports whether a context has ended. It compares the deadline, too, because a
// connection can notice it before the context's own timer fires.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || (ok && !time.Now().Before(deadline))
}

// Errorf returns an error whose message starts with "host X ".
func (h Host) Errorf(code model.Code, format string, args ...any) *model.Error {
	return model.Errorf(code, "host %s %s", h.Name, fmt.Sprintf(format, args...)).With("address", h.Address)
}

// Unreachable returns the error for a failed connection.
func (h Host) Unreachable(action string, cause error) *model.Error {
	return h.Errorf(model.CodeHostUnreachable, "did not %s: %v", action, cause).
		WithAction("check that the host is running, and its address and port")
}

// Failed returns the error for a request that the host answered with an error.
func (h Host) Failed(action string, cause error) *model.Error {
	return h.Errorf(model.CodeHypervisorError, "could not %s: %v", action, cause)
}

// WithPort adds a port to an address that has none.
func WithPort(address, port string) string {
	if _, _, err := net.SplitHostPort(address); err == nil {
		return address
	}
	return net.JoinHostPort(strings.Trim(address, "[]"), port)
}

// List splits the value of a setting that has several names, separated by semicolons.
func List(value string) []string {
	var names []string
	for name := range strings.SplitSeq(value, ";") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}
