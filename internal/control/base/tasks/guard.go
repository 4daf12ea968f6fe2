package tasks

import (
	"context"

	"github.com/pleiad/pleiad/internal/store"
)

// Guard takes part in each transaction of a user's request.
type Guard interface {
	// Run calls change, unless it refuses the transaction. The writer calls committed if this attempt is committed.
	Run(ctx context.Context, tx *store.Tx, change func(*store.Tx) error) (committed func(), err error)
}

type (
	guardKey       struct{}
	preparationKey struct{}
)

// Guarded returns a context whose transactions run through a guard.
func Guarded(ctx context.Context, g Guard) context.Context {
	return context.WithValue(ctx, guardKey{}, g)
}

// Preparation returns the context for an operation that another one calls. Its task is not the request's answer.
func Preparation(ctx context.Context) context.Context {
	return context.WithValue(ctx, preparationKey{}, true)
}

// IsPreparation reports whether ctx comes from Preparation.
func IsPreparation(ctx context.Context) bool { return ctx.Value(preparationKey{}) != nil }

// runGuarded calls change through the guard from Guarded, if there is one.
func runGuarded(ctx context.Context, tx *store.Tx, change func(*store.Tx) error) (committed func(), _ error) {
	if g, ok := ctx.Value(guardKey{}).(Guard); ok {
		return g.Run(ctx, tx, change)
	}
	return func() {}, change(tx)
}
