// Package throttle limits what each of many callers may do. It keeps no state for idle
// callers. Its types are safe for concurrent use.
package throttle

import (
	"maps"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// Rate is a token bucket for each key. A bucket holds Burst tokens and gains one per Interval.
type Rate struct {
	Burst    int64
	Interval time.Duration

	mu      sync.Mutex
	full    map[string]time.Time // when each bucket will be full again
	sweepAt int                  // size of the map at which full buckets are dropped
}

// Take takes n tokens and returns 0. If there are too few, it takes none and returns how long to wait.
func (r *Rate) Take(key string, n int64, now time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if wait := r.debt(key, n-r.Burst, now); wait > 0 {
		return wait
	}
	r.charge(key, n, now)
	return 0
}

// Charge takes n tokens even if there are too few, for work whose cost is known only afterwards.
func (r *Rate) Charge(key string, n int64, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.charge(key, n, now)
}

// debt returns how long a bucket would take to fill up if n tokens were taken.
func (r *Rate) debt(key string, n int64, now time.Time) time.Duration {
	return max(r.full[key].Sub(now), 0) + time.Duration(n)*r.Interval
}

func (r *Rate) charge(key string, n int64, now time.Time) {
	if r.full == nil {
		r.full = map[string]time.Time{}
	}
	if len(r.full) >= r.sweepAt {
		maps.DeleteFunc(r.full, func(_ string, full time.Time) bool { return !full.After(now) })
		r.sweepAt = 2*len(r.full) + 64
	}
	r.full[key] = now.Add(r.debt(key, n, now))
}

// Reset fills a bucket.
func (r *Rate) Reset(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.full, key)
}

// Slots allows Max concurrent activities for each key.
type Slots struct {
	Max int

	mu   sync.Mutex
	used map[string]int
}

// Acquire takes a slot, and reports whether one was free.
func (s *Slots) Acquire(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used[key] >= s.Max {
		return false
	}
	if s.used == nil {
		s.used = map[string]int{}
	}
	s.used[key]++
	return true
}

// Release returns a slot.
func (s *Slots) Release(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used[key]--; s.used[key] == 0 {
		delete(s.used, key)
	}
}

// Refusal returns the error for a caller who has to wait, or nil if wait is 0.
func Refusal(what string, wait time.Duration) error {
	if wait == 0 {
		return nil
	}
	seconds := int(math.Ceil(wait.Seconds()))
	return model.Errorf(model.CodeTooManyRequests, "too many %s", what).
		With("retryAfter", strconv.Itoa(seconds)).WithAction("retry in %s", model.Count(seconds, "second"))
}
