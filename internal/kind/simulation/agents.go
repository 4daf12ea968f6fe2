package simulation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// BadVersion is the version of an image whose nodes fail in RunSteps, some later than others.
const BadVersion = "v9.9.0-bad"

// Agents simulates the agents of a cluster's nodes, which run plans and report the results.
type Agents struct {
	// Output returns the output of a step that a node has just done. It may be nil.
	Output func(s plan.Step) string
	// Effect simulates the effects of a step outside of its node in a random history, and
	// reports whether the step succeeds. It may be nil.
	Effect func(n *kind.Node, s plan.Step) bool

	// Older makes the agents those of a release without lanes.
	Older bool

	view *kind.View
}

// Run runs a node's plan up to the given step, or to the end.
func (a *Agents) Run(name, until string) error { return a.run(name, until, nil) }

// Begin runs a node's plan up to the given step, and leaves that step running.
func (a *Agents) Begin(name, step string) error {
	return a.run(name, step, &plan.StepResult{State: plan.StepRunning, Attempts: 1})
}

// Fail runs a node's plan up to the given step, and fails that step.
func (a *Agents) Fail(name, step string, attempts int, text string) error {
	return a.run(name, step, &plan.StepResult{State: plan.StepFailed, Attempts: attempts, Error: text, LogTail: "the node's log"})
}

func (a *Agents) run(name, until string, failed *plan.StepResult) error {
	n := a.view.NodeNamed(name)
	if n == nil || n.Plan == nil {
		return fmt.Errorf("%s has no plan", name)
	}
	was, now := n.Report, a.NewReport(n)
	reached := false
	for _, s := range n.Plan.Steps {
		last := s.ID == until
		switch {
		case last && failed != nil:
			r := *failed
			r.ID, r.Hash = s.ID, s.Hash()
			now.Results = append(now.Results, r)
		case was.Done(s): // results of an earlier plan stay valid
			now.Results = append(now.Results, *was.Result(s.ID))
		case !reached:
			now.Results = append(now.Results, a.done(s))
		}
		reached = reached || last
	}
	if until != "all" && !reached {
		return fmt.Errorf("%s has no step %s", name, until)
	}
	n.Report = now
	return nil
}

// NewReport returns a report without results.
func (a *Agents) NewReport(n *kind.Node) *plan.Report {
	r := &plan.Report{NodeID: n.VM.ID}
	if n.Plan != nil {
		r.PlanHash = n.Plan.Hash()
	}
	if n.Report != nil {
		r.Facts.Target = n.Report.Facts.Target
	}
	if !a.Older {
		r.Facts.Revision = model.NodeRevision
	}
	return r
}

// RunSteps runs the next few steps of a node's plan. A step that cannot be done holds up its lane.
func (a *Agents) RunSteps(n *kind.Node, steps int) {
	if n.Plan == nil {
		return
	}
	was, now := n.Report, a.NewReport(n)
	held := map[string]bool{}
	for i, s := range n.Plan.Steps {
		switch {
		case was.Done(s):
			now.Results = append(now.Results, *was.Result(s.ID))
		case held[s.Lane]: // keep the results of later steps
		case a.fails(n, i):
			// Every step has a timeout, so a real agent also reports one that hangs.
			now.Results = append(now.Results, plan.StepResult{ID: s.ID, Hash: s.Hash(), State: plan.StepFailed, Attempts: 1, Error: "bad image"})
			held[s.Lane] = true
		case steps <= 0 || a.Effect != nil && !a.Effect(n, s):
			held[s.Lane] = true
		default:
			steps--
			now.Results = append(now.Results, a.done(s))
		}
	}
	n.Report = now
}

// fails reports whether a step fails because the node has a bad image, which keeps it from finishing
// its own set-up.
func (*Agents) fails(n *kind.Node, step int) bool {
	return n.Image != nil && n.Image.Version == BadVersion && step >= 2+3*n.VM.Number && n.Plan.Steps[step].Lane == ""
}

// done returns the result of a step that succeeded.
func (a *Agents) done(s plan.Step) plan.StepResult {
	r := plan.StepResult{ID: s.ID, Hash: s.Hash(), State: plan.StepDone, Attempts: 1}
	if a.Output != nil {
		r.Output = a.Output(s)
	}
	return r
}

// Observe sets the output of a node's observation.
func (a *Agents) Observe(name, id string, lines []string) {
	SetObserved(a.view.NodeNamed(name), plan.Observed{ID: id, Output: strings.Join(lines, "\n")})
}

// SetObserved adds the result of an observation to a node's report.
func SetObserved(n *kind.Node, seen plan.Observed) {
	r := *n.Report
	r.Observed = append(slices.DeleteFunc(slices.Clone(r.Observed), func(o plan.Observed) bool { return o.ID == seen.ID }), seen)
	n.Report = &r
}
