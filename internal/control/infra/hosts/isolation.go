package hosts

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// probes is how many hosts a replica tries before it considers itself isolated.
const probes = 3

// reachability holds the latest health check result of each host that this replica owns. A
// replica that reaches no host declares itself isolated, and the others take over its shards.
type reachability struct {
	mu      sync.Mutex
	lost    chan struct{}   // signals that a health check failed
	reached map[string]bool // by host
}

func (s *reachability) reset() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reached, s.lost = map[string]bool{}, make(chan struct{}, 1)
	return s.lost
}

// record stores the result of a health check. If the host has just become unreachable, it
// returns the hosts that still count as reachable.
func (s *reachability) record(id string, answered bool) (others []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.reached[id]
	if s.reached == nil {
		s.reached = map[string]bool{}
	}
	s.reached[id] = answered
	if answered {
		return nil
	}
	if before {
		for other, ok := range s.reached {
			if ok {
				others = append(others, other)
			}
		}
	}
	select {
	case s.lost <- struct{}{}:
	default:
	}
	return others
}

// drop forgets a host that was deleted.
func (s *reachability) drop(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.reached, id)
}

// allFailed reports whether the latest check failed for every host that this replica owns.
func (s *reachability) allFailed(owns func(id string) bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	failed := false
	for id, ok := range s.reached {
		if !owns(id) {
			delete(s.reached, id) // another replica checks it now
			continue
		}
		if ok {
			return false
		}
		failed = true
	}
	return failed
}

// Replica is the part of a reconcile.Session that WatchIsolation needs.
type Replica interface {
	Owns(hostID string) bool
	SetIsolated(ctx context.Context, isolated bool) error
}

// WatchIsolation tells the other replicas when this one loses or regains access to the hosts.
// It is a hook for Runner.OnSession.
func (r *Reconciler) WatchIsolation(s Replica) func(context.Context) {
	lost := r.reachability.reset()
	return func(ctx context.Context) {
		isolated := false
		for {
			if isolated {
				retry.Pause(ctx, retryInterval)
			} else {
				select {
				case <-lost:
				case <-ctx.Done():
				}
			}
			if ctx.Err() != nil {
				return
			}
			now := (isolated || r.reachability.allFailed(s.Owns)) && !r.probe(ctx)
			if now == isolated || ctx.Err() != nil {
				continue
			}
			if err := s.SetIsolated(ctx, now); err != nil {
				if ctx.Err() == nil {
					r.Log.Warn("cannot tell the other replicas whether this one reaches hosts", "error", err)
					retry.Pause(ctx, retryInterval)
				}
				continue
			}
			if isolated = now; isolated {
				r.Log.Warn("this replica cannot reach any host; handing its shards to replicas that can")
			} else {
				r.Log.Info("this replica can reach hosts again")
			}
		}
	}
}

// probe reports whether any of a few sampled hosts answers. It prefers hosts that are marked
// reachable.
func (r *Reconciler) probe(ctx context.Context) bool {
	all, _, err := store.Hosts.List(r.Store, store.Query{})
	if err != nil {
		return true // assume that this replica is not isolated
	}
	var candidates, silent []*model.Host
	for _, h := range all {
		switch {
		case !h.IsRegistered():
		case h.Answers():
			candidates = append(candidates, h)
		default:
			silent = append(silent, h)
		}
	}
	for _, list := range [][]*model.Host{candidates, silent} {
		rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	}
	candidates = append(candidates, silent...)
	candidates = candidates[:min(len(candidates), probes)]
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	reached := make(chan bool, len(candidates))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for _, h := range candidates {
		wg.Go(func() {
			d, err := r.Sessions.dial(ctx, h)
			if err == nil {
				_, err = d.Facts(ctx)
				_ = d.Close() // best effort
			}
			reached <- err == nil || errors.As(err, new(*hypervisor.QuotaError))
		})
	}
	for range candidates {
		if <-reached {
			return true
		}
	}
	return false
}
