package node

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	// pollWait is how long a controller may hold a request for a plan.
	pollWait = 30 * time.Second
	// pollPause is the minimum time between requests if a controller does not hold them.
	pollPause = time.Second

	heartbeatDefault = 10 * time.Second
	heartbeatMin     = time.Second
	heartbeatMax     = 10 * time.Minute
	// heartbeatEarly is the pause before a heartbeat that is sent early. Controllers accept ten a second.
	heartbeatEarly = 150 * time.Millisecond

	addressInterval = 500 * time.Millisecond
)

// poll requests plans until ctx ends. It passes each new plan to the engine, and its
// observations to the observer.
func poll(ctx context.Context, c *Client, e *engine, o *observer, log *slog.Logger) {
	out := outage{log: log, what: "requesting a plan"}
	// A plan that was refused stays unusable until the controller changes it, so retry it
	// less often.
	failed, unusable := newBackoff(), &retry.Backoff{First: time.Second, Limit: 30 * time.Second}
	for ctx.Err() == nil {
		asked := time.Now()
		have := e.planHash()
		p, err := c.Plan(ctx, have, pollWait)
		isNew := err == nil && p != nil && p.Hash() != have
		if isNew {
			if err = e.offer(ctx, *p); err == nil {
				o.follow(ctx, p.Observe)
			}
		}
		if ctx.Err() != nil {
			return
		}
		switch {
		case errors.Is(err, ErrBadPlan):
			e.refuse(err)
			out.failed(err)
			retry.Pause(ctx, unusable.Next())
			continue
		case err != nil:
			out.failed(err)
			retry.Pause(ctx, failed.Next())
			continue
		}
		out.over()
		failed.Reset()
		unusable.Reset()
		if !isNew && time.Since(asked) < pollPause {
			retry.Pause(ctx, retry.Jitter(pollPause))
		}
	}
}

// reporter sends a report whenever the node's state has changed. Changes during a request are sent
// with the next one.
type reporter struct {
	state    *state
	client   *Client
	engine   *engine
	observer *observer
	identity *identity
	log      *slog.Logger
	wake     chan struct{} // holds one element if there is a change to report
	early    chan struct{} // holds one element if the next heartbeat must not wait for its interval

	mu        sync.Mutex // guards the fields below
	facts     plan.Facts
	heartbeat time.Duration
}

func newReporter(log *slog.Logger) *reporter {
	return &reporter{log: log, wake: make(chan struct{}, 1), early: make(chan struct{}, 1), heartbeat: heartbeatDefault}
}

// changed triggers a report. It does not block.
func (r *reporter) changed() { nudge(r.wake) }

// nudge leaves one element in a channel that has room for one.
func nudge(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (r *reporter) setFacts(f plan.Facts) {
	r.mu.Lock()
	same := reflect.DeepEqual(f, r.facts)
	r.facts = f
	r.mu.Unlock()
	if !same {
		r.changed()
	}
}

// run sends reports until ctx ends.
func (r *reporter) run(ctx context.Context) {
	out := outage{log: r.log, what: "sending a report"}
	wait := newBackoff()
	r.changed() // the first report announces the node
	rep := plan.Report{Agent: rand.Text()}
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		rep.Serial++
		r.engine.fill(&rep)
		// A step may have started a firewall. It drops the notices on the link until the node has sent something there.
		if r.client.hasLink() {
			nudge(r.early)
		}
		rep.Observed = r.observer.report()
		r.mu.Lock()
		rep.Facts = r.facts
		r.mu.Unlock()
		answer, err := r.client.Report(ctx, rep)
		if err != nil {
			if ctx.Err() != nil {
				return
			}
			out.failed(err)
			r.changed() // try again
			retry.Pause(ctx, wait.Next())
			continue
		}
		out.over()
		wait.Reset()
		r.apply(answer)
	}
}

// beat sends heartbeats until ctx ends. It also updates the node's facts.
func (r *reporter) beat(ctx context.Context, s *surveyor) {
	out := outage{log: r.log, what: "sending a heartbeat"}
	for {
		r.mu.Lock()
		every := r.heartbeat
		r.mu.Unlock()
		// Shorten the interval by up to a tenth, so that nodes started together do not stay
		// in step.
		if !r.pause(ctx, s, every-retry.Jitter(every/10)) {
			return
		}
		r.setFacts(s.facts())
		h := wire.Heartbeat{NodeID: r.engine.nodeID, PlanHash: r.engine.planHash(), CAs: *r.identity.saved.Load()}
		h.Uptime, h.Load = s.uptime()
		answer, err := r.client.Heartbeat(ctx, h)
		if err != nil {
			if ctx.Err() != nil {
				return
			}
			out.failed(err)
			continue // no extra retry: the next heartbeat follows soon
		}
		out.over()
		r.apply(answer)
	}
}

// pause waits for the next heartbeat. Meanwhile, a node to which the controller routes floating addresses
// keeps reporting whether it has them, and a target of the user's own endpoint whether it serves.
func (r *reporter) pause(ctx context.Context, s *surveyor, d time.Duration) bool {
	var addresses <-chan time.Time
	isRouted := slices.ContainsFunc(s.network, func(n model.VMNetwork) bool { return n.Routed && len(n.Floating) > 0 })
	if isRouted || s.target() != nil {
		addresses = time.Tick(addressInterval)
	}
	for due := time.After(d); ; {
		select {
		case <-addresses:
			r.setFacts(s.facts())
		case <-r.early:
			return retry.Pause(ctx, heartbeatEarly)
		case <-due:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// apply applies the settings in a controller's answer.
func (r *reporter) apply(a wire.Answer) {
	r.identity.follow(a.CAs)
	if len(a.Controllers) > 0 && r.client.SetControllers(a.Controllers) {
		r.log.Info("the list of controllers has changed", "urls", a.Controllers)
		if err := r.state.saveControllers(a.Controllers); err != nil {
			r.log.Warn("cannot save the list of controllers; after a restart the agent uses the previous one first", "error", err)
		}
	}
	if a.HeartbeatSeconds <= 0 {
		return
	}
	r.mu.Lock()
	r.heartbeat = min(max(time.Duration(min(a.HeartbeatSeconds, 3600))*time.Second, heartbeatMin), heartbeatMax)
	r.mu.Unlock()
}
