package reconcile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/store"
)

// claimShards claims the shards that this replica should own, and gives up those that
// it should not, whenever a replica comes or goes.
func (s *Session) claimShards(ctx context.Context) {
	var claims [Shards]*claim
	defer func() {
		for _, c := range claims {
			if c != nil {
				c.stop()
				<-c.ended
			}
		}
	}()
	for range presences.Watch(ctx, s.Store, store.WatchOptions{Present: true}) {
		if _, err := presences.Get(s.Store, s.cfg.Replica); err != nil {
			continue // the session has ended
		}
		eligible, err := s.eligible()
		if err != nil {
			s.Log.Error("cannot list replicas", "error", err)
			continue
		}
		for i, owner := range owners(eligible) {
			switch c := claims[i]; {
			case owner == s.cfg.Replica && (c == nil || c.stopped):
				claims[i] = s.claim(ctx, i, c)
			case owner != s.cfg.Replica && c != nil:
				c.stop()
			}
		}
	}
}

// claim is a running attempt to acquire and hold a shard.
type claim struct {
	cancel  context.CancelFunc
	stopped bool
	ended   chan struct{} // closed when the shard has been given up
}

func (c *claim) stop() {
	c.stopped = true
	c.cancel()
}

// claim acquires a shard in the background, after this replica's earlier claim on it has ended.
func (s *Session) claim(ctx context.Context, i int, earlier *claim) *claim {
	ctx, cancel := context.WithCancel(ctx)
	c := &claim{cancel: cancel, ended: make(chan struct{})}
	go func() { // claimShards waits for c.ended
		defer close(c.ended)
		defer cancel()
		if earlier != nil {
			<-earlier.ended
		}
		for ctx.Err() == nil {
			if err := s.own(ctx, i); err != nil && ctx.Err() == nil {
				s.Log.Warn("cannot acquire a shard; retrying", "shard", i, "error", err)
				retry.Pause(ctx, retryPause)
			}
		}
	}()
	return c
}

// own campaigns for a shard and owns it until ctx ends, then gives it up.
func (s *Session) own(ctx context.Context, i int) error {
	l, err := s.lease.Campaign(ctx, fmt.Sprintf("shard-%02d", i), s.cfg.Replica)
	if err != nil {
		return err
	}
	resign := func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseTTL)
		defer cancel()
		select {
		case <-s.lease.Done():
			return nil // the shard was lost with the session
		default:
			return l.Resign(ctx)
		}
	}
	// Wait for all of the previous owner's writes before starting any work.
	if err := s.store.Sync(ctx); err != nil {
		return errors.Join(err, resign())
	}
	sh := &shard{writer: &Writer{fenced: s.store.Fenced(l), queue: s.queue, clock: s.Clock}}
	sh.life, sh.end = context.WithCancel(ctx)
	s.set(i, sh)
	s.Log.Debug("shard acquired", "shard", i)
	s.addShard(i)
	<-ctx.Done()
	s.set(i, nil)
	sh.end()
	sh.running.Wait()
	s.Log.Debug("shard released", "shard", i)
	return resign()
}

// reconcile runs the reconciler of a key with the writer of its shard. A key whose
// shard another replica owns is left to that replica.
func (s *Session) reconcile(ctx context.Context, k key) (time.Duration, error) {
	n := s.noun(k.Noun)
	place, ok := n.Place(k.ID)
	if !ok {
		return 0, s.forgetFailure(ctx, s.users.Update, k) // the object is gone, and so has no shard
	}
	s.mu.Lock()
	sh := s.shards[ShardOf(place)]
	if sh != nil {
		sh.running.Add(1) // before the shard can be given up
	}
	s.mu.Unlock()
	if sh == nil {
		s.streaks.end(k)
		return 0, nil
	}
	defer sh.running.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(sh.life, cancel)
	defer stop()

	again, err := n.Reconcile(ctx, sh.writer, k.ID)
	switch {
	case err == nil:
		return again, s.forgetFailure(ctx, sh.writer.Update, k)
	case ctx.Err() != nil || errors.Is(err, store.ErrFenced):
		return again, err
	}

	s.Log.Warn("reconciling failed; retrying", "noun", k.Noun, "id", k.ID, "error", err)
	return again, errors.Join(err, s.recordFailure(ctx, sh.writer, k, place, err))
}
