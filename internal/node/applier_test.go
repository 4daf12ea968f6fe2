package node

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The scripts in testdata/applier consist of these lines:
//
//	plan [retry=WORD] [LANE/]ID:CONTENT[?]…
//	                     set a plan; steps marked with ? are probes, others commands
//	do WHAT[, WHAT]…     what next must return: idle, or for each decision keep, stop or wait
//	                     with an ID, or start ID ATTEMPT [cleanup], which also starts the step
//	done | fail | cut [ID]
//	                     a running step succeeds, fails or is interrupted
//	tick DURATION        time passes; failed steps are retried after one second
//	crash                restart the agent with its journal
//	report ID:STATE…     what the report must contain
//	# a comment
//
// Scripts without lanes leave out the ID where it is optional, and after keep, stop and wait.
func TestApplierScripts(t *testing.T) {
	paths, err := filepath.Glob("testdata/applier/*.txt")
	if err != nil || len(paths) < 5 {
		t.Fatalf("got scripts %v, error %v; want at least 5", paths, err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) { runScript(t, path) })
	}
}

func runScript(t *testing.T, path string) {
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	a := newApplier(nil, nil)
	now := time.Unix(1_000_000, 0)
	latest, lanes := "", false
	lines := bufio.NewScanner(f)
	for n := 1; lines.Scan(); n++ {
		words := strings.Fields(lines.Text())
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		args := words[1:]
		fail := func(format string, args ...any) {
			t.Helper()
			t.Fatalf("%s:%d: %s: %s", path, n, lines.Text(), fmt.Sprintf(format, args...))
		}
		id := latest
		if len(args) > 0 {
			id = args[0]
		}
		switch words[0] {
		case "plan":
			a.setPlan(scriptPlan(args))
			lanes = lanes || strings.Contains(lines.Text(), "/")
		case "do":
			var said []string
			for _, d := range a.next(now) {
				said = append(said, scriptWord(d, lanes))
				if d.verb == start {
					a.began(d, now)
					latest = d.id
				}
			}
			if got := cmp.Or(strings.Join(said, ", "), "idle"); got != strings.Join(args, " ") {
				fail("got %q", got)
			}
		case "done":
			a.ended(id, outcome{}, false, now, 0)
		case "fail":
			a.ended(id, outcome{err: errors.New("it broke"), detail: "badly", logTail: "log"}, false, now, time.Second)
		case "cut":
			a.ended(id, outcome{err: errCutOff}, true, now, time.Second)
		case "tick":
			d, err := time.ParseDuration(args[0])
			if err != nil {
				fail("%v", err)
			}
			now = now.Add(d)
		case "crash":
			p := a.plan
			a = newApplier(&p, a.journal())
		case "report":
			var got []string
			for _, r := range a.report() {
				got = append(got, r.ID+":"+string(r.State))
				if failed := r.State == plan.StepFailed; failed != (r.Error == "it broke: badly" && r.LogTail == "log") {
					fail("state %s with error %q and log %q", r.State, r.Error, r.LogTail)
				}
				if (r.Ended != 0) != (r.State != plan.StepRunning) || r.Started == 0 || r.Attempts == 0 {
					fail("got result %+v", r)
				}
			}
			if strings.Join(got, " ") != strings.Join(args, " ") {
				fail("got %v", got)
			}
		default:
			fail("unknown command")
		}
	}
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
}

func scriptPlan(args []string) plan.Plan {
	p := plan.Plan{NodeID: "n"}
	for _, arg := range args {
		if retry, ok := strings.CutPrefix(arg, "retry="); ok {
			p.Retry = retry
			continue
		}
		arg, probe := strings.CutSuffix(arg, "?")
		id, content, _ := strings.Cut(arg, ":")
		s := plan.Step{ID: id}
		if lane, rest, ok := strings.Cut(id, "/"); ok {
			s.Lane, s.ID = lane, rest
		}
		if probe {
			s.Probe = &plan.Probe{Exec: []string{content}}
		} else {
			s.Command = &plan.Command{Argv: []string{content}}
		}
		p.Steps = append(p.Steps, s)
	}
	return p
}

func scriptWord(d decision, withID bool) string {
	s := string(d.verb)
	if withID || d.verb == start {
		s += " " + d.id
	}
	if d.verb == start {
		s += " " + strconv.Itoa(d.attempt)
		if d.cleanup {
			s += " cleanup"
		}
	}
	return s
}

