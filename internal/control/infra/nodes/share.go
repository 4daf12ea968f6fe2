package nodes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// shareInterval is how often a replica publishes the heartbeats it received. Batching them
	// keeps the write rate low for any number of nodes.
	shareInterval = 10 * time.Second
	// nodesPerRecord bounds the size of a record to about 200 kB.
	nodesPerRecord = 4096
)

// heartbeats lists the nodes that recently contacted a replica. The record expires with the
// replica's session, but the other replicas remember its contents.
type heartbeats struct {
	// ID is the replica's id plus a sequence number, because the nodes may need several records.
	ID string `json:"id"`
	// Ages holds the seconds since each node's last heartbeat. Unlike timestamps, ages are not
	// affected by clock skew between replicas.
	Ages map[string]int64 `json:"ages"`
	// Reset lists the nodes whose age counts from the start of their VM, not from a heartbeat. It is sorted.
	Reset []string `json:"reset,omitempty"`
}

var sharedHeartbeats = store.NewCollection("heard", store.Schema[heartbeats]{
	ID: func(h *heartbeats) string { return h.ID }, Leased: true,
})

// ShareHeartbeats publishes the heartbeats that this replica receives. It is a hook for
// Runner.OnSession.
func (s *Service) ShareHeartbeats(session *reconcile.Session) func(context.Context) {
	// This replica may have missed heartbeats while it had no session.
	s.Tracker.restart(s.Now())
	return func(ctx context.Context) {
		defer s.Tracker.notifyAll() // nodes should turn to a replica that is in contact
		last := s.Now()
		tick := time.NewTicker(shareInterval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
			case <-s.Tracker.urgent:
			case <-ctx.Done():
				return
			}
			now := s.Now()
			if alive, err := s.Replicas.Alive(); err != nil || len(alive) < 2 {
				last = now
				continue // there is no other replica
			}
			ids, ages := s.Tracker.heardSince(last, now)
			last = now
			for n := 0; len(ids) > 0; n++ {
				part := ids[:min(len(ids), nodesPerRecord)]
				ids = ids[len(part):]
				h := &heartbeats{ID: fmt.Sprintf("%s,%d", s.Replica, n), Ages: map[string]int64{}}
				for _, id := range part {
					h.Ages[id] = ages[id] / 1000
					if s.Tracker.onlyLaunched(id) {
						h.Reset = append(h.Reset, id)
					}
				}
				err := session.Update(ctx, func(tx *store.Tx) error { return sharedHeartbeats.Put(tx, h) })
				if err != nil && ctx.Err() == nil {
					s.Log.Warn("cannot share node heartbeats with the other replicas", "error", err)
				}
			}
		}
	}
}

// Run wakes nodes whose plans change and collects heartbeats from other replicas, until ctx
// ends.
func (s *Service) Run(ctx context.Context) {
	plans := Plans.Watch(ctx, s.Store, store.WatchOptions{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		for e := range plans {
			s.Tracker.Notify(e.ID)
			if e.New == nil {
				s.Tracker.forget(e.ID)
				s.hashes.forget(e.ID)
			}
		}
	}()
	for e := range sharedHeartbeats.Watch(ctx, s.Store, store.WatchOptions{Present: true}) {
		if e.New == nil {
			continue
		}
		now := s.Now()
		for id, age := range e.New.Ages {
			if _, reset := slices.BinarySearch(e.New.Reset, id); reset {
				s.Tracker.LaunchedElsewhere(id, now-age*1000)
			} else {
				s.Tracker.HeardElsewhere(id, now-age*1000)
			}
		}
	}
	<-done
}
