package plan

import (
	"encoding/json"
	"strings"
	"testing"
)

// FuzzReport checks that the methods of a Report agree, whatever a node sends.
func FuzzReport(f *testing.F) {
	p := sample()
	for _, state := range []StepState{StepDone, StepRunning, StepFailed, "ELSE"} {
		r := Report{NodeID: "n", PlanHash: p.Hash(), Facts: Facts{Hostname: "h", CPUs: 2}}
		for _, s := range p.Steps {
			r.Results = append(r.Results, StepResult{ID: s.ID, Hash: s.Hash(), State: state, Attempts: 1, Error: "exit status 1", LogTail: "log"})
		}
		raw, err := json.Marshal(r)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Add([]byte(`{"results":[{},{"id":"` + p.Steps[0].ID + `","attempts":-1}]}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		var r Report
		if json.Unmarshal(raw, &r) != nil {
			return
		}
		done := 0
		for _, s := range p.Steps {
			if !r.Done(s) {
				continue
			}
			done++
			if res := r.Result(s.ID); res == nil || res.Hash != s.Hash() {
				t.Errorf("step %s is done with result %+v, want one with the step's hash", s.ID, res)
			}
		}
		if r.AllDone(p) != (done == len(p.Steps)) {
			t.Errorf("%d of %d steps are done, but AllDone = %v", done, len(p.Steps), r.AllDone(p))
		}
		e := r.Failure("node-1", p)
		if e == nil {
			return
		}
		if r.AllDone(p) || !strings.HasPrefix(e.Message, "node node-1: ") || e.Data["step"] == "" {
			t.Errorf("got failure %+v, want one that names node and step of an unfinished plan", e)
		}
	})
}
