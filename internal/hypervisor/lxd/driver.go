package lxd

import (
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	queryTimeout  = 30 * time.Second
	changeTimeout = 2 * time.Minute
	createTimeout = 10 * time.Minute // the first VM in a pool unpacks the image
	moveTimeout   = 6 * time.Hour    // copies an image, or the content of a disk
)

// Driver talks to one daemon.
type Driver struct {
	api      *lxdapi.Client
	host     host
	settings settings
	local    bool // the daemon may run on this machine
	socket   bool // we use its unix socket, so it has our kernel even if we run in a container

	uploads   driverkit.Locks // by image ID
	creations driverkit.Locks // by VM ID
	routes    driverkit.Locks // by floating addresses
	leases    leases

	consoles consoles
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
	return d.host.Call(ctx, action, timeout, f, d.host.explain)
}

// host builds the errors of one daemon.
type host struct{ driverkit.Host }

// explain turns an error of the client into one that a user can act on.
func (h host) explain(action string, err error) error {
	var notTLS tls.RecordHeaderError
	var alert tls.AlertError
	if errors.As(err, &notTLS) || errors.As(err, &alert) || errors.Is(err, http.ErrSchemeMismatch) {
		return h.notLXD()
	}
	if strings.HasPrefix(h.Address, "unix:") && errors.Is(err, fs.ErrPermission) {
		return h.Unreachable(action, withoutURL(err)).
			WithAction("add the user that runs the Pleiad server to the group lxd or incus-admin, and restart the server")
	}
	if !strings.HasPrefix(h.Address, "unix:") && errors.Is(err, syscall.ECONNREFUSED) {
		return h.Unreachable(action, withoutURL(err)).
			WithAction("check that the host is running, and its address and port; a new host listens only after 'lxc config set core.https_address :8443', or the same with incus")
	}
	if !isAnswer(err) {
		return h.Unreachable(action, withoutURL(err))
	}
	if lxdapi.HasStatus(err, http.StatusForbidden, http.StatusUnauthorized) {
		return h.unauthorized("it no longer trusts our certificate, or restricts its permissions (" + err.Error() + ")")
	}
	return h.Failed(action, err)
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
