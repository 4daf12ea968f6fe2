package node

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func inLane(lane string, s plan.Step) plan.Step {
	s.Lane = lane
	return s
}

func TestStuckLanesHoldUpNoOthers(t *testing.T) {
	inWorld(t, func(w *world) {
		var hanging atomic.Int32
		w.programs.set("hang", func(ctx context.Context, c Cmd) (Output, error) {
			hanging.Add(1)
			defer hanging.Add(-1)
			return block(ctx, c)
		})
		w.programs.set("fail", func(context.Context, Cmd) (Output, error) { return Output{}, errExit })
		hang := func(id string) plan.Step {
			s := command(id, "hang", id)
			s.Command.TimeoutSeconds, s.Command.Cleanup = 3600, []string{"clean", id}
			return s
		}
		p := w.plan(hang("drain"), command("after", "after"), inLane("upgrade", hang("pull")), inLane("addons", command("install", "fail")))
		w.ctl.give(p)
		stop := w.start()
		w.awaitResult("install", plan.StepFailed)
		<-time.After(5 * time.Minute)

		// New plans for another lane run at once, and do not hasten the retries of the failed step.
		failures, stuck := w.programs.count("fail"), p.Steps
		for _, id := range []string{"one", "two", "three", "four", "five"} {
			p = w.plan(append([]plan.Step{inLane("backups", command(id, "backup"))}, stuck...)...)
			w.ctl.give(p)
			w.awaitResult(id, plan.StepDone)
		}
		if more := w.programs.count("fail") - failures; failures < 10 || more > 1 {
			t.Errorf("got %d attempts in five minutes and %d during five plans, want at least 10 and at most 1", failures, more)
		}
		if runs, after := w.programs.count("hang"), w.programs.count("after"); runs != 2 || after != 0 {
			t.Errorf("got %d runs of two hanging steps and %d of the step after them, want 2 and 0", runs, after)
		}

		// The agent stops the steps of all lanes, and cleans them up after its next start.
		stop()
		if n := hanging.Load(); n != 0 {
			t.Errorf("got %d running steps after the agent has stopped, want none", n)
		}
		w.start()
		synctest.Wait()
		if cleaned, backups := w.programs.count("clean"), w.programs.count("backup"); cleaned != 2 || backups != 5 {
			t.Errorf("got %d cleanups and %d backups after a restart, want 2 and 5", cleaned, backups)
		}
	})
}
