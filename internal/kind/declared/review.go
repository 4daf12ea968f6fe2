package declared

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The script review finds what owners have done on purpose, but may have forgotten, such as pausing a
// scheduler. Pleiad names it, and leaves it as it is. It can also decide conditions of the kind's own, which unlike
// symptoms are about no node, and hold up no operation.

const (
	observeReview   = "review"
	conditionReview = "ConfigurationSound"
	maxReviewText   = 300
)

func (r *role) reviewObservations(in scope) []plan.Observation {
	if r.Review == nil || r.Group != model.GroupControlPlane {
		return nil
	}
	return []plan.Observation{{ID: observeReview, IntervalSeconds: lifecycle.ObserveEvery, Argv: r.Review.exec(in)}}
}

// reviewConditions has the script's first finding for each condition. One that has never had a finding is left out.
func reviewConditions(c *cluster) (all []model.Condition) {
	sight := c.Control.Look(observeReview)
	if c.Control.Up() && c.roleOf(c.Control.Leader).Review == nil { // the cluster has gone back to an older image
		sight = lifecycle.Sight{}
	}

	specs := []conditionSpec{{Type: conditionReview, Sound: "no known setting keeps the cluster from working"}}
	specs = append(specs, slices.DeleteFunc(slices.Clone(c.kind.spec.Conditions), func(s conditionSpec) bool { return s.Sound == "" })...)
	findings := findingsIn(sight.Output, specs)

	for _, spec := range specs {
		if findings[spec.Type] != "" || model.ConditionOf(c.View.Cluster.Conditions, spec.Type).Type != "" {
			all = append(all, c.Observed(spec.Type, sight, func(string) model.Condition { return spec.reviewed(findings[spec.Type]) })...)
		}
	}
	return all
}

// findingsIn returns the first line for each condition. A line that does not start with a type is for conditionReview.
func findingsIn(output string, specs []conditionSpec) map[string]string {
	findings := map[string]string{}
	for line := range strings.Lines(output) {
		name, finding, _ := strings.Cut(line, ": ")
		if !slices.ContainsFunc(specs, func(s conditionSpec) bool { return s.Type == name }) {
			name, finding = conditionReview, line
		}
		findings[name] = cmp.Or(findings[name], strings.TrimSpace(finding))
	}
	return findings
}

func (s conditionSpec) reviewed(finding string) model.Condition {
	if finding == "" {
		return model.Condition{Type: s.Type, Status: "True", Reason: "Reviewed", Message: s.Sound}
	}

	reason := "Found"
	if s.Type == conditionReview {
		reason = "ChangedByOwner"
	}
	cause, advice, _ := strings.Cut(model.ClipBytes(finding, maxReviewText), "; ")
	return model.Condition{Type: s.Type, Status: "False", Reason: reason, Message: cause, Action: advice}
}
