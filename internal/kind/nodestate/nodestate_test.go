package nodestate

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const now = int64(time.Hour / time.Millisecond)

// vm returns a node that was created at time 0 and has just been heard from.
func vm(name string) kind.Node {
	return kind.Node{VM: &model.VM{Meta: model.Meta{ID: "id-" + name, Name: name}, State: model.VMStarted, Host: "host-1",
		Role: "worker", Pool: "p", Networks: []model.VMNetwork{{IPAddress: "10.0.0.1"}}}}
}

func steps(ids ...string) plan.Plan {
	p := plan.Plan{NodeID: "id-a"}
	for _, id := range ids {
		p.Steps = append(p.Steps, plan.Step{ID: id, Title: "Do " + id, Command: &plan.Command{Argv: []string{id}}})
	}
	return p
}

// one returns the State for a node while the given task runs.
func one(n kind.Node, task string) *State {
	wanted, _ := Of([]kind.NodeSpec{{Name: n.VM.Name, Role: "worker"}},
		kind.View{Now: now, Cluster: &model.Cluster{TaskID: task}, Nodes: []kind.Node{n}})
	return &wanted[0]
}

// told returns the node with a plan and with results for its first steps.
func told(n kind.Node, p plan.Plan, attempts int, states ...plan.StepState) kind.Node {
	n.Plan, n.Report = &p, &plan.Report{NodeID: p.NodeID, PlanHash: p.Hash()}
	for i, state := range states {
		n.Report.Results = append(n.Report.Results, plan.StepResult{ID: p.Steps[i].ID, Hash: p.Steps[i].Hash(),
			State: state, Attempts: attempts, Error: "exit status 1"})
	}
	return n
}

func TestOf(t *testing.T) {
	v := kind.View{Cluster: &model.Cluster{}, Nodes: []kind.Node{vm("z"), vm("a"), vm("b")}}
	wanted, surplus := Of([]kind.NodeSpec{{Name: "c"}, {Name: "b"}}, v)
	if len(wanted) != 2 || wanted[0].Spec.Name != "c" || wanted[0].Node != nil || wanted[1].Node != &v.Nodes[2] {
		t.Errorf("got wanted %+v, want c and b", wanted)
	}
	if len(surplus) != 2 || surplus[0].Spec != (kind.NodeSpec{Name: "a", Role: "worker", Pool: "p"}) || surplus[1].Node != &v.Nodes[0] {
		t.Errorf("got surplus %+v, want a and z", surplus)
	}
	if wanted[0].Address().IsValid() || wanted[1].Address().String() != "10.0.0.1" {
		t.Errorf("got addresses %v and %v, want none and 10.0.0.1", wanted[0].Address(), wanted[1].Address())
	}
	wanted[1].Node.VM.Deleting = true
	if wanted[1].Address().IsValid() {
		t.Error("a node that is being deleted has an address, want none")
	}
}

func TestPlanAgainstReport(t *testing.T) {
	s := one(told(vm("a"), steps("x", "y", "old"), 1, plan.StepDone, plan.StepFailed, plan.StepDone), "")
	changed := steps("x", "y", "z")
	changed.Steps[0].Command.Argv = []string{"changed"}
	for _, tt := range []struct {
		name    string
		p       plan.Plan
		pending int
		failed  bool
		x       bool
	}{
		{"the plan is unchanged", steps("x", "y", "old"), 1, true, true},
		{"the failed step was removed", steps("x", "old"), -1, false, true},
		{"a step was changed", changed, 0, false, false},
	} {
		s.SetPlan(tt.p)
		if s.current() != tt.pending || s.AllDone() != (tt.pending < 0) || (s.FailedStep() != nil) != tt.failed || s.Done("x") != tt.x {
			t.Errorf("%s: got pending %d, failed %v, x done %v; want %d, %v, %v", tt.name, s.current(), s.FailedStep(), s.Done("x"), tt.pending, tt.failed, tt.x)
		}
	}
	if !s.Planned("z") || s.Planned("old") || s.ToldTo("z") || !s.ToldTo("old") || s.Told("y").ID != "y" || s.Done("no") {
		t.Error("Planned must use the new plan, ToldTo and Told the previous one")
	}
	if got := s.Once(changed.Steps[0]); got.Command.Argv[0] != "x" {
		t.Errorf("Once returned %v for a step that was done, want it unchanged", got)
	}
	if got := s.Once(plan.Step{ID: "y"}); got.Command != nil {
		t.Errorf("Once returned %v for a step that was not done, want the new one", got)
	}
}

