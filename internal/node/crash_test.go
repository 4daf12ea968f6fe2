package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func quiet() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// faultyDisk is a journal in memory whose writes can be made to fail.
type faultyDisk struct {
	mu          sync.Mutex
	err         error
	onlyResults bool
}

// set injects an error into all later writes, or only into writes of results. A nil error clears the fault.
func (d *faultyDisk) set(err error, onlyResults bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err, d.onlyResults = err, onlyResults
}

func (d *faultyDisk) savePlan(plan.Plan) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.onlyResults {
		return nil
	}
	return d.err
}

func (d *faultyDisk) saveResults([]plan.StepResult) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// scripted is a performer that records the steps.
type scripted struct {
	mu   sync.Mutex
	runs []string
}

func (s *scripted) perform(_ context.Context, st plan.Step, _ bool) outcome {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs = append(s.runs, st.ID)
	return outcome{}
}

// ran returns how often a step has run.
func (s *scripted) ran(id string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for _, r := range s.runs {
		if r == id {
			n++
		}
	}
	return n
}

// reality is everything that survives a crash: the disk, and the effects of steps. The machine
// crashes after the number of events in fuse, and nothing more happens until the next boot.
type reality struct {
	mu   sync.Mutex
	fuse int
	dead chan struct{}

	plan    []byte
	results []byte
	// begun, ended and cleaned count the runs of each step by id.
	begun, ended, cleaned map[string]int
	trace                 []string
}

var errDead = errors.New("the machine has crashed")

// event executes do and records it, unless the machine has crashed.
func (r *reality) event(name string, do func()) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fuse == 0 {
		return errDead
	}
	do()
	r.trace = append(r.trace, name)
	if r.fuse--; r.fuse == 0 {
		close(r.dead)
	}
	return nil
}

func (r *reality) savePlan(p plan.Plan) error {
	raw, err := json.Marshal(p)
	return errors.Join(err, r.event("save plan", func() { r.plan = raw }))
}

func (r *reality) saveResults(res []plan.StepResult) error {
	raw, err := json.Marshal(res)
	return errors.Join(err, r.event("save results", func() { r.results = raw }))
}

func (r *reality) perform(_ context.Context, s plan.Step, cleanup bool) outcome {
	steps := []struct {
		name string
		do   func()
	}{
		{"begin " + s.ID, func() { r.begun[s.ID]++ }},
		{"end " + s.ID, func() { r.ended[s.ID]++ }},
	}
	if cleanup {
		steps = slices.Insert(steps, 0, struct {
			name string
			do   func()
		}{"clean " + s.ID, func() { r.cleaned[s.ID]++ }})
	}
	for _, st := range steps {
		if err := r.event(st.name, st.do); err != nil {
			return outcome{err: err}
		}
	}
	return outcome{}
}

// boot starts an engine with the saved state. It returns the last report after the crash,
// or after an hour.
func (r *reality) boot(t *testing.T, fuse int, p plan.Plan) plan.Report {
	r.fuse, r.dead = fuse, make(chan struct{})
	var saved *plan.Plan
	if r.plan != nil {
		saved = new(must(plan.Parse(r.plan))(t))
	}
	var results []plan.StepResult
	if r.results != nil {
		if err := json.Unmarshal(r.results, &results); err != nil {
			t.Fatal(err)
		}
	}
	e := newEngine(testNode, r, r, newApplier(saved, results), quiet(), func() {})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); e.run(ctx) }()
	if e.planHash() != p.Hash() {
		_ = e.offer(ctx, p) // fails after a crash
	}
	select {
	case <-r.dead:
	case <-time.After(time.Hour):
	}
	cancel()
	<-ended
	var rep plan.Report
	e.fill(&rep)
	return rep
}

// TestCrashes crashes the agent at every event, and then again at every later event. In the
// end every step must be done. A step must not run again after its end was saved, and must
// be cleaned up before it runs again.
func TestCrashes(t *testing.T) {
	for name, lane := range map[string]string{"one lane": "", "two lanes": "x"} {
		t.Run(name, func(t *testing.T) {
			crashEverywhere(t, plan.Plan{NodeID: testNode, Steps: []plan.Step{command("a", "a"), inLane(lane, command("b", "b")), command("c", "c")}})
		})
	}
}

func crashEverywhere(t *testing.T, p plan.Plan) {
	const forever = 1 << 30
	fresh := func() *reality {
		return &reality{begun: map[string]int{}, ended: map[string]int{}, cleaned: map[string]int{}}
	}
	events := func() (n int) {
		synctest.Test(t, func(t *testing.T) {
			r := fresh()
			r.boot(t, forever, p)
			n = len(r.trace)
		})
		return n
	}()
	if events != 1+3*4 {
		t.Fatalf("got %d events without a crash, want %d", events, 1+3*4)
	}
	for first := 1; first <= events; first++ {
		for second := 1; second <= events-first+3; second++ {
			t.Run(fmt.Sprintf("%d+%d", first, second), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := fresh()
					r.boot(t, first, p)
					r.boot(t, second, p)
					rep := r.boot(t, forever, p)
					if !rep.AllDone(p) {
						t.Fatalf("some steps are not done: %+v\n%q", rep.Results, r.trace)
					}
					total := 0
					for _, s := range p.Steps {
						total += r.begun[s.ID]
						again := r.begun[s.ID] - 1
						if r.ended[s.ID] < 1 || again > 2 || r.cleaned[s.ID] < again {
							t.Errorf("%s started %d times, ended %d times and was cleaned up %d times: %q",
								s.ID, r.begun[s.ID], r.ended[s.ID], r.cleaned[s.ID], r.trace)
						}
					}
					if most := len(p.Steps) + 2*len(p.Lanes()); total > most {
						t.Errorf("got %d runs of %d steps with two crashes, want at most %d: %q", total, len(p.Steps), most, r.trace)
					}
					// After its end is saved, a step does not run again.
					r.trace = nil
					if r.boot(t, forever, p); len(r.trace) != 0 {
						t.Errorf("got events %q after all steps were done, want none", r.trace)
					}
				})
			})
		}
	}
}
