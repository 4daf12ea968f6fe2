package reconcile

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// queue calls a function for each added key, never concurrently for the same key. A key that is
// added while it runs is requeued, and a failed key is retried with backoff.
//
// Each noun has its own workers, so VMs on a hanging host delay neither clusters nor health
// checks. They do not delay VMs on other hosts either, because one place may use only a
// fraction of the workers.
type queue struct {
	run func(ctx context.Context, k key) (again time.Duration, err error)
	// place returns the place of a key (see Noun.Place), or "" for none. It may be nil.
	place func(k key) string

	mu      sync.Mutex
	lanes   map[string]*lane   // by noun
	state   map[key]*queueItem // known keys
	stopped bool
}

// lane holds the keys of one noun that wait to run, in order of arrival.
type lane struct {
	ready []key
	busy  map[string]int // running keys, by place
	wake  *sync.Cond
}

type queueItem struct {
	place   string
	queued  bool // in ready
	running bool
	dirty   bool // added while running
	cancel  context.CancelFunc
	tries   int // failures in a row
	timer   *time.Timer
}

const (
	minBackoff = 200 * time.Millisecond
	maxBackoff = 30 * time.Second
	// placeShare limits one place to a quarter of a noun's workers.
	placeShare = 4
)

func newQueue(run func(context.Context, key) (time.Duration, error), nouns ...string) *queue {
	q := &queue{run: run, lanes: map[string]*lane{}, state: map[key]*queueItem{}}
	for _, n := range nouns {
		q.lanes[n] = &lane{busy: map[string]int{}, wake: sync.NewCond(&q.mu)}
	}
	return q
}

// add enqueues k. It skips any pending backoff, since something has changed.
func (q *queue) add(k key) {
	place := q.placeOf(k)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addLocked(k, place)
}

func (q *queue) placeOf(k key) string {
	if q.place == nil {
		return ""
	}
	return q.place(k)
}

// restart cancels k if it is running, and enqueues it.
func (q *queue) restart(k key) {
	place := q.placeOf(k)
	q.mu.Lock()
	defer q.mu.Unlock()
	if it := q.state[k]; it != nil && it.running {
		it.cancel()
	}
	q.addLocked(k, place)
}

func (q *queue) addLocked(k key, place string) {
	if q.stopped || q.lanes[k.Noun] == nil {
		return
	}
	it := q.state[k]
	if it == nil {
		it = &queueItem{}
		q.state[k] = it
	}
	if it.timer != nil {
		it.timer.Stop()
		it.timer = nil
	}
	switch {
	case it.running:
		it.dirty = true
	case !it.queued:
		it.place = place
		q.push(k, it)
	}
}

func (q *queue) push(k key, it *queueItem) {
	it.queued = true
	l := q.lanes[k.Noun]
	l.ready = append(l.ready, k)
	l.wake.Signal()
}

// serve runs keys with n workers for each noun until ctx ends, and returns when all
// workers have stopped.
func (q *queue) serve(ctx context.Context, n int) {
	stop := context.AfterFunc(ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.stopped = true
		for _, it := range q.state {
			if it.timer != nil {
				it.timer.Stop()
			}
		}
		for _, l := range q.lanes {
			l.wake.Broadcast()
		}
	})
	defer stop()
	var wg sync.WaitGroup
	for _, l := range q.lanes {
		for range n {
			wg.Go(func() {
				for {
					k, ctx, ok := q.next(ctx, l, max(n/placeShare, 1))
					if !ok {
						return
					}
					again, err := q.run(ctx, k)
					q.done(k, again, err)
				}
			})
		}
	}
	wg.Wait()
}

// next takes the first key whose place has fewer than limit keys running.
func (q *queue) next(ctx context.Context, l *lane, limit int) (key, context.Context, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	first := func() int {
		return slices.IndexFunc(l.ready, func(k key) bool {
			place := q.state[k].place
			return place == "" || l.busy[place] < limit
		})
	}
	i := first()
	for ; i < 0 && !q.stopped; i = first() {
		l.wake.Wait()
	}
	if q.stopped {
		return key{}, nil, false
	}
	k := l.ready[i]
	copy(l.ready[1:], l.ready[:i]) // the others keep their order
	l.ready = l.ready[1:]
	it := q.state[k]
	it.queued, it.running = false, true
	l.busy[it.place]++
	ctx, it.cancel = context.WithCancel(ctx)
	return k, ctx, true
}

func (q *queue) done(k key, again time.Duration, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	it := q.state[k]
	it.running = false
	it.cancel()
	// Free the slot, so that the next key of this place can run.
	if busy := q.lanes[k.Noun].busy; busy[it.place] > 1 {
		busy[it.place]--
	} else {
		delete(busy, it.place)
	}
	if err != nil {
		it.tries++
		again = retry.Delay(it.tries-1, minBackoff, maxBackoff)
	} else {
		it.tries = 0
	}
	switch {
	case q.stopped:
	case it.dirty:
		it.dirty = false
		q.push(k, it)
	case again > 0:
		it.timer = time.AfterFunc(again, func() { q.add(k) })
	case err == nil:
		delete(q.state, k)
	}
}

// Queue is a work queue that ignores shards, for work that every replica does for itself.
type Queue struct{ queue *queue }

// NewQueue returns an empty queue.
func NewQueue() *Queue { return &Queue{newQueue(nil, "")} }

// Add enqueues an id.
func (q *Queue) Add(id string) { q.queue.add(key{ID: id}) }

// Serve calls run for each queued id, using n workers, until ctx ends. Call it only once.
func (q *Queue) Serve(ctx context.Context, n int, run func(ctx context.Context, id string) error) {
	q.queue.run = func(ctx context.Context, k key) (time.Duration, error) { return 0, run(ctx, k.ID) }
	q.queue.serve(ctx, n)
}