func TestTell(t *testing.T) {
	tests := []struct {
		name  string
		node  kind.Node
		p     plan.Plan
		task  string
		told  bool
		retry string
	}{
		{name: "the first plan", node: vm("a"), p: steps("x"), task: "t1", told: true, retry: "t1"},
		{name: "the same plan", node: told(vm("a"), steps("x"), 0), p: steps("x"), task: "t1"},
		{name: "more steps", node: told(vm("a"), steps("x"), 1, plan.StepDone), p: steps("x", "y"), task: "t1", told: true},
		{name: "no steps", node: told(vm("a"), steps("x"), 0), p: steps()},
		{name: "a failed step with attempts left", node: told(vm("a"), steps("x"), maxAttempts-1, plan.StepFailed), p: steps("x"), task: "t1"},
		{name: "a failed step without attempts left, no task", node: told(vm("a"), steps("x"), maxAttempts, plan.StepFailed), p: steps("x")},
		{name: "a failed step without attempts left, new task", node: told(vm("a"), steps("x"), maxAttempts, plan.StepFailed), p: steps("x"), task: "t1", told: true, retry: "t1"},
	}
	for _, tt := range tests {
		s, d := one(tt.node, tt.task), kind.Decision{}
		s.SetPlan(tt.p)
		s.Tell(&d)
		if p, ok := d.Apply["id-a"]; ok != tt.told || p.Retry != tt.retry {
			t.Errorf("%s: got a plan %v, retry %q; want %v, %q", tt.name, ok, p.Retry, tt.told, tt.retry)
		}
	}
	d := kind.Decision{}
	if (&State{Plan: steps("x")}).Tell(&d); d.Apply != nil {
		t.Error("a node that does not exist got a plan")
	}
}

func TestHealth(t *testing.T) {
	silent := func(d time.Duration, change func(*kind.Node)) *State {
		n := vm("a")
		n.Silent, n.Report = d.Milliseconds(), &plan.Report{}
		if change != nil {
			change(&n)
		}
		return one(n, "")
	}
	missing := func(n *kind.Node) { n.Missing = true }
	failed := func(n *kind.Node) { n.VM.State = model.VMError }
	young := func(n *kind.Node) { n.VM.CreatedTime = now - 30_000; failed(n) }
	off := func(n *kind.Node) { n.VM.PowerOff = true; n.HostSilent = true }
	tests := []struct {
		name                                   string
		s                                      *State
		responsive, longSilent, gone, inactive bool
		lost, lostIfDown, broken               string
	}{
		{name: "healthy", s: silent(0, nil), responsive: true},
		{name: "silent for a moment", s: silent(leaderSilence-1, nil), responsive: true},
		{name: "silent for too long to lead", s: silent(leaderSilence, nil)},
		{name: "lost if the cluster says so", s: silent(lostAfter, nil), longSilent: true,
			lostIfDown: "it has not reported for 5 minutes, and it is down", broken: "it has not reported for 5 minutes"},
		{name: "missing on its host", s: silent(0, missing), responsive: true, inactive: true},
		{name: "missing and silent", s: silent(missingAfter, missing), longSilent: true, gone: true, inactive: true,
			lost:       "VM id-a does not exist on host host-1, and the node has not reported for 1 minute",
			lostIfDown: "VM id-a does not exist on host host-1, and the node has not reported for 1 minute"},
		{name: "could not be created", s: silent(0, failed), responsive: true, gone: true, inactive: true, broken: "it could not be created"},
		{name: "has just failed to be created", s: silent(time.Hour, young), responsive: true, gone: true, inactive: true},
		{name: "cannot be powered off", s: silent(0, off), responsive: true, gone: true},
	}
	for _, tt := range tests {
		h := tt.s.Health
		if h.Responsive() != tt.responsive || h.LongSilent() != tt.longSilent || h.Gone() != tt.gone || h.Inactive() != tt.inactive {
			t.Errorf("%s: got responsive %v, long silent %v, gone %v, inactive %v", tt.name, h.Responsive(), h.LongSilent(), h.Gone(), h.Inactive())
		}
		if h.LostReason("") != tt.lost || h.LostReason("it is down") != tt.lostIfDown || h.BrokenReason() != tt.broken {
			t.Errorf("%s: got lost %q, %q, broken %q", tt.name, h.LostReason(""), h.LostReason("it is down"), h.BrokenReason())
		}
		h.view.Cluster.TaskID = "t1"
		if h.BrokenReason() != "" {
			t.Errorf("%s: BrokenReason must return nothing while a task runs", tt.name)
		}
	}
}

