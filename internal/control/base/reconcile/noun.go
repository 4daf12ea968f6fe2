package reconcile

import (
	"context"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/metering"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/store"
)

// Noun is the reconciler for one type of object.
type Noun interface {
	// Name identifies the noun in keys and logs.
	Name() string
	// Place returns the id that determines an object's shard: the host's id for a VM, the object's
	// own id for most others. Objects with the same place share a limited number of workers. ok is
	// false if the object no longer exists.
	Place(id string) (place string, ok bool)
	// IDs lists all objects. They are reconciled when this replica gains their shard.
	IDs() ([]string, error)
	// Watch calls Follow for each collection whose changes should wake objects of this noun. It
	// runs once at the start of each session.
	Watch(w *Waker)
	// Reconcile moves one object toward its desired state, writing only through w. The object is
	// requeued after the returned delay, if any, or with backoff after an error.
	Reconcile(ctx context.Context, w *Writer, id string) (again time.Duration, err error)
}

// key names one object to reconcile.
type key struct{ Noun, ID string }

// Waker enqueues the objects of one noun for the duration of a session.
type Waker struct {
	session *Session
	noun    string
	watches watches
}

// Owns reports whether this replica owns the shard of a place; see Noun.Place.
func (w *Waker) Owns(place string) bool { return w.session.Owns(place) }

// Wake enqueues an object if this replica owns it, skipping any pending backoff.
func (w *Waker) Wake(id string) {
	if k := (key{w.noun, id}); w.session.owns(k) {
		w.session.queue.add(k)
	}
}

// Restart is like Wake, but first cancels any running reconciliation of the object.
func (w *Waker) Restart(id string) {
	if k := (key{w.noun, id}); w.session.owns(k) {
		w.session.queue.restart(k)
	}
}

// WakeAll wakes all objects of a collection.
func WakeAll[T any](w *Waker, of *store.Collection[T], id func(*T) string) {
	all, _, err := of.List(w.session.Store, store.Query{})
	if err != nil {
		w.session.Log.Error("cannot list objects to reconcile", "noun", w.noun, "error", err)
	}
	for _, v := range all {
		w.Wake(id(v))
	}
}

// Follow calls changed for each change of a collection until the session ends. Call it only
// from Noun.Watch.
func Follow[T any](w *Waker, of *store.Collection[T], changed func(store.Event[T])) {
	watch, ok := w.watches[of].(*sharedWatch[T])
	if !ok {
		watch = &sharedWatch[T]{collection: of}
		w.watches[of] = watch
	}
	watch.handlers = append(watch.handlers, changed)
}

// watches maps each followed collection to its sharedWatch.
type watches map[any]interface {
	start(ctx context.Context, from store.Source, wg *sync.WaitGroup)
}

// sharedWatch delivers the events of one collection to all nouns that follow it, in the order
// of their registration. Nouns share it because every watch adds to the cost of a commit.
type sharedWatch[T any] struct {
	collection *store.Collection[T]
	handlers   []func(store.Event[T])
}

func (w *sharedWatch[T]) start(ctx context.Context, from store.Source, wg *sync.WaitGroup) {
	events := w.collection.Watch(ctx, from, store.WatchOptions{})
	wg.Go(func() {
		for e := range events {
			for _, handle := range w.handlers {
				handle(e)
			}
		}
	})
}

// startWatches starts the watches of nouns. They run in wg until ctx ends.
func (s *Session) startWatches(ctx context.Context, wg *sync.WaitGroup, nouns []Noun) {
	all := watches{}
	for _, n := range nouns {
		n.Watch(&Waker{session: s, noun: n.Name(), watches: all})
	}
	for _, w := range all {
		w.start(ctx, s.Store, wg)
	}
}

// Writer writes for one shard while this replica owns it. Only a Runner makes one,
// so a reconciler cannot write without the fence.
type Writer struct {
	fenced *store.Fenced
	queue  *queue
	clock  func() time.Time
}

var _ tasks.Writer = (*Writer)(nil)

// Update commits what fn writes.
func (w *Writer) Update(ctx context.Context, fn func(tx *store.Tx) error) error {
	_, err := w.fenced.Update(ctx, "", metering.Counting(w.clock, fn))
	return err
}

// UpdateLedgers commits what fn writes, together with other updates of quotas and hosts.
func (w *Writer) UpdateLedgers(ctx context.Context, fn func(tx *store.Tx) error) error {
	_, err := w.fenced.Update(ctx, tasks.Ledgers, metering.Counting(w.clock, fn))
	return err
}

// Reseal seals up to limit stored values with the current key, and reports whether
// there are more.
func (w *Writer) Reseal(ctx context.Context, limit int) (more bool, err error) {
	return w.fenced.Rotate(ctx, limit)
}

// Wake enqueues an object of any noun. It has no effect if another replica owns the object.
func (w *Writer) Wake(noun, id string) { w.queue.add(key{noun, id}) }
