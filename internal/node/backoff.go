package node

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"
)

// backoff returns growing delays: from base, doubling up to max. A random part of up to a half is
// subtracted, so that many nodes do not retry at the same time.
type backoff struct {
	base, max time.Duration
	tries     int
}

// newBackoff returns a backoff for requests to controllers.
func newBackoff() *backoff { return &backoff{base: 100 * time.Millisecond, max: 5 * time.Second} }

func (b *backoff) next() time.Duration {
	b.tries++
	return jitter(doubled(b.base, b.max, b.tries))
}

func (b *backoff) reset() { b.tries = 0 }

// doubled returns base doubled for each attempt after the first, but at most limit.
func doubled(base, limit time.Duration, try int) time.Duration {
	for d := base; ; d *= 2 {
		if d >= limit {
			return limit
		}
		if try <= 1 {
			return d
		}
		try--
	}
}

// jitter returns a random duration between d/2 and d.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d/2+1)
}

// pause waits for d. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// outage logs a repeated failure: when it starts, when its reason changes, once a minute,
// and when it is over.
type outage struct {
	log  *slog.Logger
	what string // what fails, e.g. "sending a report"

	since, said time.Time
	last        string
}

func (o *outage) failed(err error) {
	now := time.Now()
	if o.since.IsZero() {
		o.since = now
	}
	if s := err.Error(); s != o.last || now.Sub(o.said) >= time.Minute {
		o.last, o.said = s, now
		o.log.Warn(o.what+" failed; retrying", "error", err, "for", now.Sub(o.since).Round(time.Second))
	}
}

func (o *outage) over() {
	if !o.since.IsZero() {
		o.log.Info(o.what+" succeeded again", "after", time.Since(o.since).Round(time.Millisecond))
	}
	o.since, o.said, o.last = time.Time{}, time.Time{}, ""
}
