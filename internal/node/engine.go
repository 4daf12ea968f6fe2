package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// journal stores the engine's state. When a method returns, its argument is on disk.
type journal interface {
	savePlan(plan.Plan) error
	saveResults([]plan.StepResult) error
}

// performer runs a step. It must return soon after ctx ends, and leave nothing of the step running.
// It must be safe for concurrent use.
type performer interface {
	perform(ctx context.Context, s plan.Step, cleanup bool) outcome
}

// engine runs the steps that its applier chooses. It writes the journal before and after each step,
// so a crash repeats at most the steps that were running.
type engine struct {
	nodeID    string
	journal   journal
	performer performer
	log       *slog.Logger
	// changed is called when there is something new to report. It must not block.
	changed func()
	// rename applies the host name of a plan, which is usually empty. It may be nil.
	rename func(hostname string) error

	offers  chan offer
	endings chan ending
	// cuts interrupt the running steps, by id. Only the goroutine of run uses them.
	cuts map[string]context.CancelFunc

	mu      sync.Mutex // guards the fields below
	applier *applier
	refused string // why the last plan was refused, if it was
}

type offer struct {
	plan  plan.Plan
	reply chan error
}

// ending is how the run of a step has ended.
type ending struct {
	id string
	outcome
	// cutOff is set if the step was interrupted.
	cutOff bool
}

func newEngine(nodeID string, j journal, p performer, a *applier, log *slog.Logger, changed func()) *engine {
	return &engine{
		nodeID: nodeID, journal: j, performer: p, applier: a, log: log, changed: changed,
		offers: make(chan offer), endings: make(chan ending), cuts: map[string]context.CancelFunc{},
	}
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

// run applies plans until ctx ends. That interrupts the running steps; run waits for them and returns.
func (e *engine) run(ctx context.Context) {
	for ctx.Err() == nil {
		retry := e.advance(ctx)
		select {
		case o := <-e.offers:
			o.reply <- e.take(o.plan)
		case ended := <-e.endings:
			e.end(ended)
		case <-retry:
		case <-ctx.Done():
		}
	}
	for len(e.cuts) > 0 {
		e.end(<-e.endings)
	}
}

// advance carries out the applier's decisions. The returned channel fires when the next retry is due,
// and is nil if there is none.
func (e *engine) advance(ctx context.Context) <-chan time.Time {
	e.mu.Lock()
	decisions := e.applier.next(time.Now())
	e.mu.Unlock()
	var retries []time.Time
	for _, d := range decisions {
		switch d.verb {
		case start:
			if !e.launch(ctx, d) {
				retries = append(retries, time.Now()) // the applier knows the delay
			}
		case stop:
			e.cuts[d.id]()
		case wait:
			retries = append(retries, d.until)
		case keep:
		}
	}
	if len(retries) == 0 {
		return nil
	}
	return time.After(time.Until(slices.MinFunc(retries, time.Time.Compare)))
}

// launch runs a step in the background. It returns false if the step has failed without running.
func (e *engine) launch(ctx context.Context, d decision) bool {
	ctx, e.cuts[d.id] = context.WithCancel(ctx)
	if !e.begin(d) {
		return false
	}
	go func() {
		o := e.performer.perform(ctx, d.step, d.cleanup)
		e.endings <- ending{id: d.id, outcome: o, cutOff: ctx.Err() != nil}
	}()
	return true
}

// take checks and saves a plan, and switches to it.
func (e *engine) take(p plan.Plan) error {
	if p.NodeID != e.nodeID {
		return fmt.Errorf("%w: it is for node %s, this is node %s", ErrBadPlan, p.NodeID, e.nodeID)
	}
	if e.rename != nil {
		if err := e.rename(p.Hostname); err != nil {
			return fmt.Errorf("%w: %w", ErrBadPlan, err)
		}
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
		e.end(ending{id: d.id, outcome: outcome{err: fmt.Errorf("cannot save the start of the step: %w", err)}})
		return false
	}
	e.log.Info("step started", "step", d.id, "lane", d.step.Lane, "title", d.step.Title, "attempt", d.attempt, "cleanup", d.cleanup)
	e.changed()
	return true
}

// end records the outcome of a running step.
func (e *engine) end(ended ending) {
	id, o, cutOff := ended.id, ended.outcome, ended.cutOff
	e.cuts[id]()
	delete(e.cuts, id)
	now := time.Now()
	e.mu.Lock()
	r := e.applier.results[id]
	retryIn := retry.Delay(r.Attempts-1, retryBase, retryMax)
	e.applier.ended(id, o, cutOff, now, retryIn)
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
