package api

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/store"
)

// ErrNotFound is wrapped by the error of Source.Get if the object does not exist.
var ErrNotFound = errors.New("not found")

// Source is where objects of one type are read from. The objects may be shared, so
// the API does not change them.
type Source[T any] interface {
	Get(ctx context.Context, id string) (*T, error)
	// List returns the matching objects, ordered by id.
	List(ctx context.Context, q Query) ([]*T, error)
	// Count returns the number of all objects.
	Count(ctx context.Context) (int, error)
	// Indexed reports whether Query.Index can be this field.
	Indexed(field string) bool
}

// Query selects objects.
type Query struct {
	// Index is the name of a list filter (e.g. tenantId), and Value the value that the
	// objects must have. Both are empty to select all objects.
	Index, Value string
	After        string // only objects with a greater id
	Limit        int    // maximum number of objects, must be positive
}

// Override replaces the store as the source of one type of object.
type Override struct{ source any }

// ReadFrom returns an Override, so that tests can serve objects without a store.
func ReadFrom[T any](s Source[T]) Override { return Override{s} }

// objects gives nouns access to their sources.
type objects struct {
	store     *store.Store
	overrides []Override
	observer  Observer // may be nil
	webhooks  Webhooks
	images    Images
	deleted   Deleted
}

// stored reads a noun from a collection of the store. indexes lists the collection's
// indexes that are named after a list filter. The API applies all other filters by
// looking at each object.
func stored[T any](c *store.Collection[T], indexes ...string) func(objects) Source[T] {
	return func(o objects) Source[T] {
		for _, override := range o.overrides {
			if s, ok := override.source.(Source[T]); ok {
				return s
			}
		}
		return collection[T]{o.store, c, indexes}
	}
}

// collection is a Source that reads the store's copy in memory: reads cost no I/O and
// include all writes of this process.
type collection[T any] struct {
	store   *store.Store
	objects *store.Collection[T]
	indexes []string
}

func (c collection[T]) Get(_ context.Context, id string) (*T, error) {
	v, err := c.objects.Get(c.store, id)
	if errors.Is(err, store.ErrNotFound) {
		return nil, ErrNotFound
	}
	return v, err
}

func (c collection[T]) List(_ context.Context, q Query) ([]*T, error) {
	page, _, err := c.objects.List(c.store, store.Query{Index: q.Index, Value: q.Value, After: q.After, Limit: q.Limit})
	return page, err
}

func (c collection[T]) Count(context.Context) (int, error) {
	return c.objects.Count(c.store, store.Query{})
}

func (c collection[T]) Indexed(field string) bool { return slices.Contains(c.indexes, field) }
