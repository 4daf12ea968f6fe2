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

// Guarded returns a context whose transactions run through a guard, inside any that ctx already has.
func Guarded(ctx context.Context, g Guard) context.Context {
	if outer, ok := ctx.Value(guardKey{}).(Guard); ok {
		g = nested{outer, g}
	}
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

type nested struct{ outer, inner Guard }

func (n nested) Run(ctx context.Context, tx *store.Tx, change func(*store.Tx) error) (func(), error) {
	var inner func()
	outer, err := n.outer.Run(ctx, tx, func(tx *store.Tx) (err error) {
		inner, err = n.inner.Run(ctx, tx, change)
		return err
	})
	return func() { inner(); outer() }, err
}
