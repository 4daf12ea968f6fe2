package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestInvalidPlans(t *testing.T) {
	const marker = "plan-s3cret"
	huge := plan.Plan{NodeID: testNode, Steps: []plan.Step{{ID: "a", Files: []plan.File{
		{Path: "/big", Mode: "0600", Content: bytes.Repeat([]byte("x"), plan.MaxPlan)}}}}}
	for name, c := range map[string]struct {
		body []byte
		want string
	}{
		"too large":      {must(json.Marshal(huge))(t), "larger than 4194304 bytes"},
		"endless":        {bytes.Repeat([]byte(" "), 2*plan.MaxPlan), "larger than 4194304 bytes"},
		"garbage":        {[]byte("<html>" + marker), "invalid character"},
		"truncated":      {[]byte(`{"nodeId":"node-1","steps":[{"id":"a","command":{"argv":["` + marker), "unexpected EOF"},
		"two documents":  {[]byte(`{"nodeId":"node-1","steps":[]}{}`), "follows"},
		"unknown field":  {[]byte(`{"nodeId":"node-1","steps":[{"id":"a","reboot":{}}]}`), `unknown field "reboot"`},
		"no action":      {[]byte(`{"nodeId":"node-1","steps":[{"id":"a"}]}`), "exactly one action"},
		"relative path":  {[]byte(`{"nodeId":"node-1","steps":[{"id":"a","files":[{"path":"etc/x","mode":"0644"}]}]}`), "not absolute"},
		"another node's": {[]byte(`{"nodeId":"node-2","steps":[{"id":"a","command":{"argv":["run"]}}]}`), "node-2"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.ctl.giveRaw(c.body, "whatever")
				w.start()
				rep := w.ctl.await(func(r plan.Report) bool { return r.Refused != "" })
				if !strings.Contains(rep.Refused, c.want) || rep.PlanHash != "" {
					t.Errorf("got refusal %q, plan %q; want %q and no plan", rep.Refused, rep.PlanHash, c.want)
				}
				<-time.After(2 * time.Minute)
				w.ctl.do(func() {
					if len(w.ctl.reports) > 3 {
						t.Errorf("got %d reports of one refusal, want at most 3", len(w.ctl.reports))
					}
				})
				if n := w.programs.count("run"); n != 0 {
					t.Error("the agent applied the plan, want it refused")
				}
				if s := w.log.String(); !strings.Contains(s, "plan refused") || strings.Contains(s, marker) {
					t.Errorf("got log\n%s\nwant the refusal without the plan's content", s)
				}
				p := w.plan(command("b", "good"))
				w.ctl.give(p)
				if rep := w.ctl.await(allDone(p)); rep.Refused != "" {
					t.Errorf("after a valid plan: still got refusal %q", rep.Refused)
				}
			})
		})
	}
}

func TestNewPlanEndsProbe(t *testing.T) {
	inWorld(t, func(w *world) {
		w.programs.set("look", func(context.Context, Cmd) (Output, error) { return Output{}, errExit })
		probe := plan.Step{ID: "b", Probe: &plan.Probe{Exec: []string{"look"}, TimeoutSeconds: 3600}}
		w.ctl.give(w.plan(command("a", "one"), probe))
		w.start()
		w.ctl.await(inState("b", plan.StepRunning))
		<-time.After(time.Minute)
		began := time.Now()
		p := w.plan(command("a", "one"), command("c", "two"))
		w.ctl.give(p)
		w.ctl.await(allDone(p))
		if took := time.Since(began); took > time.Second {
			t.Errorf("the new plan waited %s for an outdated probe, want at most 1s", took)
		}
		if one := w.programs.count("one"); one != 1 {
			t.Errorf("got %d runs of the unchanged step, want 1", one)
		}
	})
}

