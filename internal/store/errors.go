package store

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/pleiad/pleiad/internal/model"
)

// Errors to compare with errors.Is.
var (
	// ErrNotFound means that there is no object with that id or unique key.
	ErrNotFound = errors.New("not found")
	// ErrExists means that Create found an object with the same id.
	ErrExists = errors.New("already exists")
	// ErrTooLarge means that one update reads or writes more than fits in a transaction.
	ErrTooLarge = errors.New("store: too large for one transaction")
	// ErrFenced means that the session no longer owns the name under which the update was
	// made. Nothing was written.
	ErrFenced = errors.New("store: ownership lost")
	// ErrUnknownOutcome means that etcd did not answer in time: the update was committed as
	// a whole or not at all. Run it again with the same ids; if it was committed, Create
	// returns ErrExists.
	ErrUnknownOutcome = errors.New("store: outcome unknown")
	// ErrInUse means that another process has opened the embedded store.
	ErrInUse = errors.New("in use by another process")
	// ErrClosed means that the store is closed.
	ErrClosed = errors.New("store: closed")
	// ErrKeyMissing means that the key to encrypt or decrypt a value is missing.
	ErrKeyMissing = errors.New("store: sealing key missing")
	// ErrCorrupt means that a stored value is not what the store wrote.
	ErrCorrupt = errors.New("store: corrupt value")
	// ErrNewer means that a newer release has taken over the store.
	ErrNewer = errors.New("store: written by a newer version")
	// ErrOlderServers means that servers are running which this release cannot share the store with.
	ErrOlderServers = errors.New("store: older servers are running")
	// ErrNotEmpty means that Restore found existing data.
	ErrNotEmpty = errors.New("store: there is a store already")
	// ErrRestoring means that a restore is still running or was interrupted.
	ErrRestoring = errors.New("store: incomplete restore")
)

// TakenError means that another object holds a unique key.
type TakenError struct {
	Collection string // e.g. "projects"
	Unique     string // name of the unique key in the schema, e.g. "name"
	Key        string // the key itself, as composed by the schema
	Holder     string // id of the object that holds the key
}

// Error names the key and its holder.
func (e *TakenError) Error() string {
	return fmt.Sprintf("store: %s: %s %q is taken by %s", e.Collection, e.Unique, e.Key, e.Holder)
}

// storageFull converts errors about a full disk or quota to a model.Error. It returns nil
// for any other error.
func storageFull(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return model.Errorf(model.CodeStorageFull, "the disk of the server's data directory is full").
			WithAction("free space on it, then start the server again")
	case errors.Is(err, rpctypes.ErrNoSpace), errors.Is(err, rpctypes.ErrGRPCNoSpace):
		return model.Errorf(model.CodeStorageFull, "the store has reached its quota").
			WithAction("try again in a minute; if it stays full, an operator finds the remedy in the server's log and in 'pleiad system status'")
	}
	return nil
}

// isFull reports whether an error means that there is no space left.
func isFull(err error) bool {
	return storageFull(err) != nil || errors.Is(err, model.ErrorOf(model.CodeStorageFull))
}

// codeOf returns gRPC's code for an error of etcd's client.
func codeOf(err error) codes.Code {
	if e, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return e.Code()
	}
	return status.Code(err)
}

// unanswered reports whether a request timed out, or lost its connection or etcd's leader.
func unanswered(err error) bool {
	code := codeOf(err)
	return errors.Is(err, context.DeadlineExceeded) || code == codes.DeadlineExceeded || code == codes.Unavailable
}

// refused reports whether etcd rejected a request without executing it.
func refused(err error) bool {
	switch codeOf(err) {
	case codes.InvalidArgument, codes.ResourceExhausted, codes.PermissionDenied,
		codes.Unauthenticated, codes.FailedPrecondition, codes.Unimplemented:
		return true
	}
	return false
}

// leaseGone reports whether the error means that a lease no longer exists.
func leaseGone(err error) bool { return errors.Is(err, rpctypes.ErrLeaseNotFound) }
