package timeline

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func span(node, title string, state model.TaskState, start, end int64) model.Span {
	return model.Span{Node: node, Title: title, State: state, StartTime: start, EndTime: end}
}

func TestOnlyTheTimeOfTheTaskCounts(t *testing.T) {
	const done, open = model.TaskCompleted, model.TaskStarted
	task := &model.Task{QueuedTime: 100, EndTime: 200, Steps: []model.Step{
		{Operation: "FIRST", State: done, StartedTime: 100, EndTime: 120},
		{Operation: "ABANDONED", State: open, StartedTime: 120},
		{Operation: "NEVER", State: model.TaskQueued},
	}}
	got := Of(task, map[string][]model.Span{
		"b": {span("", "too long", done, 190, 300), span("", "clock set back", done, 150, 3)},
		"a": {span("", "before", done, 10, 20), span("", "within", done, 160, 170), span("", "after", done, 201, 202)},
	}, 999)
	want := model.Timeline{StartTime: 100, EndTime: 200, Spans: []model.Span{
		span("", "FIRST", done, 100, 120), span("", "ABANDONED", open, 120, 200),
		span("a", "within", done, 160, 170),
		span("b", "clock set back", done, 150, 150), span("b", "too long", open, 190, 200),
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestLargeClustersShowTheirLastNodes(t *testing.T) {
	work := map[string][]model.Span{"idle": nil}
	for i := range int64(model.MaxTimelineNodes + 7) {
		work[fmt.Sprint(i)] = []model.Span{{StartTime: 1, EndTime: 10 + i}}
	}
	got := Of(&model.Task{QueuedTime: 1}, work, 999)
	if got.EndTime != 999 || got.OmittedNodes != 7 || len(got.Spans) != model.MaxTimelineNodes || got.Spans[0].Node != "7" {
		t.Errorf("got %+v, want all but the first 7 nodes, up to the present", got)
	}
}
