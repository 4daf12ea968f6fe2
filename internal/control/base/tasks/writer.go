package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Writer commits transactions.
type Writer interface {
	// Update commits what fn writes.
	Update(ctx context.Context, fn func(tx *store.Tx) error) error
	// UpdateLedgers is like Update, but batches the commit with other updates of quota and host
	// capacity. They contend for the same few records, so separate retries would be slow.
	UpdateLedgers(ctx context.Context, fn func(tx *store.Tx) error) error
}

// Ledgers is the group in which updates of quotas and hosts are committed together.
const Ledgers = "ledger"

type userKey struct{}

// RequestedBy returns a context whose operations record a user in the tasks that they create.
func RequestedBy(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// userWriter commits the changes that users request.
type userWriter struct{ store *store.Store }

// NewUserWriter returns the writer for operations of users. It is not fenced: any
// replica may serve a user. Reconcilers get a reconcile.Writer instead.
func NewUserWriter(s *store.Store) Writer { return userWriter{s} }

func (w userWriter) Update(ctx context.Context, fn func(tx *store.Tx) error) error {
	return w.update(ctx, "", fn)
}

func (w userWriter) UpdateLedgers(ctx context.Context, fn func(tx *store.Tx) error) error {
	return w.update(ctx, Ledgers, fn)
}

func (w userWriter) update(ctx context.Context, group string, fn func(tx *store.Tx) error) error {
	user, _ := ctx.Value(userKey{}).(string)
	fn = withAuditEntry(ctx, fn)
	var committed func()
	_, err := w.store.Update(ctx, group, func(tx *store.Tx) (err error) {
		tx.OnBehalfOf(user)
		tx.OnNamesake(Tolerance(ctx))
		committed, err = runGuarded(ctx, tx, fn)
		return err
	})
	if err == nil {
		committed()
	}
	if taken, ok := errors.AsType[*store.TakenError](err); ok {
		return model.Errorf(model.CodeNameTaken, "the name is taken by %s in %s", taken.Holder, taken.Collection).
			With("id", taken.Holder).With("name", taken.Key).
			WithAction("choose a name that differs in more than case, or delete the object that has it")
	}
	return err
}

// BatchSize is the most objects that a bulk change writes in one transaction. Each takes a few
// operations, and an external etcd may allow only 128.
const BatchSize = 16

// InBatches splits a slice into batches of up to BatchSize elements and calls do for each.
func InBatches[T any](all []T, do func(batch []T) error) error {
	for batch := range slices.Chunk(all, BatchSize) {
		if err := do(batch); err != nil {
			return err
		}
	}
	return nil
}

// NotEmpty returns the error for deleting an object that still contains others.
func NotEmpty(kind string, object model.Meta, has string) *model.Error {
	return model.Errorf(model.CodeContainerNotEmpty, "%s %s still has %s", kind, cmp.Or(object.Name, object.ID), has).
		With("kind", kind).With("id", object.ID).With("message", has).
		WithAction("delete them first")
}

// ClusterStateError returns the error for an operation that a cluster's state does not allow.
func ClusterStateError(cl *model.Cluster, operation, format string, args ...any) *model.Error {
	return model.Errorf(model.CodeStateError, format, args...).
		With("id", cl.ID).With("kind", "cluster").With("operation", operation).With("state", string(cl.State))
}
