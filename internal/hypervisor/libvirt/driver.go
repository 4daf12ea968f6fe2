package libvirt

import (
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"slices"
	"strings"
	"time"

	rpc "github.com/digitalocean/go-libvirt"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Deadlines of requests. The caller's deadline applies if it is earlier.
const (
	queryTimeout    = time.Minute
	changeTimeout   = 3 * time.Minute
	transferTimeout = 6 * time.Hour // copies an image, a disk or a disc
)

const pollInterval = 200 * time.Millisecond

// Driver talks to one daemon.
type Driver struct {
	host     host
	hostUUID string
	settings settings
	clients  clients
	locks    driverkit.Locks // by the ID of a VM, a disk or an image
	kvm      prober
}

var (
	_ hypervisor.Driver    = (*Driver)(nil)
	_ hypervisor.Discs     = (*Driver)(nil)
	_ hypervisor.Inspector = Connector{}
)

// Close implements hypervisor.Driver.
func (d *Driver) Close() error {
	d.kvm.stop()
	d.clients.close()
	return nil
}

// request is one call of the driver, with the connection that it has to itself.
type request struct {
	*rpc.Libvirt
	ctx    context.Context
	driver *Driver
}

// call runs f with a deadline and explains its error.
func (d *Driver) call(ctx context.Context, action string, timeout time.Duration, f func(*request) error) error {
	return d.host.Call(ctx, action, timeout, func(ctx context.Context) error {
		return d.clients.with(ctx, func(c client) error { return f(&request{Libvirt: c.Libvirt, ctx: ctx, driver: d}) })
	}, d.host.explain)
}

// change is like call, and holds the lock of the object with that ID.
func (d *Driver) change(ctx context.Context, action, id string, timeout time.Duration, f func(*request) error) error {
	return d.call(ctx, action+" "+id, timeout, func(r *request) error {
		return r.locked(id, func() error { return f(r) })
	})
}

func (r *request) locked(key string, f func() error) error {
	return r.driver.locks.Do(r.ctx, key, f)
}

// poll calls f until it reports that it is done, and returns its last error.
func (r *request) poll(f func() (done bool, err error)) error {
	for {
		if done, err := f(); done {
			return err
		}
		select {
		case <-r.ctx.Done():
			return r.ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// errorf returns an error whose message starts with "host X ".
func (r *request) errorf(format string, args ...any) *model.Error {
	return r.driver.host.Errorf(model.CodeHypervisorError, format, args...)
}

const makeRoom = "free some space in the storage pool, or enlarge it"

// host builds the errors of one daemon.
type host struct{ driverkit.Host }

// explain turns an error of the library into one that a user can act on.
func (h host) explain(action string, err error) error {
	switch {
	case errors.Is(err, errProtocol), errors.As(err, new(tls.RecordHeaderError)):
		return h.Errorf(model.CodeHostDriver, "does not answer like libvirt").
			WithAction("check the address and port, or set the host's driver")
	case !isAnswer(err):
		return h.Unreachable(action, err)
	case hasCode(err, rpc.ErrNoDomain):
		return hypervisor.ErrNotFound
	case hasCode(err, rpc.ErrAuthFailed, rpc.ErrAuthUnavailable, rpc.ErrAccessDenied, rpc.ErrOperationDenied):
		return h.Errorf(model.CodeHostUnauthorized, "does not allow Pleiad to %s: %v", action, err).
			WithAction("use libvirt's read-write socket, with an account in the group libvirt")
	case mentions(err, "No space left on device"), mentions(err, "Disk quota exceeded"):
		return h.Errorf(model.CodeInsufficientCapacity, "has no room to %s: %v", action, err).WithAction(makeRoom)
	}
	return h.Failed(action, err)
}

// isAnswer reports whether the error comes from the daemon rather than from the connection.
func isAnswer(err error) bool {
	return errors.As(err, new(rpc.Error)) || errors.Is(err, rpc.ErrUnsupported)
}

func ignoreAnswer(err error) error {
	if isAnswer(err) {
		return nil
	}
	return err
}

func hasCode(err error, codes ...rpc.ErrorNumber) bool {
	var e rpc.Error
	return errors.As(err, &e) && slices.Contains(codes, rpc.ErrorNumber(e.Code))
}

// mentions recognizes errors that have no code or type of their own.
func mentions(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }

func ignoreNotFound(err error) error {
	if errors.Is(err, hypervisor.ErrNotFound) || hasCode(err, rpc.ErrNoDomain, rpc.ErrNoStorageVol) {
		return nil
	}
	return err
}

// parse decodes the result of a call that returns XML.
func parse[T any](text string, err error) (T, error) {
	var doc T
	if err != nil {
		return doc, err
	}
	if err := xml.Unmarshal([]byte(text), &doc); err != nil {
		return doc, model.Errorf(model.CodeHypervisorError, "cannot parse libvirt's answer: %v", err)
	}
	return doc, nil
}

// toXML encodes a document that this package has built.
func toXML(doc any) string {
	text, err := xml.Marshal(doc)
	if err != nil { // depends only on the type
		panic(err)
	}
	return string(text)
}