func TestNewPlanDuringCommand(t *testing.T) {
	inWorld(t, func(w *world) {
		finish := make(chan struct{})
		var stopped atomic.Int32
		w.programs.set("long", func(ctx context.Context, _ Cmd) (Output, error) {
			select {
			case <-finish:
				return Output{}, nil
			case <-ctx.Done():
				stopped.Add(1)
				return Output{}, ctx.Err()
			}
		})
		long := command("b", "long", "1")
		long.Command.TimeoutSeconds = 3600
		long.Command.Cleanup = []string{"clean", "1"}
		w.ctl.give(w.plan(command("a", "one"), long))
		w.start()
		w.ctl.await(inState("b", plan.StepRunning))

		// Another step changes: the command continues.
		second := w.plan(command("a", "other"), long)
		w.ctl.give(second)
		w.ctl.await(func(r plan.Report) bool { return r.PlanHash == second.Hash() })
		<-time.After(time.Minute)
		if w.programs.count("other") != 0 || stopped.Load() != 0 {
			t.Error("the command was interrupted although its step is unchanged")
		}
		// Its own step changes: the command is stopped, cleaned up, and runs again.
		changed := command("b", "long", "2")
		changed.Command.TimeoutSeconds = 3600
		changed.Command.Cleanup = []string{"clean", "2"}
		third := w.plan(command("a", "other"), changed)
		w.ctl.give(third)
		w.ctl.await(func(r plan.Report) bool {
			return r.PlanHash == third.Hash() && inState("b", plan.StepRunning)(r) && inState("a", plan.StepDone)(r)
		})
		synctest.Wait()
		if stopped.Load() != 1 || w.programs.count("clean 2") != 1 || w.programs.count("clean 1") != 0 {
			t.Errorf("got %d stops, commands %q", stopped.Load(), w.programs.all())
		}
		close(finish)
		w.ctl.await(allDone(third))
	})
}

func TestFailedStep(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("/var/log/app/1.log", []byte("first\nlast words\n"))
		var good atomic.Bool
		w.programs.set("kubeadm", func(context.Context, Cmd) (Output, error) {
			if good.Load() {
				return Output{}, nil
			}
			return Output{Tail: "preparing\nno space left for token-s3cret\n"}, errExit
		})
		w.programs.set("journalctl", func(_ context.Context, c Cmd) (Output, error) {
			return Output{Tail: "kubelet says no"}, nil
		})
		s := command("init", "kubeadm", "init")
		s.Title = "Start the control plane"
		s.Command.Cleanup = []string{"reset"}
		s.LogUnits, s.LogFiles = []string{"kubelet.service"}, []string{"/var/log/app/*.log"}
		p := w.plan(s, command("after", "after"))
		w.ctl.give(p)
		w.start()
		rep := w.ctl.await(inState("init", plan.StepFailed))
		r := rep.Result("init")
		if r.Error != "kubeadm: exit status 1: no space left for token-s3cret" {
			t.Errorf("got error %q", r.Error)
		}
		for _, words := range []string{"preparing", "journal of kubelet.service", "kubelet says no", "==> /var/log/app/1.log <==", "last words"} {
			if !strings.Contains(r.LogTail, words) {
				t.Errorf("got no %q in the log:\n%s", words, r.LogTail)
			}
		}
		if fail := rep.Failure("n1", p); fail == nil || !strings.Contains(fail.Message, "Start the control plane") {
			t.Errorf("got failure %v, want one with the step's title", fail)
		}
		<-time.After(5 * time.Minute)
		tries := w.programs.count("kubeadm init")
		if tries < 12 || tries > 30 || w.programs.count("reset") != tries-1 || w.programs.count("after") != 0 {
			t.Errorf("got %d attempts and %d cleanups in five minutes, want 12 to 30 and one less", tries, w.programs.count("reset"))
		}
		good.Store(true)
		rep = w.ctl.await(allDone(p))
		if r := rep.Result("init"); r.Error != "" || r.LogTail != "" || r.Attempts < tries {
			t.Errorf("got result %+v, want no error", r)
		}
		if strings.Contains(w.log.String(), "s3cret") {
			t.Error("the log contains a program's output")
		}
		w.mustLog("step failed", "exit status 1")
	})
}

func TestStepTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		w.programs.set("hang", block)
		s := command("a", "hang")
		s.Command.TimeoutSeconds = 90
		w.ctl.give(w.plan(s))
		w.start()
		r := w.awaitResult("a", plan.StepFailed)
		if r.Error != "hang: timed out after 1m30s" || r.Ended-r.Started != 90_000 {
			t.Errorf("got result %+v, want a timeout after 90s", r)
		}
		w.programs.set("look", func(context.Context, Cmd) (Output, error) { return Output{Tail: "not yet"}, errExit })
		w.ctl.give(w.plan(plan.Step{ID: "b", Probe: &plan.Probe{Exec: []string{"look"}, TimeoutSeconds: 10, IntervalMillis: 3000}}))
		r = w.awaitResult("b", plan.StepFailed)
		if r.Error != "timed out after 10s (4 attempts): look: exit status 1: not yet" {
			t.Errorf("got result %+v, want a timeout after 10s", r)
		}
	})
}

