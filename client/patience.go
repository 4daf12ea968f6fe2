package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// patience is how long a client waits for a server that has asked it to.
type patience struct {
	limit   time.Duration
	waiting func(time.Duration)
}

// retryAfter returns the wait that a response asks for, or 0.
func retryAfter(header http.Header, data map[string]string, now time.Time) time.Duration {
	text := cmp.Or(header.Get("Retry-After"), data["retryAfter"])
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return max(time.Duration(seconds), 1) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return max(at.Sub(now), time.Second)
	}
	return 0
}

// repeat calls attempt again for as long as it is throttled. A throttled request has had no effect.
func (p patience) repeat(ctx context.Context, path string, attempt func() error) error {
	for waited := time.Duration(0); ; {
		err := attempt()
		refusal, isRefused := errors.AsType[*ResponseError](err)
		if !isRefused || refusal.Status != http.StatusTooManyRequests {
			return err
		}

		wait := refusal.retryAfter
		if !p.allows(ctx, path, waited, wait) {
			return err
		}
		if p.waiting != nil {
			p.waiting(wait)
		}

		waited += wait
		if !retry.Pause(ctx, wait) {
			return err
		}
	}
}

func (p patience) allows(ctx context.Context, path string, waited, wait time.Duration) bool {
	deadline, hasDeadline := ctx.Deadline()
	switch {
	case wait == 0, waited+wait > p.limit, hasDeadline && time.Until(deadline) < wait:
		return false
	case path == loginPath: // a longer wait follows wrong passwords, which a person must know at once
		return wait <= time.Second
	}
	return true
}
