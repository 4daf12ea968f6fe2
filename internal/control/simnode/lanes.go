package simnode

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// agent applies the plans of one running node. Like the real agent, it runs the steps of a lane in
// order and the lanes side by side.
type agent struct {
	nodes *Nodes
	boot  bootstrap.Bootstrap
	quit  context.CancelFunc
	steps sync.WaitGroup

	mu      sync.Mutex // guards the fields below, and is held during a report
	disk    *disk
	plan    plan.Plan
	hash    string
	running map[string]*run // by the step's id
}

// run is a call of Do.
type run struct {
	hash, lane string
	interrupt  context.CancelFunc
}

// newAgent returns an agent, and a context that ends when the agent stops.
func newAgent(ctx context.Context, n *Nodes, boot bootstrap.Bootstrap, d *disk) (*agent, context.Context) {
	ctx, quit := context.WithCancel(ctx)
	return &agent{nodes: n, boot: boot, quit: quit, disk: d, running: map[string]*run{}}, ctx
}

// stop interrupts the running steps and waits for them.
func (a *agent) stop() {
	a.quit()
	a.steps.Wait()
}

// follow switches to a new plan. Without Do, it completes all steps and sends a single report.
func (a *agent) follow(ctx context.Context, p plan.Plan, hash string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.plan, a.hash = p, hash
	a.disk.results = slices.DeleteFunc(a.disk.results, func(r plan.StepResult) bool { return a.planned(r.ID, r.Hash) == nil })
	if p.Retry != a.disk.retry {
		a.disk.retry = p.Retry
		for i, r := range a.disk.results {
			if r.State == plan.StepFailed {
				a.disk.results[i].Attempts = 0
			}
		}
	}
	for id, r := range a.running {
		if s := a.planned(id, r.hash); s != nil {
			r.lane = s.Lane
		} else {
			r.interrupt()
		}
	}
	if !a.advance(ctx) {
		a.report(ctx)
	}
}

// advance starts the next step of each free lane, and reports whether it started any.
func (a *agent) advance(ctx context.Context) (started bool) {
	held := map[string]bool{}
	for _, r := range a.running {
		held[r.lane] = true
	}
	for _, s := range a.plan.Steps {
		if held[s.Lane] || a.result(s.ID).State == plan.StepDone {
			continue
		}
		if a.nodes.Do == nil {
			a.record(s, time.Now(), nil)
			continue
		}
		held[s.Lane] = true
		if ctx.Err() == nil && a.running[s.ID] == nil && a.result(s.ID).Attempts < Attempts {
			a.start(ctx, s)
			started = true
		}
	}
	return started
}

// start calls Do in the background, reports the result, and continues with the plan.
func (a *agent) start(ctx context.Context, s plan.Step) {
	step, interrupt := context.WithCancel(ctx)
	a.running[s.ID] = &run{hash: s.Hash(), lane: s.Lane, interrupt: interrupt}
	a.steps.Go(func() {
		defer interrupt()
		began := time.Now()
		err := a.nodes.Do(step, a.boot, s)
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.running, s.ID)
		interrupted := err != nil && step.Err() != nil
		if !interrupted && a.planned(s.ID, s.Hash()) != nil {
			a.record(s, began, err)
		}
		a.report(ctx)
		a.advance(ctx)
	})
}

// record saves the result of an attempt.
func (a *agent) record(s plan.Step, began time.Time, err error) {
	r := plan.StepResult{ID: s.ID, Hash: s.Hash(), State: plan.StepDone, Attempts: a.result(s.ID).Attempts + 1}
	r.Started, r.Ended = began.UnixMilli(), time.Now().UnixMilli()
	if err != nil {
		r.State, r.Error = plan.StepFailed, err.Error()
	} else if a.nodes.Output != nil {
		r.Output = a.nodes.Output(a.boot, s)
	}
	if f, ok := errors.AsType[*Failure](err); ok {
		r.LogTail = f.Log
	}
	a.disk.results = append(slices.DeleteFunc(a.disk.results, func(old plan.StepResult) bool { return old.ID == s.ID }), r)
}

// report sends the node's state. It stops the agent if the controller rejects the node.
func (a *agent) report(ctx context.Context) {
	finished := a.finishedLanes()
	if seen := ObserveAddOns(finished); seen != nil || len(finished.Steps) == len(a.plan.Steps) {
		a.disk.addOns = seen
	}
	if !a.nodes.report(ctx, a.boot, a.disk, a.hash) {
		a.quit()
	}
}

// reportNow sends a report after the one that may be under way.
func (a *agent) reportNow(ctx context.Context) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.report(ctx)
}

// finishedLanes returns the plan without the lanes that have work left.
func (a *agent) finishedLanes() plan.Plan {
	open := map[string]bool{}
	for _, s := range a.plan.Steps {
		open[s.Lane] = open[s.Lane] || a.result(s.ID).State != plan.StepDone
	}
	p := a.plan
	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s plan.Step) bool { return open[s.Lane] })
	return p
}

// planned returns the plan's step with this id and content, or nil.
func (a *agent) planned(id, hash string) *plan.Step {
	for i, s := range a.plan.Steps {
		if s.ID == id && s.Hash() == hash {
			return &a.plan.Steps[i]
		}
	}
	return nil
}

// result returns the result of a step, which is zero if the step has not ended yet.
func (a *agent) result(id string) plan.StepResult {
	for _, r := range a.disk.results {
		if r.ID == id {
			return r
		}
	}
	return plan.StepResult{}
}
