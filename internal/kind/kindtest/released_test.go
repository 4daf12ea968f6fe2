package kindtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestAuditFindsDisturbances(t *testing.T) {
	rec := readRecording(t, "../declared/"+ReleasesDir+"/v0.3.0/1+2"+recordingSuffix)
	node := rec.Nodes[0]
	steps := node.Plan.Steps
	with := func(s plan.Step) plan.Plan { return plan.Plan{Steps: append(slices.Clone(steps[1:]), s)} }
	retitled, inLane := steps[0], steps[0]
	retitled.Title, inLane.Lane = "Other", "system"
	for want, plans := range map[string][]plan.Plan{
		`is "Other"`:                   {with(retitled)},
		"left its plan and came back":  {{Steps: steps[1:]}, {Steps: steps}},
		"gets the new step extra":      {with(plan.Step{ID: "extra"})},
		"unknown field steps.lane":     {with(inLane)},
		"unknown field steps.transfer": {with(plan.Step{ID: "allowed", Transfer: &plan.Transfer{}})},
		"9 observations":               {{Steps: steps, Observe: make([]plan.Observation, 9)}},
		"":                             {with(steps[0]), with(plan.Step{ID: "allowed"})},
	} {
		a := newAudit(rec, map[string]string{"allowed": "it does nothing"})
		for _, p := range plans {
			a.inspectPlan(node.VM.Name, p)
		}
		if got := strings.Join(a.problems, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got the problems %q, want %q", got, want)
		}
	}
}
