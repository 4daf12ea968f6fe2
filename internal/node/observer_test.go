package node

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// An observation runs as long as it is in the plan, even while a step hangs, and only
// changed results are reported.
func TestObservations(t *testing.T) {
	inWorld(t, func(w *world) {
		var sees atomic.Int32
		var fails atomic.Bool
		w.programs.set("look", func(context.Context, Cmd) (Output, error) {
			if fails.Load() {
				return Output{Tail: "connecting\nrefused at " + time.Now().Format(time.TimeOnly) + "\n"}, errExit
			}
			return Output{Stdout: fmt.Sprintf("%d nodes", sees.Load())}, nil
		})
		w.programs.set("hang", block)
		p := w.plan(command("hangs", "hang"))
		p.Steps[0].Command.TimeoutSeconds = 3600
		p.Observe = []plan.Observation{{ID: "nodes", Argv: []string{"look", "around"}, IntervalSeconds: 10}}
		w.ctl.give(p)
		w.start()
		saw := func(want string, good bool) func(plan.Report) bool {
			return func(r plan.Report) bool {
				got, ok := r.Saw("nodes")
				return got == want && ok == good
			}
		}
		w.ctl.await(saw("0 nodes", true))
		sees.Store(2)
		w.ctl.await(saw("2 nodes", true))
		fails.Store(true)
		rep := w.ctl.await(saw("2 nodes", false))
		if o := rep.Observed[0]; !strings.HasPrefix(o.Error, "look: exit status 1: refused at ") {
			t.Errorf("got result %+v, want the command's error with its cause", o)
		}
		w.ctl.do(func() { w.ctl.reports = nil })
		<-time.After(time.Minute)
		w.ctl.do(func() {
			if n := len(w.ctl.reports); n != 0 {
				t.Errorf("got %d more reports while the observation kept failing, want none", n)
			}
		})
		fails.Store(false)
		w.ctl.await(saw("2 nodes", true))

		looks := w.programs.count("look around")
		<-time.After(time.Minute)
		if more := w.programs.count("look around") - looks; more < 5 || more > 7 {
			t.Errorf("got %d runs in a minute, want about 6", more)
		}
		p.Observe = nil
		w.ctl.give(p)
		w.ctl.await(func(r plan.Report) bool { return r.PlanHash == p.Hash() && len(r.Observed) == 0 })
		looks = w.programs.count("look around")
		<-time.After(time.Minute)
		if more := w.programs.count("look around") - looks; more != 0 {
			t.Errorf("got %d runs after the observation was removed, want none", more)
		}
	})
}

// Observations that follow each other without a break would add to the load of a struggling node.
func TestSlowObservationRests(t *testing.T) {
	inWorld(t, func(w *world) {
		w.programs.set("look", block)
		p := w.plan()
		p.Observe = []plan.Observation{{ID: "nodes", Argv: []string{"look"}, IntervalSeconds: 20}}
		w.ctl.give(p)
		w.start()
		w.ctl.await(func(r plan.Report) bool { return len(r.Observed) == 1 })
		<-time.After(390 * time.Second)
		if runs := w.programs.count("look"); runs != 11 {
			t.Errorf("got %d runs of 20 seconds in 410 seconds, want 11", runs)
		}
	})
}
