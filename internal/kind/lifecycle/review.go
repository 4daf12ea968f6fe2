package lifecycle

import (
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Review is a condition that is about no node, and holds up no operation.
type Review struct {
	Type string
	// Sound is the message without a finding, and Reason the reason with one.
	Sound, Reason string
}

// OwnersChanges names what owners have done on purpose, but may have forgotten.
var OwnersChanges = Review{Type: "ConfigurationSound", Sound: "no known setting keeps the cluster from working", Reason: "ChangedByOwner"}

// Conditions returns the condition for a finding, which is "CAUSE; ADVICE" or "". There is none before the first finding.
func (r Review) Conditions(c *Cluster, s Sight, finding string) []model.Condition {
	if finding == "" && model.ConditionOf(c.View.Cluster.Conditions, r.Type).Type == "" {
		return nil
	}

	return c.Observed(r.Type, s, func(string) model.Condition {
		if finding == "" {
			return model.Condition{Type: r.Type, Status: "True", Reason: "Reviewed", Message: r.Sound}
		}

		cause, advice, _ := strings.Cut(finding, "; ")
		return model.Condition{Type: r.Type, Status: "False", Reason: r.Reason, Message: cause, Action: advice}
	})
}
