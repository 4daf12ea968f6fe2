package applied

import (
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Condition returns model.ConditionMatchesFiles for the record's object.
func (r *Record) Condition() model.Condition {
	c := model.Condition{Type: model.ConditionMatchesFiles, Time: max(r.Time, r.Drift.Time)}
	switch {
	case r.Unfinished:
		c.Status, c.Reason = "Unknown", "Applying"
		c.Message = fmt.Sprintf("the set %s is being applied by %s", r.Set, r.User)
		c.Action = "if that has stopped, apply the files again"
	case len(r.Drift.Changes) == 0:
		c.Status, c.Reason = "True", "Applied"
		c.Message = fmt.Sprintf("applied from the set %s by %s", r.Set, r.User)
	default:
		c.Status, c.Reason = "False", "Changed"
		if r.Drift.Gone {
			c.Reason = "Gone"
		}
		c.Message = fmt.Sprintf("it differs from the files of the set %s: %s", r.Set, r.Drift.text())
		c.Action = "apply the files to undo that, or edit them first to keep it"
	}
	return c
}

func (d Drift) text() string {
	const shown = 5
	var parts []string
	for _, c := range d.Changes[:min(shown, len(d.Changes))] {
		parts = append(parts, c.String())
	}
	if len(d.Changes) > shown {
		parts = append(parts, "and more")
	}
	return strings.Join(parts, "; ")
}

func (c Change) String() string {
	if len(c.Users) == 0 {
		return c.Text
	}
	return c.Text + " (by " + strings.Join(c.Users, " or ") + ")"
}
