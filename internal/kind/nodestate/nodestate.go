// Package nodestate compares a cluster's nodes with their plans and reports, for all kinds.
//
// A kind sets the plan that each node should have (SetPlan). It can then ask which steps the node
// has done, why it failed, and whether it needs a new plan. State.Health tells whether the node is
// silent, missing or lost. Package lifecycle decides what that means for the cluster.
//
// The package is pure and does not change the view, so it is safe for concurrent use.
package nodestate

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// State describes a node that the spec asks for, or a surplus one that still exists.
type State struct {
	// Spec has only name, role and pool if the node is surplus.
	Spec kind.NodeSpec
	// Node is nil until the node has been created. Until then, do not call SetPlan or Failure.
	Node *kind.Node
	// Plan is the node's desired plan. It is empty until SetPlan is called.
	Plan plan.Plan
	// Health tells whether the node is alive.
	Health Health
	// Clock times the commands in the node's plans.
	Clock Clock

	// hashes are the hashes of the steps in Plan.
	hashes []string
	// task is the id of the cluster's running task, or "".
	task string
	// prepended is the number of steps that Prepend has added to Plan.
	prepended int
}

func newState(spec kind.NodeSpec, n *kind.Node, v *kind.View) State {
	return State{Spec: spec, Node: n, Health: Health{node: n, view: v}, Clock: Clock(v.Now), task: v.Cluster.TaskID}
}

// Of compares the nodes of a view with the specs. wanted are the nodes in specs, in the
// same order, surplus all others, sorted by name.
func Of(specs []kind.NodeSpec, v kind.View) (wanted, surplus []State) {
	byName := make(map[string]*kind.Node, len(v.Nodes))
	for i := range v.Nodes {
		byName[v.Nodes[i].VM.Name] = &v.Nodes[i]
	}
	wanted = make([]State, 0, len(specs))
	for _, spec := range specs {
		wanted = append(wanted, newState(spec, byName[spec.Name], &v))
		delete(byName, spec.Name)
	}
	for name, n := range byName {
		surplus = append(surplus, newState(kind.NodeSpec{Name: name, Role: n.VM.Role, Pool: n.VM.Pool}, n, &v))
	}
	slices.SortFunc(surplus, func(a, b State) int { return strings.Compare(a.Spec.Name, b.Spec.Name) })
	return wanted, surplus
}

// Address returns the node's address, or the zero Addr if it has none or is being deleted.
func (s *State) Address() netip.Addr {
	if s.Node == nil || s.Node.VM.Deleting {
		return netip.Addr{}
	}
	return s.Node.Address()
}

// SetPlan sets the node's desired plan. The steps then belong to s.
func (s *State) SetPlan(p plan.Plan) {
	s.Plan, s.hashes, s.prepended = p, make([]string, len(p.Steps)), 0
	for i := range p.Steps {
		s.hashes[i] = s.keepTitle(&p.Steps[i])
	}
	s.setRetry()
}

// Prepend adds a first step that counts as pending only after it has failed. It is for a step that
// changes on all nodes at once, which must not make the cluster wait for those that are down.
func (s *State) Prepend(step plan.Step) {
	hash := s.keepTitle(&step)
	s.Plan.Steps, s.hashes = append([]plan.Step{step}, s.Plan.Steps...), append([]string{hash}, s.hashes...)
	s.prepended++
	s.setRetry()
}

// Append adds steps in a lane to the end of the plan.
func (s *State) Append(lane string, steps ...plan.Step) {
	for _, step := range InLane(lane, steps...) {
		hash := s.keepTitle(&step)
		s.Plan.Steps, s.hashes = append(slices.Clip(s.Plan.Steps), step), append(s.hashes, hash)
	}
}

// keepTitle gives a step the title under which the node knows it, if nothing else differs, and
// returns its hash. Agents hash the title, so a release that rewords one would repeat the step.
func (s *State) keepTitle(step *plan.Step) string {
	if told := s.Told(step.ID); told != nil && told.Title != step.Title && SameWork(*told, *step) {
		step.Title = told.Title
	}
	return step.Hash()
}

// SameWork reports whether two steps differ at most in their titles.
func SameWork(a, b plan.Step) bool {
	a.Title = b.Title
	return a.Hash() == b.Hash()
}

func (s *State) setRetry() {
	s.Plan.Retry = s.task
	if told := s.Node.Plan; told != nil {
		// A new task retries steps that have used up all their attempts.
		if r := s.FailedStep(); r == nil || r.Attempts < maxAttempts || s.task == "" {
			s.Plan.Retry = told.Retry
		}
	}
}

