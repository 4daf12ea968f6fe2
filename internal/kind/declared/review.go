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
	observeReview = "review"
	maxReviewText = 300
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

	reviews := []lifecycle.Review{lifecycle.OwnersChanges}
	for _, spec := range c.kind.spec.Conditions {
		if spec.Sound != "" {
			reviews = append(reviews, lifecycle.Review{Type: spec.Type, Sound: spec.Sound, Reason: "Found"})
		}
	}

	findings := findingsIn(sight.Output, reviews)
	for _, review := range reviews {
		all = append(all, review.Conditions(c.Cluster, sight, findings[review.Type])...)
	}
	return all
}

// findingsIn returns the first line for each condition. A line that does not start with a type is about an owner's change.
func findingsIn(output string, reviews []lifecycle.Review) map[string]string {
	findings := map[string]string{}
	for line := range strings.Lines(output) {
		name, finding, _ := strings.Cut(line, ": ")
		if !slices.ContainsFunc(reviews, func(s lifecycle.Review) bool { return s.Type == name }) {
			name, finding = lifecycle.OwnersChanges.Type, line
		}
		findings[name] = cmp.Or(findings[name], model.ClipBytes(strings.TrimSpace(finding), maxReviewText))
	}
	return findings
}
