package store

import (
	"context"
	"math/rand/v2"
	"time"
)

// backoff returns a random delay that grows with each attempt.
func backoff(attempt int, first, limit time.Duration) time.Duration {
	d := min(first<<min(attempt, 20), limit)
	return d/2 + rand.N(d/2+1)
}

// pause waits for d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}
