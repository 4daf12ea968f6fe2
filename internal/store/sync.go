package store

import (
	"context"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// syncer waits until the cache has caught up with etcd, with one request at a time.
type syncer struct {
	life      *lifecycle
	etcd      *backend
	reflector *reflector

	// Guarded by life.mu.
	next    *syncRound // the round after the running one; nil if nobody waits for it
	running bool
}

// syncRound is one request for etcd's revision, shared by all callers who wait for it.
type syncRound struct {
	done chan struct{}
	err  error // set before done is closed
}

// sync waits for a round that starts after the call.
func (s *syncer) sync(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("store: sync: %w", err)
	}
	s.life.mu.Lock()
	if s.life.closed {
		s.life.mu.Unlock()
		return ErrClosed
	}
	// The running request may return a revision from before this call, so wait for the next one.
	r := s.next
	if r == nil {
		r = &syncRound{done: make(chan struct{})}
		s.next = r
		if !s.running {
			s.running = true
			s.life.calls.Go(s.serve)
		}
	}
	s.life.mu.Unlock()
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return fmt.Errorf("store: sync: %w", ctx.Err())
	}
}

// serve runs rounds until no caller is waiting.
func (s *syncer) serve() {
	for {
		s.life.mu.Lock()
		r := s.next
		s.next = nil
		s.running = r != nil
		s.life.mu.Unlock()
		if r == nil {
			return
		}
		r.err = s.catchUp()
		close(r.done)
	}
}

// catchUp asks for etcd's revision and waits for it. It retries, because the first request
// may go to a member of etcd that has just failed.
func (s *syncer) catchUp() error {
	ctx, cancel := context.WithTimeout(s.life.ctx, requestTimeout)
	defer cancel()
	for {
		try, cancel := context.WithTimeout(ctx, sendTimeout)
		resp, err := s.etcd.client.Get(try, s.etcd.prefix+sealKey, clientv3.WithCountOnly())
		cancel()
		if err == nil {
			return s.reflector.waitFor(ctx, Revision(resp.Header.Revision))
		}
		if ctx.Err() != nil {
			return s.life.outage(fmt.Errorf("store: sync: %w", err))
		}
		retry.Pause(ctx, retry.Delay(0, sendTimeout/20, sendTimeout))
	}
}
