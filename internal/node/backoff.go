package node

import (
	"log/slog"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// newBackoff returns a backoff for requests to controllers.
func newBackoff() *retry.Backoff {
	return &retry.Backoff{First: 100 * time.Millisecond, Limit: 5 * time.Second}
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
