package node

import (
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/plan"
)

// Delays between attempts of a failed step.
const (
	retryBase = time.Second
	retryMax  = 30 * time.Second
)

// verb tells the engine what to do.
type verb string

const (
	idle  verb = "idle"  // nothing: every step is done, or there is no plan
	start verb = "start" // run decision.step
	keep  verb = "keep"  // let the running step continue
	stop  verb = "stop"  // interrupt the running step, as the plan no longer contains it
	wait  verb = "wait"  // a step failed; retry it at decision.until
)

// decision is the next action.
type decision struct {
	verb    verb
	step    plan.Step
	attempt int
	// cleanup is set if the previous run of this step did not succeed.
	cleanup bool
	until   time.Time
}

// applier decides which step runs next. It is a pure state machine: its caller passes the time and
// the outcomes of steps. setPlan and next may be called at any time. For each step that next
// starts, the caller must call began and later ended.
//
// The rules:
//
//   - The next step is the first one in the plan that is not done. A step is done if its last run
//     succeeded with its current content.
//   - A running command continues as long as its own step is unchanged, even if an earlier step has
//     changed. A running probe, which has no effects, is interrupted in that case.
//   - A step is cleaned up before it runs if its last run failed or was interrupted, even if the
//     content was different or the step was missing from the plan in the meantime.
//   - A new plan ends the delay before a retry. If its Retry has changed, the attempts of failed
//     steps are counted from zero again.
type applier struct {
	plan   plan.Plan
	hash   string   // the plan's hash; empty if there is no plan
	hashes []string // the hashes of plan.Steps

	// results contains the last run of each step by id. An interrupted step remains in state
	// StepRunning.
	results map[string]plan.StepResult
	running *runningStep
	retryAt time.Time
}

type runningStep struct {
	id, hash string
	probe    bool
}

// newApplier continues with the saved plan and results. p is nil if there is no saved plan.
func newApplier(p *plan.Plan, results []plan.StepResult) *applier {
	a := &applier{results: map[string]plan.StepResult{}}
	for _, r := range results {
		a.results[r.ID] = r
	}
	if p != nil {
		a.plan.Retry = p.Retry // a restart does not reset the number of attempts
		a.setPlan(*p)
	}
	return a
}

// setPlan replaces the plan.
func (a *applier) setPlan(p plan.Plan) {
	if p.Retry != a.plan.Retry {
		for id, r := range a.results {
			if r.State == plan.StepFailed {
				r.Attempts = 0
				a.results[id] = r
			}
		}
	}
	a.plan, a.hash, a.retryAt = p, p.Hash(), time.Time{}
	a.hashes = a.hashes[:0]
	present := make(map[string]bool, len(p.Steps))
	for _, s := range p.Steps {
		a.hashes = append(a.hashes, s.Hash())
		present[s.ID] = true
	}
	for id, r := range a.results {
		if present[id] {
			continue
		}
		if r.State == plan.StepDone {
			delete(a.results, id)
			continue
		}
		r.Error, r.LogTail = "", ""
		a.results[id] = r
	}
}

// next returns the next action.
func (a *applier) next(now time.Time) decision {
	first := a.firstUndone()
	if r := a.running; r != nil {
		at := a.index(r.id, r.hash)
		if at < 0 || (r.probe && at != first) {
			return decision{verb: stop}
		}
		return decision{verb: keep}
	}
	if first < 0 {
		return decision{verb: idle}
	}
	d := decision{verb: start, step: a.plan.Steps[first], attempt: 1}
	last, ran := a.results[d.step.ID]
	d.cleanup = ran && last.State != plan.StepDone
	if ran && last.Hash == a.hashes[first] {
		d.attempt = last.Attempts + 1
		if last.State == plan.StepFailed && now.Before(a.retryAt) {
			return decision{verb: wait, until: a.retryAt}
		}
	}
	return d
}

// began records that the step in d has started.
func (a *applier) began(d decision, now time.Time) {
	hash := d.step.Hash()
	a.running = &runningStep{id: d.step.ID, hash: hash, probe: d.step.Probe != nil}
	r := plan.StepResult{ID: d.step.ID, Hash: hash, State: plan.StepRunning, Started: now.UnixMilli(), Attempts: d.attempt}
	if last := a.results[d.step.ID]; last.Hash == hash {
		r.Error = last.Error
	}
	a.results[d.step.ID] = r
}

// outcome is the result of running a step.
type outcome struct {
	// err is the reason for a failure, without secrets; nil means success.
	err error
	// detail is the program's own message and logTail the end of its output and logs. The agent
	// must not log them, because they may contain secrets.
	detail, logTail string
	output          string
}

// ended records the end of the running step. cutOff is set if the step was interrupted; if it then
// failed, it counts as not finished rather than as failed. retryIn is the delay after a failure.
func (a *applier) ended(o outcome, cutOff bool, now time.Time, retryIn time.Duration) {
	id := a.running.id
	r := a.results[id]
	a.running = nil
	present := slices.ContainsFunc(a.plan.Steps, func(s plan.Step) bool { return s.ID == id })
	if o.err == nil && !present {
		delete(a.results, id)
		return
	}
	if o.err != nil && (cutOff || !present) {
		return
	}
	r.Ended = now.UnixMilli()
	if o.err == nil {
		r.State, r.Output, r.Error = plan.StepDone, o.output, ""
	} else {
		r.State, r.Error, r.LogTail = plan.StepFailed, o.err.Error(), o.logTail
		if o.detail != "" {
			r.Error += ": " + o.detail
		}
		a.retryAt = now.Add(retryIn)
	}
	a.results[id] = r
}

// journal returns what must be saved: the last run of every step, sorted by id.
func (a *applier) journal() []plan.StepResult {
	out := make([]plan.StepResult, 0, len(a.results))
	for _, id := range slices.Sorted(maps.Keys(a.results)) {
		out = append(out, a.results[id])
	}
	return out
}

// report returns the results of the plan's steps, omitting those of steps that have changed since they ran.
func (a *applier) report() []plan.StepResult {
	var out []plan.StepResult
	for i, s := range a.plan.Steps {
		if r, ok := a.results[s.ID]; ok && r.Hash == a.hashes[i] {
			out = append(out, r)
		}
	}
	return out
}

// firstUndone returns the index of the first step that is not done, or -1.
func (a *applier) firstUndone() int {
	for i, s := range a.plan.Steps {
		if r := a.results[s.ID]; r.State != plan.StepDone || r.Hash != a.hashes[i] {
			return i
		}
	}
	return -1
}

// index returns the index of the step with this id and content, or -1.
func (a *applier) index(id, hash string) int {
	for i, s := range a.plan.Steps {
		if s.ID == id && a.hashes[i] == hash {
			return i
		}
	}
	return -1
}
