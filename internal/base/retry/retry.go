// Package retry has the pauses between attempts: growing delays with jitter, and a wait that ends
// with its context. Callers keep their own loops, because each has its own reasons to give up.
package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// Pause waits for d. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Jitter returns a random duration from d/2 to d, so that callers that failed together do not retry together.
func Jitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// Delay returns the pause after an attempt, counted from 0. It doubles from first up to limit, with Jitter.
func Delay(attempt int, first, limit time.Duration) time.Duration {
	d := first
	for ; attempt > 0 && d < limit; attempt-- {
		d *= 2
	}
	return Jitter(min(d, limit))
}

// Backoff counts the attempts for Delay. It is not safe for concurrent use.
type Backoff struct {
	First, Limit time.Duration

	attempts int
}

// Next returns the pause after another failed attempt.
func (b *Backoff) Next() time.Duration {
	b.attempts++
	return Delay(b.attempts-1, b.First, b.Limit)
}

// Reset starts over after a success.
func (b *Backoff) Reset() { b.attempts = 0 }
