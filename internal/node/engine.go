package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/plan"
)

// journal stores the engine's state. When a method returns, its argument is on disk.
type journal interface {
	savePlan(plan.Plan) error
	saveResults([]plan.StepResult) error
}

// performer runs a step. It must return soon after ctx ends, and leave nothing of the step running.
type performer interface {
	perform(ctx context.Context, s plan.Step, cleanup bool) outcome
}

// engine runs the steps that its applier chooses. It writes the journal before and after each step,
// so a crash repeats at most the step that was running.
type engine struct {
	nodeID    string
	journal   journal
	performer performer
	log       *slog.Logger
	// changed is called when there is something new to report. It must not block.
	changed func()

	offers chan offer

	mu      sync.Mutex // guards the fields below
	applier *applier
	refused string // why the last plan was refused, if it was
}

type offer struct {
	plan  plan.Plan
	reply chan error
}

func newEngine(nodeID string, j journal, p performer, a *applier, log *slog.Logger, changed func()) *engine {
	return &engine{nodeID: nodeID, journal: j, performer: p, applier: a, log: log, changed: changed, offers: make(chan offer)}
}

// offer passes a plan from a controller to the engine. It returns when the plan is saved, or an
// error that says why it was refused.
func (e *engine) offer(ctx context.Context, p plan.Plan) error {
	o := offer{plan: p, reply: make(chan error, 1)}
	select {
	case e.offers <- o:
		return <-o.reply
	case <-ctx.Done():
		return ctx.Err()
	}
}

// refuse records why a plan was refused, for the next report.
func (e *engine) refuse(err error) {
	e.mu.Lock()
	same := e.refused == err.Error()
	e.refused = err.Error()
	e.mu.Unlock()
	if !same {
		e.changed()
	}
}

// planHash returns the hash of the current plan, or "" if there is none.
func (e *engine) planHash() string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.applier.hash
}

// fill adds the engine's state to a report.
func (e *engine) fill(r *plan.Report) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r.NodeID, r.PlanHash, r.Refused, r.Results = e.nodeID, e.applier.hash, e.refused, e.applier.report()
}

// run applies plans until ctx ends. Then it interrupts the running step, waits for it and returns.
func (e *engine) run(ctx context.Context) {
	var cut context.CancelFunc // interrupts the running step; nil if there is none
	done := make(chan outcome, 1)
	cutOff := false
	for {
		e.mu.Lock()
		d := e.applier.next(time.Now())
		e.mu.Unlock()

		var retry <-chan time.Time
		switch d.verb {
		case start:
			if ctx.Err() != nil {
				return
			}
			if !e.begin(d) {
				continue // the step has failed because its start could not be saved
			}
			cut, cutOff = e.launch(ctx, d, done), false
			continue
		case stop:
			cutOff = true
			cut()
		case wait:
			retry = time.After(time.Until(d.until))
		}

		quit := ctx.Done()
		if ctx.Err() != nil {
			if cut == nil {
				return
			}
			cutOff, quit = true, nil // the step's context has ended too; wait for its outcome
		}
		select {
		case o := <-e.offers:
			o.reply <- e.take(o.plan)
		case o := <-done:
			cut()
			cut = nil
			e.end(o, cutOff)
		case <-retry:
		case <-quit:
		}
	}
}

// launch runs a step in the background, and returns a function that interrupts it.
func (e *engine) launch(ctx context.Context, d decision, done chan<- outcome) context.CancelFunc {
	ctx, cut := context.WithCancel(ctx)
	go func() { done <- e.performer.perform(ctx, d.step, d.cleanup) }()
	return cut
}

// take checks and saves a plan, and switches to it.
func (e *engine) take(p plan.Plan) error {
	if p.NodeID != e.nodeID {
		return fmt.Errorf("%w: it is for node %s, this is node %s", ErrBadPlan, p.NodeID, e.nodeID)
	}
	if err := e.journal.savePlan(p); err != nil {
		return fmt.Errorf("%w: cannot save it: %w", ErrBadPlan, err)
	}
	e.mu.Lock()
	e.applier.setPlan(p)
	e.refused = ""
	hash := e.applier.hash
	e.mu.Unlock()
	e.log.Info("received a new plan", "plan", hash, "steps", len(p.Steps))
	e.changed()
	return nil
}

// begin records the start of a step. If the start cannot be saved, the step fails without running:
// after a crash, the agent would not know that it has run.
func (e *engine) begin(d decision) bool {
	e.mu.Lock()
	e.applier.began(d, time.Now())
	entries := e.applier.journal()
	e.mu.Unlock()
	if err := e.journal.saveResults(entries); err != nil {
		e.end(outcome{err: fmt.Errorf("cannot save the start of the step: %w", err)}, false)
		return false
	}
	e.log.Info("step started", "step", d.step.ID, "title", d.step.Title, "attempt", d.attempt, "cleanup", d.cleanup)
	e.changed()
	return true
}

// end records the outcome of the running step.
func (e *engine) end(o outcome, cutOff bool) {
	now := time.Now()
	e.mu.Lock()
	id := e.applier.running.id
	r := e.applier.results[id]
	retryIn := jitter(doubled(retryBase, retryMax, r.Attempts))
	e.applier.ended(o, cutOff, now, retryIn)
	entries := e.applier.journal()
	e.mu.Unlock()

	took := now.Sub(time.UnixMilli(r.Started)).Round(time.Millisecond)
	switch {
	case o.err == nil:
		e.log.Info("step completed", "step", id, "took", took)
	case cutOff:
		e.log.Info("step interrupted", "step", id, "took", took)
	default:
		e.log.Warn("step failed", "step", id, "took", took, "error", o.err, "retryIn", retryIn.Round(time.Millisecond))
	}
	// If the outcome cannot be saved now, it is saved with the next one. Only a crash before
	// that would repeat the step.
	if err := e.journal.saveResults(entries); err != nil {
		e.log.Error("cannot save the outcome of a step", "step", id, "error", err)
	}
	e.changed()
}

// errCutOff is the outcome of a step that was interrupted.
var errCutOff = errors.New("interrupted")