func TestChangesDuringReport(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start()
		w.ctl.await(anyReport)
		w.ctl.do(func() { w.ctl.reports, w.ctl.slow = nil, time.Second })
		var steps []plan.Step
		for i := range 100 {
			steps = append(steps, command(fmt.Sprintf("s%d", i), "true"))
		}
		p := w.plan(steps...)
		began := time.Now()
		w.ctl.give(p)
		w.ctl.await(allDone(p))
		// When the last step ended, at most one report was being sent.
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the last change was reported after %s, want at most 2s", took)
		}
		<-time.After(time.Minute)
		w.ctl.do(func() {
			if n := len(w.ctl.reports); n > 2 {
				t.Errorf("got %d reports of 201 changes at the same time, want at most 2", n)
			}
		})
	})
}

// If the disk with the state is full, the agent must neither skip nor repeat a step.
func TestStateCannotBeSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &faultyDisk{}
		x := &scripted{}
		e := newEngine(testNode, d, x, newApplier(nil, nil), quiet(), func() {})
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); e.run(ctx) }()
		p := plan.Plan{NodeID: testNode, Steps: []plan.Step{command("a", "a")}}
		if err := e.offer(ctx, p); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if x.ran("a") != 1 {
			t.Fatal("the step did not run")
		}
		d.set(errors.New("no space left on device"), false)
		p.Steps = append(p.Steps, command("b", "b"))
		if err := e.offer(ctx, p); !errors.Is(err, ErrBadPlan) || !strings.Contains(err.Error(), "no space") {
			t.Errorf("plan that cannot be saved: got error %v, want ErrBadPlan", err)
		}
		d.set(errors.New("no space left on device"), true)
		if err := e.offer(ctx, p); err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Hour)
		var rep plan.Report
		e.fill(&rep)
		if r := rep.Result("b"); x.ran("b") != 0 || r == nil || !strings.Contains(r.Error, "cannot save the start of the step: no space") {
			t.Errorf("start that cannot be saved: got %d runs, result %+v; want no run", x.ran("b"), r)
		}
		d.set(nil, false)
		<-time.After(time.Minute)
		if x.ran("b") != 1 || x.ran("a") != 1 {
			t.Errorf("got %d runs of a and %d of b, want 1 each", x.ran("a"), x.ran("b"))
		}
		cancel()
		<-ended
	})
}

func TestWriteFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a", "b", "file")
	for _, c := range []struct {
		content string
		mode    os.FileMode
		changed bool
	}{
		{"one", 0o600, true},
		{"one", 0o600, false},
		{"one", 0o644, true},
		{"two", 0o644, true},
		{"", 0o755 | os.ModeSetuid, true},
	} {
		changed, err := writeFile(path, []byte(c.content), c.mode)
		if err != nil || changed != c.changed {
			t.Fatalf("writeFile(%q, %s): got changed %v, error %v; want %v", c.content, c.mode, changed, err, c.changed)
		}
		info := must(os.Lstat(path))(t)
		if got := must(os.ReadFile(path))(t); string(got) != c.content || info.Mode() != c.mode {
			t.Fatalf("got content %q, mode %s; want %q, %s", got, info.Mode(), c.content, c.mode)
		}
	}

	// A link is replaced, even if its target already has the right content.
	target := filepath.Join(dir, "target")
	if err := errors.Join(os.WriteFile(target, []byte("x"), 0o600), os.Remove(path), os.Symlink(target, path)); err != nil {
		t.Fatal(err)
	}
	if changed, err := writeFile(path, []byte("x"), 0o600); err != nil || !changed {
		t.Errorf("writeFile over a link: got changed %v, error %v; want true", changed, err)
	}

	if _, err := writeFile(filepath.Join(dir, "a"), nil, 0o600); err == nil {
		t.Error("writeFile replaced a directory, want an error")
	}
	if _, err := writeFile(filepath.Join(path, "below"), nil, 0o600); err == nil {
		t.Error("writeFile wrote below a file, want an error")
	}
	if got := fmt.Sprint(fileMode(0o4755), fileMode(0o1777), fileMode(0o2640)); got != "urwxr-xr-x trwxrwxrwx grw-r-----" {
		t.Errorf("got modes %s", got)
	}
}
