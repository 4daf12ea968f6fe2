package plan

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func step(id string) Step { return Step{ID: id, Command: &Command{Argv: []string{"run", id}}} }

func sample() Plan {
	return Plan{NodeID: "n1", Steps: []Step{
		{ID: "files", Files: []File{{Path: "/etc/a", Mode: "0600", Content: []byte{0, 1, 255}}, {Path: "/etc/b", Mode: "755"}}},
		{ID: "run", Title: "Run", Command: &Command{
			Argv: []string{"a", "b"}, Env: []string{"C=d"}, Stdin: []byte("e"), Creates: "/f", Unless: []string{"g"},
			Cleanup: []string{"h"}, TimeoutSeconds: 5, Report: true}, LogUnits: []string{"i"}, LogFiles: []string{"/j*"}},
		{ID: "service", Service: &Service{Unit: "u", State: "restarted", Enable: true}},
		{ID: "http", Probe: &Probe{HTTP: &HTTPProbe{URL: "https://x", CAFile: "/ca"}, IntervalMillis: 100, TimeoutSeconds: 9}},
		{ID: "tcp", Lane: "checks", Probe: &Probe{TCP: "1.2.3.4:5"}},
		{ID: "dns", Probe: &Probe{DNS: &DNSProbe{Server: "1.2.3.4", Name: "a.b"}}},
		{ID: "exec", Probe: &Probe{Exec: []string{"true"}}},
	}}
}

// inLanes returns a plan with two steps in each of n lanes, one of which has no name.
func inLanes(n int) Plan {
	var p Plan
	for i := range 2 * n {
		s := step(fmt.Sprint(i))
		s.Lane = strings.Repeat("x", i%n)
		p.Steps = append(p.Steps, s)
	}
	return p
}

func TestLanes(t *testing.T) {
	if got, want := inLanes(3).Lanes(), []string{"", "x", "xx"}; !reflect.DeepEqual(got, want) {
		t.Errorf("got lanes %q, want %q", got, want)
	}
	if err := inLanes(MaxLanes).Validate(); err != nil {
		t.Errorf("a plan with %d lanes: got %v, want no error", MaxLanes, err)
	}
	moved := step("a")
	moved.Lane = "other"
	if got, want := moved.Hash(), step("a").Hash(); got != want {
		t.Errorf("a step in another lane: got hash %s, want %s", got, want)
	}
}

