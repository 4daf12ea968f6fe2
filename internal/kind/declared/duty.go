package declared

import (
	"strings"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	observeDuty = "duty"
	dutyEvery   = 5 // seconds
)

// dutyObservations let a member say what it does.
func (r *role) dutyObservations(n *node, in scope) []plan.Observation {
	if r.Duty == nil || !n.Member {
		return nil
	}
	return []plan.Observation{{ID: observeDuty, IntervalSeconds: dutyEvery, Argv: r.Duty.exec(in)}}
}

// dutyOf returns "" unless a node reports a valid duty now.
func dutyOf(n *node) string {
	duty := strings.TrimSpace(n.Look(observeDuty).Output)
	if n.Health.Gone() || !dutyFormat.pattern.MatchString(duty) {
		return ""
	}
	return duty
}
