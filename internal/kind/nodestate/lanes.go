package nodestate

import (
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Lanes keep work that fails or waits from holding up other work on the same node. The steps that
// set up the node itself, and its certificates, are in the lane without a name.
const (
	LaneNetwork    = "network"    // the firewall and outbound access of a node that has joined
	LaneMembership = "membership" // admitting nodes, and removing those that are gone
	LaneDrain      = "drain"      // removing nodes that still run workloads

	// The node retries the steps of these lanes, but no task waits for them or fails with them.
	LaneSystem    = "system" // putting back the cluster's own components
	LaneAddOns    = "add-ons"
	LaneBackup    = "backup"
	LaneRepair    = "repair"
	LaneAction    = "action"
	LaneTest      = "restore-test"
	LaneWorkloads = "workloads"
)

// turnLength is how long an agent without lanes retries one failing lane before the next one.
const turnLength = time.Minute

func inBackground(lane string) bool {
	return slices.Contains([]string{LaneSystem, LaneAddOns, LaneBackup, LaneRepair, LaneAction, LaneTest, LaneWorkloads}, lane)
}

// InLane returns copies of the steps that are in a lane.
func InLane(lane string, steps ...plan.Step) []plan.Step {
	steps = slices.Clone(steps)
	for i := range steps {
		steps[i].Lane = lane
	}
	return steps
}

// MoveTo moves those of the steps that are in the desired plan to a lane.
func (s *State) MoveTo(lane string, ids ...string) {
	for i := range s.Plan.Steps {
		if slices.Contains(ids, s.Plan.Steps[i].ID) {
			s.Plan.Steps[i].Lane = lane
		}
	}
}

// heads returns the index of the first step of each lane that is not done and counts.
func (s *State) heads(counts func(i int) bool) []int {
	var heads []int
	for i, step := range s.Plan.Steps {
		sameLane := func(head int) bool { return s.Plan.Steps[head].Lane == step.Lane }
		if !slices.ContainsFunc(heads, sameLane) && !s.doneAt(i) && counts(i) {
			heads = append(heads, i)
		}
	}
	return heads
}

// pending returns the steps that the cluster waits for now, at most one for each lane.
func (s *State) pending() []int {
	return s.heads(func(i int) bool { return !inBackground(s.Plan.Steps[i].Lane) && (i >= s.prepended || s.failing(i)) })
}

// failing reports whether the last finished attempt of a step has failed.
func (s *State) failing(i int) bool {
	r := s.result(i)
	return r != nil && (r.State == plan.StepFailed || r.Error != "")
}

// forAgent returns the desired plan in the form that the node's agent accepts. An agent without
// lanes stops at the first step that fails, so lanes that fail go last, and take turns there.
func (s *State) forAgent() plan.Plan {
	p := s.Plan
	if s.Node.Report.HasLanes() || !slices.ContainsFunc(p.Steps, func(step plan.Step) bool { return step.Lane != "" }) {
		return p
	}
	var last []string
	for _, i := range s.heads(func(int) bool { return true }) {
		if s.failing(i) {
			last = append(last, p.Steps[i].Lane)
		}
	}
	if len(last) > 1 {
		turn := int64(s.Clock) / turnLength.Milliseconds() % int64(len(last))
		last = slices.Concat(last[turn:], last[:turn])
	}
	p.Steps = slices.Clone(p.Steps)
	slices.SortStableFunc(p.Steps, func(a, b plan.Step) int { return slices.Index(last, a.Lane) - slices.Index(last, b.Lane) })
	p.Steps = InLane("", p.Steps...)
	return p
}
