// Package nodestate compares a cluster's nodes with their plans and reports, for all kinds.
//
// A kind embeds State in its own node type and sets the plan that each node should have
// (SetPlan). It can then ask which steps the node has done, why it failed, and whether it
// needs a new plan. State.Health tells whether the node is silent, missing or lost. The kind
// still decides what a plan contains, which node leads, and how many nodes may be unavailable.
//
// The package is pure and does not change the view, so it is safe for concurrent use.
package nodestate

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/plan"
)

// MaxLeaving is the number of nodes that a kind removes at once. Each needs up to three
// steps in a plan, which has at most plan.MaxSteps.
const MaxLeaving = 40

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

	// hashes are the hashes of the steps in Plan.
	hashes []string
	// task is the id of the cluster's running task, or "".
	task string
	// prepended and appended are the numbers of steps that Prepend and Append have added to Plan.
	prepended, appended int
}

func newState(spec kind.NodeSpec, n *kind.Node, v *kind.View) State {
	return State{Spec: spec, Node: n, Health: Health{node: n, view: v}, task: v.Cluster.TaskID}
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

// SetPlan sets the node's desired plan.
func (s *State) SetPlan(p plan.Plan) {
	s.Plan, s.hashes, s.prepended, s.appended = p, make([]string, 0, len(p.Steps)), 0, 0
	for _, st := range p.Steps {
		s.hashes = append(s.hashes, st.Hash())
	}
	s.setRetry()
}

// Prepend adds a first step that counts as pending only after it has failed. It is for a step that
// changes on all nodes at once, which must not make the cluster wait for those that are down.
func (s *State) Prepend(step plan.Step) {
	s.Plan.Steps, s.hashes = append([]plan.Step{step}, s.Plan.Steps...), append([]string{step.Hash()}, s.hashes...)
	s.prepended++
	s.setRetry()
}

// Append adds a last step that never counts as pending or failed. The node retries it, but the
// cluster does not depend on it.
func (s *State) Append(step plan.Step) {
	s.Plan.Steps, s.hashes = append(slices.Clip(s.Plan.Steps), step), append(s.hashes, step.Hash())
	s.appended++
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
	if s.Node == nil || len(s.Plan.Steps) == 0 || (s.Node.Plan != nil && s.has(*s.Node.Plan)) {
		return
	}
	if d.Apply == nil {
		d.Apply = map[string]plan.Plan{}
	}
	d.Apply[s.Node.VM.ID] = s.Plan
}

// has reports whether p equals the node's desired plan.
func (s *State) has(p plan.Plan) bool {
	if p.NodeID != s.Plan.NodeID || p.Retry != s.Plan.Retry || len(p.Steps) != len(s.Plan.Steps) || !reflect.DeepEqual(p.Observe, s.Plan.Observe) {
		return false
	}
	for i, step := range s.Plan.Steps {
		// Usually the steps are equal, and DeepEqual is cheaper than a hash.
		if !reflect.DeepEqual(p.Steps[i], step) && (p.Steps[i].ID != step.ID || p.Steps[i].Hash() != s.hashes[i]) {
			return false
		}
	}
	return true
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

// FirstPending returns the index of the first step that the node has not completed, or -1.
func (s *State) FirstPending() int {
	for i := range len(s.Plan.Steps) - s.appended {
		if !s.doneAt(i) && (i >= s.prepended || s.result(i) != nil && s.result(i).Error != "") {
			return i
		}
	}
	return -1
}

// AllDone reports whether the node has a plan and has completed all its steps.
func (s *State) AllDone() bool { return len(s.Plan.Steps) > 0 && s.FirstPending() < 0 }

// FailedStep returns the result of the node's current step if it has failed and is not
// running again, otherwise nil.
func (s *State) FailedStep() *plan.StepResult {
	i := s.FirstPending()
	if i < 0 {
		return nil
	}
	if r := s.result(i); r != nil && r.State == plan.StepFailed {
		return r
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

// Once returns the version of the step that the node has already completed, if any, so that a
// change does not run it again. Otherwise it returns step.
func (s *State) Once(step plan.Step) plan.Step {
	if told := s.Told(step.ID); told != nil && s.Node.Report.Done(*told) {
		return *told
	}
	return step
}

// HasStep reports whether the plan contains this step.
func HasStep(p plan.Plan, id string) bool { return index(p, id) >= 0 }

func index(p plan.Plan, id string) int {
	return slices.IndexFunc(p.Steps, func(step plan.Step) bool { return step.ID == id })
}
