package reconcile

import (
	"context"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/store"
)

// Manual owns all shards and reconciles only on request. Tests use it to proceed step by step.
type Manual struct{ session *Session }

// NewManual returns a Manual whose writes are fenced by l.
func (r *Runner) NewManual(l *store.Ownership) *Manual {
	s := r.newSession(nil)
	for i := range s.shards {
		s.shards[i] = &shard{writer: &Writer{fenced: r.store.Fenced(l), queue: s.queue, clock: r.Clock}, life: context.Background()}
	}
	return &Manual{s}
}

// Reconcile reconciles one object now.
func (m *Manual) Reconcile(ctx context.Context, noun, id string) (again time.Duration, err error) {
	return m.session.reconcile(ctx, key{noun, id})
}

// Nouns returns all reconcilers.
func (m *Manual) Nouns() []Noun { return m.session.nouns }

// Writer returns the writer that the reconcilers get.
func (m *Manual) Writer() *Writer { return m.session.shards[0].writer }

// Wake enqueues an object for Serve.
func (m *Manual) Wake(noun, id string) { m.session.queue.add(key{noun, id}) }

// Watch starts only the watches of some nouns, for Begin. stop waits until they have ended with ctx.
func (m *Manual) Watch(ctx context.Context, nouns ...Noun) (stop func()) {
	var wg sync.WaitGroup
	m.session.startWatches(ctx, &wg, nouns)

	return wg.Wait
}

// Begin announces a pass to the watches, which call cancel if they restart the object. woken reports whether they have asked
// for another pass since. Do not use it together with Serve.
func (m *Manual) Begin(noun, id string, cancel context.CancelFunc) (woken func() bool) {
	q, item := m.session.queue, &queueItem{running: true, cancel: cancel}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.state[key{noun, id}] = item

	return func() bool {
		q.mu.Lock()
		defer q.mu.Unlock()

		return item.dirty
	}
}

// Serve reconciles in the background until ctx ends. It returns once the watches have started;
// stop waits until all work has finished.
func (m *Manual) Serve(ctx context.Context) (stop func()) {
	var wg sync.WaitGroup
	m.session.startWatches(ctx, &wg, m.session.nouns)
	for i := range m.session.shards {
		m.session.addShard(i)
	}
	wg.Go(func() { m.session.queue.serve(ctx, 4) })
	return wg.Wait
}
