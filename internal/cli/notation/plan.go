package notation

import (
	"cmp"
	"strings"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/model"
)

// Step says what a step does, and what users notice of it.
func Step(s types.PlanStep) string {
	switch {
	case s.Effect == types.EffectDataLoss:
		return s.Summary + " (LOSS OF DATA)"
	case s.Effect == types.EffectRollingReplacement:
		return s.Summary + " (rolling replacement of " + model.Count(s.Nodes, "node") + ")"
	case s.Effect == types.EffectRestart && s.Nodes > 0:
		return s.Summary + " (rolling restart of up to " + model.Count(s.Nodes, "node") + ")"
	case s.Effect == types.EffectRestart:
		return s.Summary + " (downtime)"
	case s.Effect == types.EffectInPlace && s.ID != "":
		return s.Summary + " (in place)"
	}
	return s.Summary
}

// Losses returns a line for each thing that a request destroys, and for each of the server's notes.
func Losses(losses []types.Loss, notes []string) (lines []string) {
	for _, l := range losses {
		lines = append(lines, "Destroys "+OneLine(l.Text)+".")
	}
	for _, note := range notes {
		lines = append(lines, OneLine(note))
	}
	return lines
}

// Difference returns a line such as "workers: 2 -> 3".
func Difference(d types.Difference) string {
	value := func(text string) string { return cmp.Or(model.ClipBytes(text, 200), "(none)") }
	text := strings.Join(d.Path, ".") + ": " + value(d.From) + " -> " + value(d.To)
	if d.Fixed {
		text += " (cannot change)"
	}
	return OneLine(text)
}

// Remark returns the cause of a problem or a warning, and the next action.
func Remark(r types.Remark) string {
	return OneLine(strings.TrimSuffix(r.Cause.Message+"; "+r.Cause.Action, "; "))
}