func TestFailure(t *testing.T) {
	broken, silent := vm("a"), vm("a")
	broken.VM.State, broken.VM.Error = model.VMError, model.Errorf(model.CodeInsufficientCapacity, "no room").WithAction("make room")
	silent.Silent = maxSilence.Milliseconds()
	was := told(silent, steps("x"), 1, plan.StepDone)
	retried := told(vm("a"), steps("x"), maxAttempts, plan.StepFailed)
	retried.Report.PlanHash = "of the previous plan"
	tests := []struct {
		name        string
		node        kind.Node
		replaceable bool
		code        model.Code
		says        string
		next        string
	}{
		{name: "healthy", node: vm("a")},
		{name: "not created", node: broken, code: model.CodeInsufficientCapacity, says: "node a: no room", next: "make room"},
		{name: "never reported", node: silent, code: model.CodeNodeNotReporting, says: "has started, but has not reported for 5 minutes", next: "console"},
		{name: "silent", node: was, code: model.CodeNodeNotReporting, says: "has not reported for 5 minutes"},
		{name: "silent, will be replaced", node: was, replaceable: true},
		{name: "failed once", node: told(vm("a"), steps("x"), 1, plan.StepFailed)},
		{name: "no attempts left", node: told(vm("a"), steps("x"), maxAttempts, plan.StepFailed), code: model.CodeNodeStepFailed,
			says: "node a: Do x: exit status 1", next: "5 attempts failed; fix the cause, then go on; an owner of the cluster can read more on the node's console"},
		{name: "attempts reset", node: retried},
	}
	for _, tt := range tests {
		s := one(tt.node, "")
		s.SetPlan(steps("x"))
		err := s.Failure(tt.replaceable, "go on")
		if tt.code == "" {
			if err != nil {
				t.Errorf("%s: got %v, want no error", tt.name, err)
			}
			continue
		}
		if err == nil || err.Code != tt.code || !strings.Contains(err.Message, tt.says) || !strings.Contains(err.Action, tt.next) {
			t.Errorf("%s: got %+v, want code %s, message %q, action %q", tt.name, err, tt.code, tt.says, tt.next)
		}
	}
	if broken.VM.Error.Message != "no room" {
		t.Error("the VM's own error was changed")
	}
}

func TestActivity(t *testing.T) {
	starting, none := vm("a"), told(vm("a"), plan.Plan{}, 0)
	starting.VM.State = model.VMCreating
	for want, s := range map[string]*State{
		"a has not been created yet":                        {Spec: kind.NodeSpec{Name: "a"}},
		"a is starting":                                     one(starting, ""),
		"a has not reported yet":                            one(vm("a"), ""),
		"a is waiting for its plan":                         one(none, ""),
		"a: Do x":                                           one(told(vm("a"), steps("x"), 1, plan.StepRunning), ""),
		"a: Do x: attempt 3 failed: exit status 1":          one(told(vm("a"), steps("x"), 3, plan.StepFailed), ""),
		"a: Do x: attempt 2 after a failure: exit status 1": one(told(vm("a"), steps("x"), 2, plan.StepRunning), ""),
		"a rests": one(told(vm("a"), steps("x"), 1, plan.StepDone), ""),
	} {
		if s.Node != nil && s.Node.Plan != nil {
			s.SetPlan(*s.Node.Plan)
		}
		if got := s.Activity("rests"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFormatMinutes(t *testing.T) {
	for d, want := range map[time.Duration]string{0: "0 minutes", time.Minute: "1 minute", 150 * time.Second: "2 minutes"} {
		if got := FormatMinutes(d); got != want {
			t.Errorf("FormatMinutes(%s) = %q, want %q", d, got, want)
		}
	}
	if c := CountCondition("NodesReady", 2, 2, "nodes are Ready"); c.Status != "True" || c.Message != "2 of 2 nodes are Ready" {
		t.Errorf("got condition %+v, want it True", c)
	}
	if c := CountCondition("NodesReady", 1, 2, "nodes are Ready"); c.Status != "False" || c.Reason != "Waiting" {
		t.Errorf("got condition %+v, want it False", c)
	}
	if p := Progress(false, false, "soon"); !reflect.DeepEqual(p, kind.Progress{State: model.TaskQueued}) {
		t.Errorf("got progress %+v, want it queued without a message", p)
	}
}
