// Package preconditions lets a user's request take effect only on the version of an object that the user
// has read, and only once.
//
// Both are checked inside the transactions of the operation, so they hold between replicas and across
// crashes, and no service has to know about them.
package preconditions

import (
	"context"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Request has the preconditions of one request. It implements tasks.Guard.
type Request struct {
	// Match and Key are nil unless the user has sent them.
	Match *Match
	Key   *Key

	// An operation can have several transactions. The later ones must not conflict with what the earlier ones wrote.
	matched, recorded atomic.Bool
}

// Check returns the task of an earlier request with the same key, or an error if the request must be
// refused. It returns neither if the operation can start. Call it again if the operation fails, because
// the cause may be a request that has overtaken this one.
func (r *Request) Check(from store.Reader) (*model.Task, error) {
	if r.Key != nil && !r.recorded.Load() {
		if task, err := r.Key.result(from); task != nil || err != nil {
			return task, err
		}
	}
	if r.Match == nil || r.matched.Load() {
		return nil, nil
	}
	return nil, r.Match.check(from)
}

// Run implements tasks.Guard.
func (r *Request) Run(ctx context.Context, tx *store.Tx, change func(*store.Tx) error) (committed func(), err error) {
	mustMatch := r.Match != nil && !r.matched.Load()
	if mustMatch {
		if err := r.Match.check(tx); err != nil {
			return nil, err
		}
	}
	if err := change(tx); err != nil {
		return nil, err
	}
	newTasks := store.Tasks.Created(tx)
	changesVersion := mustMatch && r.Match.check(tx) != nil
	matched := !mustMatch || changesVersion || len(newTasks) > 0
	recorded := r.recorded.Load()
	if r.Key != nil && !recorded && !tasks.IsPreparation(ctx) {
		if recorded, err = r.Key.record(tx, newTasks); err != nil {
			return nil, err
		}
	}
	return func() {
		r.matched.Store(matched)
		r.recorded.Store(recorded)
	}, nil
}
