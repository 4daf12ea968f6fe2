package tasks

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

type (
	staffKey struct{}
	auditKey struct{}
)

// ForStaff returns a context whose errors may describe the hosts, because the user may view them.
func ForStaff(ctx context.Context) context.Context { return context.WithValue(ctx, staffKey{}, true) }

// IsForStaff reports whether ctx comes from ForStaff.
func IsForStaff(ctx context.Context) bool { return ctx.Value(staffKey{}) != nil }

// Audited returns a context whose first commit also stores the entry, as it is at that time.
func Audited(ctx context.Context, e *model.AuditEntry) context.Context {
	return context.WithValue(ctx, auditKey{}, e)
}

// withAuditEntry adds the entry from Audited, if there is one, to a transaction.
func withAuditEntry(ctx context.Context, fn func(*store.Tx) error) func(*store.Tx) error {
	pending, ok := ctx.Value(auditKey{}).(*model.AuditEntry)
	if !ok {
		return fn
	}
	entry := *pending // the transaction can outlive the request
	return func(tx *store.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}
		if _, err := store.AuditEntries.Get(tx, entry.ID); !errors.Is(err, store.ErrNotFound) {
			return err
		}
		return store.AuditEntries.Put(tx, &entry)
	}
}