// FuzzApplier checks the rules of the applier with random plans, lanes, outcomes and crashes.
func FuzzApplier(f *testing.F) {
	f.Add([]byte("\x00\x01\x02\x03\x04\x05\x06\x07"))
	f.Add([]byte{0, 3, 10, 1, 3, 0, 200, 3, 2, 3, 4, 0, 7, 3, 5, 1, 1, 1})
	f.Add([]byte{25, 21, 3, 0, 0, 21, 3, 1, 10, 25, 3, 4, 3, 9, 1, 200, 3, 0, 2, 0, 35, 63, 3, 0, 3, 255})
	f.Fuzz(func(t *testing.T, script []byte) {
		a := newApplier(nil, nil)
		now := time.Unix(1_000_000, 0)
		running := map[string]string{} // the hashes of the running steps
		for i := 0; i+1 < len(script) && i < 400; i += 2 {
			op, arg := script[i], script[i+1]
			switch op % 5 {
			case 0: // set a plan with up to three steps, each with one of three contents and in one of two lanes
				var words []string
				for j, id := range []string{"a", "b", "c"} {
					if bits := arg >> (2 * j) & 3; bits != 0 {
						words = append(words, fmt.Sprintf("%s/%s:%s", []string{"", "x"}[op/5>>j&1], id, []string{"1", "2", "3?"}[bits-1]))
					}
				}
				a.setPlan(scriptPlan(words))
			case 1:
				now = now.Add(time.Duration(arg) * 10 * time.Millisecond)
			case 2:
				p := a.plan
				a = newApplier(&p, a.journal())
				clear(running)
			default:
				decisions := a.next(now)
				checkDecisions(t, a, decisions, running, now)
				for j, d := range decisions {
					switch fate := arg >> (2 * j) & 3; {
					case d.verb == start:
						a.began(d, now)
						running[d.id] = d.step.Hash()
					case d.verb == wait || fate < 2: // the step keeps waiting or running
					case fate == 2:
						a.ended(d.id, outcome{}, d.verb == stop, now, 0)
						delete(running, d.id)
					default:
						a.ended(d.id, outcome{err: errCutOff}, d.verb == stop, now, time.Second)
						delete(running, d.id)
					}
				}
			}
		}
	})
}

// checkDecisions checks that no step starts out of turn, and that no lane is held up without a reason.
func checkDecisions(t *testing.T, a *applier, decisions []decision, running map[string]string, now time.Time) {
	t.Helper()
	rep := plan.Report{Results: a.report()}
	verbs := map[string]verb{}
	for _, d := range decisions {
		verbs[d.id] = d.verb
		if _, runs := running[d.id]; runs != (d.verb == keep || d.verb == stop) {
			t.Fatalf("got %s for step %s, but the running steps are %v", d.verb, d.id, running)
		}
		if last, ran := a.results[d.id]; d.verb == start && d.cleanup != (ran && last.State != plan.StepDone) {
			t.Fatalf("got cleanup %v, want it only after an unsuccessful run", d.cleanup)
		}
		if d.verb == wait && !d.until.After(now) {
			t.Fatal("the time of the retry has passed, want the step to start")
		}
	}
	if len(verbs) != len(decisions) {
		t.Fatalf("got decisions %+v, want at most one for each step", decisions)
	}
	busy, behind, outdated := map[string]bool{}, map[string]bool{}, len(running)
	for _, s := range a.plan.Steps {
		if running[s.ID] != s.Hash() {
			continue
		}
		busy[s.Lane] = true
		outdated--
		if s.Command != nil && verbs[s.ID] != keep {
			t.Fatalf("got %q for the unchanged command %s, want it to continue", verbs[s.ID], s.ID)
		}
	}
	for _, s := range a.plan.Steps {
		turn := !rep.Done(s) && !busy[s.Lane] && !behind[s.Lane]
		chosen := verbs[s.ID] == start || verbs[s.ID] == wait
		if chosen && !turn {
			t.Fatalf("got %s for step %s, which is done or must wait for its lane", verbs[s.ID], s.ID)
		}
		if turn && !chosen && outdated == 0 {
			t.Fatalf("got no decision for step %s, which is the next one of a free lane", s.ID)
		}
		behind[s.Lane] = behind[s.Lane] || !rep.Done(s)
	}
}

// While a step is retried, its report contains the last error.
func TestLastErrorStays(t *testing.T) {
	a, now := newApplier(nil, nil), time.Unix(1_000_000, 0)
	a.setPlan(scriptPlan([]string{"x:1"}))
	for _, want := range []plan.StepResult{
		{State: plan.StepRunning, Attempts: 1},
		{State: plan.StepRunning, Attempts: 2, Error: "it broke"},
	} {
		a.began(a.next(now)[0], now)
		if got := a.report()[0]; got.State != want.State || got.Attempts != want.Attempts || got.Error != want.Error {
			t.Errorf("got result %+v, want %+v", got, want)
		}
		a.ended("x", outcome{err: errors.New("it broke")}, false, now, 0)
	}
	a.began(a.next(now)[0], now)
	a.ended("x", outcome{}, false, now, 0)
	if got := a.report()[0]; got.State != plan.StepDone || got.Error != "" {
		t.Errorf("after a success: got result %+v, want no error", got)
	}
}