// Tell adds the node's desired plan to the decision, unless the node already has it.
func (s *State) Tell(d *kind.Decision) {
	if s.Node == nil || len(s.Plan.Steps) == 0 {
		return
	}
	p := s.forAgent()
	if s.Node.Plan != nil && samePlan(*s.Node.Plan, p) {
		return
	}
	if d.Apply == nil {
		d.Apply = map[string]plan.Plan{}
	}
	d.Apply[s.Node.VM.ID] = p
}

func samePlan(a, b plan.Plan) bool {
	return a.NodeID == b.NodeID && a.Retry == b.Retry && reflect.DeepEqual(a.Observe, b.Observe) &&
		slices.EqualFunc(a.Steps, b.Steps, func(a, b plan.Step) bool {
			// Usually the steps are equal, and DeepEqual is cheaper than a hash.
			return reflect.DeepEqual(a, b) || a.ID == b.ID && a.Lane == b.Lane && a.Hash() == b.Hash()
		})
}

// result returns the node's result for a step of its desired plan, or nil if the current
// version of the step has no result.
func (s *State) result(i int) *plan.StepResult {
	r := s.Node.Report.Result(s.Plan.Steps[i].ID)
	if r == nil || r.Hash != s.hashes[i] {
		return nil
	}
	return r
}

func (s *State) doneAt(i int) bool {
	r := s.result(i)
	return r != nil && r.State == plan.StepDone
}

// Done reports whether the node has completed this step of its desired plan.
func (s *State) Done(id string) bool {
	i := index(s.Plan, id)
	return i >= 0 && s.doneAt(i)
}

// Current returns the step that the node is working on, or nil if the cluster waits for none. If
// several lanes are busy, a step that has failed comes first.
func (s *State) Current() *plan.Step {
	if i := s.current(); i >= 0 {
		return &s.Plan.Steps[i]
	}
	return nil
}

func (s *State) current() int {
	pending := s.pending()
	if i := slices.IndexFunc(pending, s.failing); i >= 0 {
		return pending[i]
	}
	if len(pending) == 0 {
		return -1
	}
	return pending[0]
}

// AllDone reports whether the node has a plan and has completed all steps that the cluster waits for.
func (s *State) AllDone() bool { return len(s.Plan.Steps) > 0 && s.current() < 0 }

// FailedStep returns the result of the node's current step if it has failed and is not
// running again, otherwise nil.
func (s *State) FailedStep() *plan.StepResult {
	if i := s.current(); i >= 0 && s.failing(i) && s.result(i).State == plan.StepFailed {
		return s.result(i)
	}
	return nil
}

// Planned reports whether the node's desired plan contains this step.
func (s *State) Planned(id string) bool { return HasStep(s.Plan, id) }

// ToldTo reports whether the plan that the node last received contains this step. Kinds
// keep such a step if other nodes rely on it.
func (s *State) ToldTo(id string) bool { return s.Told(id) != nil }

// Told returns a step of the plan that the node last received, or nil.
func (s *State) Told(id string) *plan.Step {
	if s.Node == nil || s.Node.Plan == nil {
		return nil
	}
	i := index(*s.Node.Plan, id)
	if i < 0 {
		return nil
	}
	return &s.Node.Plan.Steps[i]
}

// Did reports whether the node has completed this step of the plan that it last received.
func (s *State) Did(id string) bool {
	told := s.Told(id)
	return told != nil && s.Node.Report.Done(*told)
}

// Completed reports whether the node exists and has completed any version of this step.
func (s *State) Completed(id string) bool { return s.Node != nil && s.Node.Report.Completed(id) }

// Once returns the version of the step that the node has already completed, if any, so that a
// change does not run it again. Otherwise it returns step.
func (s *State) Once(step plan.Step) plan.Step {
	if !s.Did(step.ID) {
		return step
	}
	told := *s.Told(step.ID)
	told.Lane = step.Lane
	return told
}

// ToldFile returns the content of a file in the plan that the node last received, or nil.
func (s *State) ToldFile(step, path string) []byte {
	if told := s.Told(step); told != nil {
		for _, f := range told.Files {
			if f.Path == path {
				return f.Content
			}
		}
	}
	return nil
}

// HasStep reports whether the plan contains this step.
func HasStep(p plan.Plan, id string) bool { return index(p, id) >= 0 }

func index(p plan.Plan, id string) int {
	return slices.IndexFunc(p.Steps, func(step plan.Step) bool { return step.ID == id })
}
