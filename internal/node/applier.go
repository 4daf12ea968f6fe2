package node

import (
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Delays between attempts of a failed step.
const (
	retryBase = time.Second
	retryMax  = 30 * time.Second
)

// verb tells the engine what to do.
type verb string

const (
	start verb = "start" // run the step
	keep  verb = "keep"  // let the running step continue
	stop  verb = "stop"  // interrupt the running step, as the plan no longer contains it
	wait  verb = "wait"  // the step failed; retry it at decision.until
)

// decision is the next action for one step.
type decision struct {
	verb verb
	id   string
	// step and attempt say what to start.
	step    plan.Step
	attempt int
	// cleanup is set if the previous run of this step did not succeed.
	cleanup bool
	until   time.Time
}

// applier decides which steps run next. It is a pure state machine: its caller passes the time and
// the outcomes of steps. setPlan and next may be called at any time. For each step that next
// starts, the caller must call began and later ended.
//
// The rules:
//
//   - The next step of a lane is its first one that is not done. A step is done if its last run
//     succeeded with its current content.
//   - A step starts only if no step of its lane is running, and no earlier run of itself.
//   - A running command continues as long as its own step is unchanged, even if an earlier step of its
//     lane has changed. A running probe, which has no effects, is interrupted in that case.
//   - A running step that moves to another lane counts as running there. One that is changed or
//     removed holds up its former lane until it has ended.
//   - A step is cleaned up before it runs if its last run failed or was interrupted, even if the
//     content was different or the step was missing from the plan in the meantime.
//   - A new plan ends the delay before a retry if the steps of that lane have changed. If its Retry
//     has changed, it ends all delays, and the attempts of failed steps are counted from zero again.
type applier struct {
	plan   plan.Plan
	hash   string   // the plan's hash; empty if there is no plan
	hashes []string // the hashes of plan.Steps

	// results contains the last run of each step by id. An interrupted step remains in state
	// StepRunning.
	results map[string]plan.StepResult
	// running contains the lane of each running step by id. The hash is in results.
	running map[string]string
	// retryAt contains the end of the delay of failed steps by id.
	retryAt map[string]time.Time
}

// newApplier continues with the saved plan and results. p is nil if there is no saved plan.
func newApplier(p *plan.Plan, results []plan.StepResult) *applier {
	a := &applier{results: map[string]plan.StepResult{}, running: map[string]string{}, retryAt: map[string]time.Time{}}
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
		a.resetAttempts()
	}
	before := a.lanes()
	a.plan, a.hash, a.hashes = p, p.Hash(), a.hashes[:0]
	for _, s := range p.Steps {
		a.hashes = append(a.hashes, s.Hash())
	}
	after := a.lanes()
	maps.DeleteFunc(a.retryAt, func(id string, _ time.Time) bool {
		i := a.index(id)
		return i < 0 || !slices.Equal(before[p.Steps[i].Lane], after[p.Steps[i].Lane])
	})
	for id := range a.running {
		if i := a.index(id); a.ranAsPlanned(i) {
			a.running[id] = p.Steps[i].Lane
		}
	}
	for id, r := range a.results {
		if a.index(id) >= 0 {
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

// resetAttempts lets failed steps start over at once.
func (a *applier) resetAttempts() {
	clear(a.retryAt)
	for id, r := range a.results {
		if r.State == plan.StepFailed {
			r.Attempts = 0
			a.results[id] = r
		}
	}
}

// next returns a decision for each running step, and then for the next step of each lane that is
// free. It returns none if every step is done, or there is no plan.
func (a *applier) next(now time.Time) []decision {
	var decisions []decision
	busy := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(a.running)) {
		busy[a.running[id]] = true
		decisions = append(decisions, a.keepOrStop(id))
	}
	for _, lane := range a.plan.Lanes() {
		first := a.firstUndone(lane)
		if first < 0 || busy[lane] {
			continue
		}
		if _, running := a.running[a.plan.Steps[first].ID]; !running {
			decisions = append(decisions, a.startOrWait(first, now))
		}
	}
	return decisions
}

// keepOrStop decides about a running step.
func (a *applier) keepOrStop(id string) decision {
	i := a.index(id)
	if !a.ranAsPlanned(i) {
		return decision{verb: stop, id: id}
	}
	if s := a.plan.Steps[i]; s.Probe != nil && i != a.firstUndone(s.Lane) {
		return decision{verb: stop, id: id}
	}
	return decision{verb: keep, id: id}
}

// startOrWait decides about step i, which is the next one of a free lane.
func (a *applier) startOrWait(i int, now time.Time) decision {
	s := a.plan.Steps[i]
	last, ran := a.results[s.ID]
	d := decision{verb: start, id: s.ID, step: s, attempt: 1, cleanup: ran && last.State != plan.StepDone}
	if a.ranAsPlanned(i) {
		d.attempt = last.Attempts + 1
		if until := a.retryAt[s.ID]; last.State == plan.StepFailed && now.Before(until) {
			return decision{verb: wait, id: s.ID, until: until}
		}
	}
	return d
}

// began records that the step in d has started.
func (a *applier) began(d decision, now time.Time) {
	hash := d.step.Hash()
	a.running[d.id] = d.step.Lane
	delete(a.retryAt, d.id)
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

// message returns the reason for a failure, followed by the program's own message.
func (o outcome) message() string {
	if o.detail == "" {
		return o.err.Error()
	}
	return o.err.Error() + ": " + o.detail
}

// ended records the end of a running step. cutOff is set if the step was interrupted; if it then
// failed, it counts as not finished rather than as failed. retryIn is the delay after a failure.
func (a *applier) ended(id string, o outcome, cutOff bool, now time.Time, retryIn time.Duration) {
	r := a.results[id]
	delete(a.running, id)
	present := a.index(id) >= 0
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
		r.State, r.Error, r.LogTail = plan.StepFailed, o.message(), o.logTail
		a.retryAt[id] = now.Add(retryIn)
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
		if a.ranAsPlanned(i) {
			out = append(out, a.results[s.ID])
		}
	}
	return out
}

// lanes returns the hashes of the steps of each lane.
func (a *applier) lanes() map[string][]string {
	lanes := map[string][]string{}
	for i, s := range a.plan.Steps {
		lanes[s.Lane] = append(lanes[s.Lane], a.hashes[i])
	}
	return lanes
}

// firstUndone returns the index of the lane's first step that is not done, or -1.
func (a *applier) firstUndone(lane string) int {
	for i, s := range a.plan.Steps {
		done := a.ranAsPlanned(i) && a.results[s.ID].State == plan.StepDone
		if s.Lane == lane && !done {
			return i
		}
	}
	return -1
}

// index returns the index of the step with this id, or -1.
func (a *applier) index(id string) int {
	return slices.IndexFunc(a.plan.Steps, func(s plan.Step) bool { return s.ID == id })
}

// ranAsPlanned reports whether the last run of step i had its current content. It is false for -1.
func (a *applier) ranAsPlanned(i int) bool {
	return i >= 0 && a.results[a.plan.Steps[i].ID].Hash == a.hashes[i]
}
