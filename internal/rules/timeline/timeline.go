// Package timeline puts the steps of a task and the work of its nodes on one axis of time. It is pure.
package timeline

import (
	"cmp"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Of returns the timeline of a task. work has all that each node has done, by its name.
func Of(task *model.Task, work map[string][]model.Span, now int64) model.Timeline {
	line := model.Timeline{StartTime: task.QueuedTime, EndTime: cmp.Or(task.EndTime, now), Spans: []model.Span{}}
	for _, s := range task.Steps {
		if s.StartedTime != 0 {
			line.Spans = append(line.Spans, model.Span{Title: s.Operation, State: s.State, StartTime: s.StartedTime, EndTime: cmp.Or(s.EndTime, line.EndTime)})
		}
	}
	var nodes [][]model.Span
	for _, name := range slices.Sorted(maps.Keys(work)) {
		if spans := during(line, name, work[name]); len(spans) > 0 {
			nodes = append(nodes, spans)
		}
	}
	if len(nodes) > model.MaxTimelineNodes { // the task has waited for the last ones
		line.OmittedNodes = len(nodes) - model.MaxTimelineNodes
		slices.SortStableFunc(nodes, func(a, b []model.Span) int { return cmp.Compare(end(a), end(b)) })
		nodes = nodes[line.OmittedNodes:]
	}
	line.Spans = append(line.Spans, slices.Concat(nodes...)...)
	return line
}

// during returns the work that a node has started during the timeline, up to the timeline's end.
func during(line model.Timeline, node string, work []model.Span) []model.Span {
	var spans []model.Span
	for _, s := range work {
		if s.StartTime < line.StartTime || s.StartTime > line.EndTime {
			continue
		}
		if s.EndTime > line.EndTime {
			s.State, s.EndTime = model.TaskStarted, line.EndTime
		}
		s.Node, s.EndTime = node, max(s.EndTime, s.StartTime) // a clock can be set back
		spans = append(spans, s)
	}
	slices.SortStableFunc(spans, func(a, b model.Span) int { return cmp.Compare(a.StartTime, b.StartTime) })
	return spans
}

func end(spans []model.Span) (last int64) {
	for _, s := range spans {
		last = max(last, s.EndTime)
	}
	return last
}
