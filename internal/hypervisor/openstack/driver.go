package openstack

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/pagination"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Deadlines of calls. The caller's deadline applies if it is earlier.
const (
	queryTimeout   = time.Minute
	answerTimeout  = 5 * time.Minute // for each request; Glance stores an image before it answers
	changeTimeout  = 10 * time.Minute
	copyTimeout    = 6 * time.Hour    // copies an image or a volume
	cleanUpTimeout = 10 * time.Second // starts when a call has failed, even with its deadline
)

const (
	giveCredential = "pass an application credential with --clouds-file, or its ID and secret with --username and --password-file"
	runCheck       = "ask an operator to run 'pleiad host check HOST'"
	raiseQuota     = "ask the cloud's administrator to raise the project's quota, or delete what is not needed"
)

var errNotKeystone = errors.New("not Keystone")

// Driver is a session with one project.
type Driver struct {
	hypervisor.Minimal
	*cloud
}

var (
	_ hypervisor.Addresser = (*Driver)(nil)
	_ hypervisor.Filters   = (*Driver)(nil)
	_ hypervisor.Router    = (*Driver)(nil)
)

// Close implements hypervisor.Driver.
func (d *Driver) Close() error {
	d.transport.CloseIdleConnections()
	return nil
}

// call runs f with a deadline and explains its error.
func (c *session) call(ctx context.Context, action string, timeout time.Duration, f func(context.Context) error) error {
	return c.host.Call(ctx, action, timeout, f, c.explain)
}

// change is like call, and holds the lock of the object with that ID.
func (c *session) change(ctx context.Context, action, id string, timeout time.Duration, f func(context.Context) error) error {
	return c.call(ctx, action+" "+id, timeout, func(ctx context.Context) error {
		return c.locks.Do(ctx, id, func() error { return f(ctx) })
	})
}

// all reads every page of a list.
func all[T any](ctx context.Context, pager pagination.Pager, extract func(pagination.Page) ([]T, error)) (items []T, _ error) {
	err := pager.EachPage(ctx, func(_ context.Context, page pagination.Page) (bool, error) {
		more, err := extract(page)
		items = append(items, more...)
		return true, err
	})
	return items, err
}

// lostCredential reports whether a token has expired, and Keystone no longer knows the credential.
func lostCredential(err error) bool {
	return cloudkit.Status(err) == http.StatusNotFound && errors.As(err, new(*gophercloud.ErrUnableToReauthenticate))
}

// isGone reports whether the object of a request does not exist.
func isGone(err error) bool {
	return cloudkit.Status(err) == http.StatusNotFound && !lostCredential(err)
}

func ignoreGone(err error) error {
	if isGone(err) || errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	return err
}

func (c *session) errorf(format string, args ...any) *model.Error {
	return c.host.Errorf(model.CodeHypervisorError, format, args...)
}

func (c *session) rejected() error {
	return c.host.Errorf(model.CodeHostUnauthorized, "rejected the application credential").
		WithAction("check that it has not expired or been deleted, and " + giveCredential)
}

// faultOf returns a service's message. Each wraps it in an object of another name.
func faultOf(err error) string {
	answer := cloudkit.Answer(err)
	var wrappers map[string]json.RawMessage
	_ = json.Unmarshal(answer.Body, &wrappers) // a proxy answers with HTML
	var fault struct{ Message string }
	for _, wrapper := range wrappers {
		_ = json.Unmarshal(wrapper, &fault)
	}
	_ = json.Unmarshal(answer.Body, &fault) // Glance has no wrapper
	return cloudkit.Brief(cmp.Or(fault.Message, fmt.Sprint(answer.Actual, " ", http.StatusText(answer.Actual))))
}

// isOverQuota knows how the services refuse: Cinder and Glance with 413, Nova with 403, and Neutron with 409.
func isOverQuota(err error) bool {
	status := cloudkit.Status(err)
	refused := status == http.StatusForbidden || status == http.StatusConflict
	return status == http.StatusRequestEntityTooLarge || refused && strings.Contains(strings.ToLower(faultOf(err)), "quota exceeded")
}

// explain turns an error of the library into one that a user can act on.
func (c *session) explain(action string, err error) error {
	switch status := cloudkit.Status(err); {
	case errors.Is(err, errNotKeystone):
		return c.host.Errorf(model.CodeHostDriver, "does not answer like Keystone at %s", strings.Join(c.settings.paths, " or ")).
			WithAction("check the address and the port, or set %s", pathSetting.Key)
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return c.host.Errorf(model.CodeHostDriver, "has an endpoint without TLS: %v", err).WithAction("Pleiad needs HTTPS for Keystone and for all services")
	case status == 0:
		return c.host.Unreachable(action, err)
	case status == http.StatusUnauthorized, lostCredential(err):
		return c.rejected()
	case isOverQuota(err) && strings.Contains(faultOf(err), "servers in group"):
		return c.host.Errorf(model.CodeInsufficientCapacity, "has no quota left to %s: %s", action, faultOf(err)).
			WithAction("ask the cloud's administrator to raise the quota server_group_members, or use fewer nodes with strict anti-affinity")
	case isOverQuota(err):
		return c.host.Errorf(model.CodeInsufficientCapacity, "has no quota left to %s: %s", action, faultOf(err)).WithAction(raiseQuota)
	case status == http.StatusForbidden: // HostUnauthorized would stop all logins for a while
		return c.errorf("does not allow Pleiad to %s: %s", action, faultOf(err)).WithAction("give the credential the role member, and no access rules")
	case status == http.StatusNotAcceptable:
		return c.host.Errorf(model.CodeUnsupported, "is too old to %s: %s", action, faultOf(err)).WithAction("use OpenStack Stein or later")
	case status == http.StatusBadGateway, status == http.StatusServiceUnavailable, status == http.StatusGatewayTimeout:
		return c.host.Errorf(model.CodeHostUnreachable, "did not %s: %s", action, faultOf(err)).WithAction("check the state of the cloud")
	}
	return c.host.Failed(action, errors.New(faultOf(err)))
}