func TestParseReadsMarshalledPlan(t *testing.T) {
	want := sample()
	raw, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Parse(raw)
	if err != nil || !reflect.DeepEqual(got, want) || got.Hash() != want.Hash() {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func TestParseAndValidateRefuseInvalidPlans(t *testing.T) {
	many := Plan{}
	for i := range MaxSteps + 1 {
		many.Steps = append(many.Steps, step(fmt.Sprint(i)))
	}
	file := func(path, mode string) Plan {
		return Plan{Steps: []Step{{ID: "a", Files: []File{{Path: path, Mode: mode}}}}}
	}
	one := func(change func(*Step)) Plan {
		s := step("a")
		change(&s)
		return Plan{Steps: []Step{s}}
	}
	for want, p := range map[string]Plan{
		"9 lanes, at most 8":                  inLanes(MaxLanes + 1),
		"at most 200":                         many,
		`step id "" is empty`:                 {Steps: []Step{step("")}},
		`step id "x" is empty or a duplicate`: {Steps: []Step{step("x"), step("x")}},
		"exactly one action (has 0)":          {Steps: []Step{{ID: "a"}}},
		"exactly one action (has 2)":          one(func(s *Step) { s.Service = &Service{Unit: "u", State: "started"} }),
		"command is empty":                    one(func(s *Step) { s.Command.Argv = nil }),
		`creates "x" must be`:                 one(func(s *Step) { s.Command.Creates = "x" }),
		"86400 (was -1)":                      one(func(s *Step) { s.Command.TimeoutSeconds = -1 }),
		"86400 (was 9000000000)":              one(func(s *Step) { s.Command.TimeoutSeconds = 9_000_000_000 }),
		`stopped (was "running")`:             {Steps: []Step{{ID: "a", Service: &Service{Unit: "u", State: "running"}}}},
		"one check (has 0)":                   {Steps: []Step{{ID: "a", Probe: &Probe{}}}},
		"one check (has 2)":                   {Steps: []Step{{ID: "a", Probe: &Probe{TCP: "x", Exec: []string{"y"}}}}},
		"negative (was -5)":                   {Steps: []Step{{ID: "a", Probe: &Probe{TCP: "x", IntervalMillis: -5}}}},
		"86400 (was 86401)":                   {Steps: []Step{{ID: "a", Probe: &Probe{TCP: "x", TimeoutSeconds: 86401}}}},
		`"/x" is a duplicate`:                 {Steps: []Step{{ID: "a", Files: []File{{Path: "/x", Mode: "0600"}, {Path: "/x", Mode: "0644"}}}}},
		`"etc/x" is not absolute`:             file("etc/x", "0600"),
		`"/etc/../x" is not absolute`:         file("/etc/../x", "0600"),
		`"/etc/x/" is not absolute`:           file("/etc/x/", "0600"),
		`"/" is not absolute`:                 file("/", "0600"),
		"\"/a\\x00\" is not absolute":         file("/a\x00", "0600"),
		`mode of /x must be octal (was "")`:   file("/x", ""),
		`must be octal (was "0800")`:          file("/x", "0800"),
		`must be octal (was "0600 and more")`: file("/x", "0600 and more"),
		`must be octal (was "10000")`:         file("/x", "10000"),
	} {
		err := p.Validate()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate: got %v, want an error with %q", err, want)
		}
		raw, jsonErr := json.Marshal(p)
		if jsonErr != nil {
			t.Fatal(jsonErr)
		}
		if _, err := Parse(raw); err == nil {
			t.Errorf("Parse accepted a plan for which Validate returns %q", want)
		}
	}
}

// The agents of older images calculate the same hashes as the controller.
func TestHashIsStable(t *testing.T) {
	step := Step{ID: "a", Title: "<\n", Files: []File{{Path: "/a", Mode: "0600", Content: []byte("x")}}}
	if got, want := step.Hash(), "e807c782295d2500"; got != want {
		t.Errorf("got hash %s, want %s", got, want)
	}
}

func TestHashDependsOnContent(t *testing.T) {
	p := sample()
	seen := map[string]string{p.Hash(): "the unchanged plan"}
	for name, change := range map[string]func(*Plan){
		"node":    func(p *Plan) { p.NodeID = "n2" },
		"order":   func(p *Plan) { p.Steps[0], p.Steps[1] = p.Steps[1], p.Steps[0] },
		"lane":    func(p *Plan) { p.Steps[0].Lane = "x" },
		"fewer":   func(p *Plan) { p.Steps = p.Steps[1:] },
		"id":      func(p *Plan) { p.Steps[0].ID = "x" },
		"content": func(p *Plan) { p.Steps[0].Files[0].Content = []byte{0, 1, 254} },
		"env":     func(p *Plan) { p.Steps[1].Command.Env = nil },
	} {
		q := sample()
		change(&q)
		if other, ok := seen[q.Hash()]; ok {
			t.Errorf("changing %s gives the same hash as %s", name, other)
		}
		seen[q.Hash()] = name
	}
}

func TestReport(t *testing.T) {
	p := Plan{NodeID: "n", Steps: []Step{step("a"), {ID: "b", Title: "Do b", Command: &Command{Argv: []string{"b"}}}}}
	var none *Report
	if none.AllDone(p) || none.Done(p.Steps[0]) || none.Result("a") != nil || none.Failure("n", p) != nil {
		t.Error("a nil report has results")
	}
	r := &Report{Results: []StepResult{
		{ID: "a", Hash: p.Steps[0].Hash(), State: StepDone},
		{ID: "b", Hash: p.Steps[1].Hash(), State: StepFailed, Error: "exit status 1", LogTail: "tail"},
	}}
	if !r.Done(p.Steps[0]) || r.Done(p.Steps[1]) || r.AllDone(p) {
		t.Error("want step a done, step b not done")
	}
	if err := r.Failure("n", p); err == nil || err.Message != "node n: Do b: exit status 1" || err.Data["log"] != "tail" || err.Data["step"] != "b" {
		t.Errorf("got failure %+v, want that of step b", err)
	}
	p.Steps[1].Command.Argv = []string{"c"}
	if r.Failure("n", p) != nil {
		t.Error("got the failure of an outdated step, want nil")
	}
	r.Results[1] = StepResult{ID: "b", Hash: p.Steps[1].Hash(), State: StepDone}
	if !r.AllDone(p) {
		t.Error("AllDone = false, want true")
	}
}

func FuzzParse(f *testing.F) {
	raw, err := json.Marshal(sample())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Add([]byte(`{"nodeId":"n","steps":[{"id":"a","command":{"argv":["b"]}}]} `))
	f.Add([]byte(`{"nodeId":"n","steps":[{"id":"a","files":[{"path":"/b","mode":"0600","content":null}]}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := Parse(data)
		if err != nil {
			return
		}
		// The node and the controller must calculate the same hash from their own encodings.
		raw, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		again, err := Parse(raw)
		if err != nil && len(raw) <= MaxPlan {
			t.Fatalf("Parse refused the encoded plan: %v", err)
		}
		if err == nil && again.Hash() != p.Hash() {
			t.Fatalf("the hash changed after encoding and parsing: %s", raw)
		}
	})
}
