package store

import (
	"context"
	"iter"
	"sync"
)

// Event describes a change of an object.
type Event[T any] struct {
	ID string
	// Old is the object as the watcher last saw it, nil if it has not seen it. New is its
	// current state, nil if it was deleted. Both are shared: do not modify them.
	Old, New *T
	Revision Revision
}

// WatchOptions select the events of a Watch.
type WatchOptions struct {
	ID      string // only this object; empty means all
	Present bool   // start with an event for each existing object, sorted by id, without Old
}

// Watch returns the changes of a collection in the order in which they happen, until ctx
// ends or the store closes. It starts when Watch is called, not when the sequence is first
// used. The sequence can be used once.
//
// A slow watcher blocks nobody. Changes of an object that it has not received yet are
// merged into one event, so it always gets the latest state of every object, and there is
// at most one pending event per object. Watch is therefore a good source for a work queue
// keyed by id.
func (c *Collection[T]) Watch(ctx context.Context, from Source, o WatchOptions) iter.Seq[Event[T]] {
	s := from.source()
	sub := &subscription{sch: c.sch, id: o.ID, pending: map[string]*pendingChange{}, wake: make(chan struct{}, 1)}
	s.cache.mu.Lock()
	if o.Present {
		for _, e := range s.cache.tables[c.sch].all {
			sub.add(change{sch: c.sch, id: e.id, val: e.val, mod: e.mod}, nil)
		}
	}
	s.cache.subs[sub] = struct{}{}
	s.cache.mu.Unlock()
	leave := func() {
		s.cache.mu.Lock()
		delete(s.cache.subs, sub)
		s.cache.mu.Unlock()
	}
	stop := context.AfterFunc(ctx, leave)
	return func(yield func(Event[T]) bool) {
		defer func() {
			stop()
			leave()
		}()
		for {
			for p := sub.take(); p != nil; p = sub.take() {
				e := Event[T]{ID: p.id, Revision: Revision(p.mod)}
				if p.old != nil {
					e.Old = p.old.(*T)
				}
				if p.val != nil {
					e.New = p.val.(*T)
				}
				if ctx.Err() != nil || !yield(e) {
					return
				}
			}
			select {
			case <-sub.wake:
			case <-ctx.Done():
				return
			case <-s.life.ctx.Done():
				return
			}
		}
	}
}

// subscription holds the pending events of one watcher.
type subscription struct {
	sch  *schema
	id   string
	wake chan struct{} // holds one element if there may be something to take

	mu      sync.Mutex
	pending map[string]*pendingChange
	order   []*pendingChange
}

type pendingChange struct {
	change
	old any
}

// add does not block, as the cache calls it with its lock held.
func (sub *subscription) add(c change, old any) {
	if c.sch != sub.sch || sub.id != "" && sub.id != c.id {
		return
	}
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if p := sub.pending[c.id]; p != nil {
		p.change = c
	} else {
		p = &pendingChange{c, old}
		sub.pending[c.id] = p
		sub.order = append(sub.order, p)
	}
	select {
	case sub.wake <- struct{}{}:
	default:
	}
}

// take returns the next change, or nil. It skips objects that were created and deleted
// before the watcher saw them.
func (sub *subscription) take() *pendingChange {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	for len(sub.order) > 0 {
		p := sub.order[0]
		sub.order[0] = nil
		sub.order = sub.order[1:]
		delete(sub.pending, p.id)
		if p.old != nil || p.val != nil {
			return p
		}
	}
	return nil
}
