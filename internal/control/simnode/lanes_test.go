package simnode

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// recorder is a controller that keeps the last report.
type recorder struct {
	Controller
	last plan.Report
}

func (c *recorder) Report(_ context.Context, _ string, r plan.Report) error {
	c.last = r
	return nil
}

func TestLanesAreIndependent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		calls := map[string]int{}
		controller := &recorder{}
		nodes := &Nodes{
			Dial: func(context.Context) (Controller, error) { return controller, nil },
			Do: func(ctx context.Context, _ bootstrap.Bootstrap, s plan.Step) error {
				mu.Lock()
				calls[s.ID]++
				mu.Unlock()
				switch s.ID {
				case "blocks":
					<-ctx.Done()
					return ctx.Err()
				case "fails":
					return &Failure{Cause: "no"}
				}
				return nil
			},
		}
		a, ctx := newAgent(t.Context(), nodes, bootstrap.Bootstrap{}, &disk{})
		defer a.stop()
		want := map[string]int{}
		apply := func(more map[string]int, steps ...plan.Step) {
			t.Helper()
			p := plan.Plan{Steps: steps}
			a.follow(ctx, p, p.Hash())
			synctest.Wait()
			maps.Copy(want, more)
			if !maps.Equal(calls, want) || controller.last.PlanHash != p.Hash() {
				t.Fatalf("got calls %v and a report of plan %s, want %v and %s", calls, controller.last.PlanHash, want, p.Hash())
			}
		}
		in := func(lane, id string) plan.Step { return plan.Step{ID: id, Lane: lane} }

		apply(map[string]int{"blocks": 1, "fails": Attempts, "c": 1}, in("", "blocks"), in("", "a"), in("x", "fails"), in("x", "b"), in("y", "c"))
		if r := controller.last; !r.Done(in("y", "c")) || r.Result("fails").State != plan.StepFailed {
			t.Errorf("got results %+v, want c done and a failure", r.Results)
		}
		// Steps that move do not run again, and free their lanes.
		apply(map[string]int{"a": 1}, in("z", "blocks"), in("z", "d"), in("", "a"), in("", "c"))
		// A removed step is interrupted.
		apply(map[string]int{"d": 1}, in("z", "d"))
	})
}
