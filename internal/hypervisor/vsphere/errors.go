package vsphere

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/vmware/govmomi/fault"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/model"
)

// as finds a fault of type F in err or its causes.
func as[F types.BaseMethodFault](err error) (f F, ok bool) {
	_, ok = fault.As(err, &f)
	return f, ok
}

func is[F types.BaseMethodFault](err error) bool {
	_, ok := as[F](err)
	return ok
}

func ignore[F types.BaseMethodFault](err error) error {
	if is[F](err) {
		return nil
	}
	return err
}

// isFault reports whether vSphere answered with an error, so that the outcome is known.
func isFault(err error) bool { return is[types.BaseMethodFault](err) }

// isTaken reports whether a new VM's name or directory exists already.
func isTaken(err error) bool {
	return is[*types.DuplicateName](err) || is[*types.FileAlreadyExists](err) || is[*types.AlreadyExists](err)
}

func isConnectionError(err error) bool {
	_, request := errors.AsType[*url.Error](err)
	_, socket := errors.AsType[*net.OpError](err)
	return request || socket || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, context.DeadlineExceeded)
}

// explain turns an error of govmomi into one that a user can act on.
func (h *host) explain(action string, err error) error {
	if denied, ok := as[*types.NoPermission](err); ok {
		return h.Failed(action, fmt.Errorf("the account needs the privilege %s", missingPrivileges(denied))).WithAction(actionCheck)
	}
	if taken, ok := as[*types.DuplicateName](err); ok {
		return h.Failed(action, fmt.Errorf("the name %s is taken by %s", taken.Name, taken.Object)).
			WithAction("rename or move that object in vSphere")
	}
	if full, ok := as[*types.NoDiskSpace](err); ok {
		return h.Errorf(model.CodeInsufficientCapacity, "could not %s: datastore %s is full", action, full.Datastore).
			WithAction("free space on the datastore, or add another one to the host")
	}
	var shortage types.BaseInsufficientResourcesFault
	if _, ok := fault.As(err, &shortage); ok {
		return h.Errorf(model.CodeInsufficientCapacity, "could not %s: %v", action, withDetails(err)).
			WithAction("check the limits of the resource pool, the admission control of HA and the free space of the datastores")
	}
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case errors.Is(err, errRejected):
		return h.Errorf(model.CodeHostUnauthorized, "rejected the user name or password; Pleiad retries only every %.0f minutes, to avoid locking the account", loginPause.Minutes()).
			WithAction("check the password and that the account is not locked; for a registered host, use 'pleiad host update ID --password-file FILE'")
	case errors.Is(err, errNoRole):
		return h.Errorf(model.CodeHostUnauthorized, "accepted the password, but the account has no permissions").
			WithAction("give the account a role; on ESXi, also check the lockdown mode")
	case errors.Is(err, statusError(http.StatusUnauthorized)), errors.Is(err, statusError(http.StatusForbidden)):
		return h.Failed(action, err).WithAction(actionCheck)
	case notTLS, errors.Is(err, errNotVSphere), errors.Is(err, http.ErrSchemeMismatch):
		return h.Errorf(model.CodeHostDriver, "is neither vCenter nor ESXi").WithAction("check the address and port, or set the host's driver")
	case is[*types.RestrictedVersion](err):
		return h.Errorf(model.CodeUnsupported, "could not %s: its license allows no changes through the API", action).
			WithAction("replace the free ESXi license")
	case is[*types.HostNotConnected](err), is[*types.HostNotReachable](err), is[*types.HostCommunication](err):
		return h.Failed(action, errors.New("an ESXi machine is disconnected from vCenter")).WithAction(actionReconnect)
	case isConnectionError(err):
		if failed, ok := errors.AsType[*url.Error](err); ok {
			err = failed.Err // the URL can contain a ticket
		}
		return h.Unreachable(action, err)
	}
	return h.Failed(action, withDetails(err)).WithAction("see the recent tasks and events in the vSphere Client")
}

const (
	actionCheck     = "run 'pleiad host check HOST' to see all missing privileges and a role that has them"
	actionReconnect = "reconnect the machine and its datastores, or remove it from vCenter if it is gone for good"
)

func missingPrivileges(denied *types.NoPermission) string {
	var names []string
	for _, on := range denied.MissingPrivileges {
		names = append(names, on.PrivilegeIds...)
	}
	return cmp.Or(strings.Join(names, ", "), denied.PrivilegeId)
}

// withDetails adds the messages of a fault, which often hold the cause of a generic error.
func withDetails(err error) error {
	if f, ok := as[types.BaseMethodFault](err); ok {
		for _, detail := range f.GetMethodFault().FaultMessage {
			if !strings.Contains(err.Error(), detail.Message) {
				err = fmt.Errorf("%w %s", err, detail.Message)
			}
		}
	}
	return err
}
