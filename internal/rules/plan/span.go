package plan

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Spans returns when a node has run each of the steps. Those that still run end at now. It works on a nil Report.
func (r *Report) Spans(steps []Step, now int64) []model.Span {
	var spans []model.Span
	for _, s := range steps {
		result := r.Result(s.ID)
		if result == nil || result.Hash != s.Hash() {
			continue
		}
		span := model.Span{Title: cmp.Or(s.Title, s.ID), StartTime: result.Started, EndTime: result.Ended}
		switch result.State {
		case StepDone:
			span.State = model.TaskCompleted
		case StepFailed:
			span.State = model.TaskError
		default:
			span.State, span.EndTime = model.TaskStarted, now
		}
		if result.Attempts > 1 {
			span.Attempts = result.Attempts
		}
		spans = append(spans, span)
	}
	return spans
}

// DroppedBy returns the steps that the next plan removes or changes. A node forgets their results.
func (p Plan) DroppedBy(next Plan) []Step {
	return slices.DeleteFunc(slices.Clone(p.Steps), func(s Step) bool {
		return slices.ContainsFunc(next.Steps, func(n Step) bool {
			return n.ID == s.ID && (reflect.DeepEqual(n, s) || n.Hash() == s.Hash()) // hashing is the slower test
		})
	})
}
