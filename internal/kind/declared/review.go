package declared

import (
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// The script review finds what owners have done on purpose, but may have forgotten, such as pausing a
// scheduler. Pleiad names it, and leaves it as it is.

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

// reviewConditions has the script's first finding. There is no condition if there has never been one.
func reviewConditions(c *cluster) []model.Condition {
	sight := c.Control.Look(observeReview)
	if c.Control.Up() && c.roleOf(c.Control.Leader).Review == nil { // the cluster has gone back to an older image
		sight = lifecycle.Sight{}
	}
	first, _, _ := strings.Cut(strings.TrimSpace(sight.Output), "\n")
	if first == "" && model.ConditionOf(c.View.Cluster.Conditions, conditionReview).Type == "" {
		return nil
	}
	return c.Observed(conditionReview, sight, func(string) model.Condition {
		if first == "" {
			return model.Condition{Type: conditionReview, Status: "True", Reason: "Reviewed", Message: "no known setting keeps the cluster from working"}
		}
		cause, advice, _ := strings.Cut(model.ClipBytes(first, maxReviewText), "; ")
		return model.Condition{Type: conditionReview, Status: "False", Reason: "ChangedByOwner", Message: cause, Action: advice}
	})
}
