package systemcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

// timelineWidth is the number of characters that stand for the whole time of a task.
const timelineWidth = 30

var scriptedSpanColumns = []kit.Column[types.Span]{
	{"Node", func(s types.Span) string { return cmp.Or(s.Node, "-") }},
	{"State", func(s types.Span) string { return string(s.State) }},
	{"Start", func(s types.Span) string { return fmt.Sprint(s.StartTime) }},
	{"End", func(s types.Span) string { return fmt.Sprint(s.EndTime) }},
	{"Title", func(s types.Span) string { return s.Title }},
}

func showTimeline(ctx context.Context, out *kit.Printer, api *client.Client, taskID string) error {
	line, err := api.Tasks.Timeline(ctx, taskID)
	switch {
	case err != nil:
		return err
	case out.Format.Structured():
		return out.PrintDocument(line)
	case out.Format == kit.FormatBare:
		return kit.PrintList(out, scriptedSpanColumns, line.Spans, nil)
	}
	out.Say("%7s %7s  0s%*s", "Start", "Took", timelineWidth-len("0s"), kit.SpanText(line.StartTime, line.EndTime))
	node := ""
	for _, s := range line.Spans {
		if s.Node != node {
			node = s.Node
			out.Say("\n%s", kit.OneLine(node))
		}
		out.Say("%7s %7s  %s  %s", kit.SpanText(line.StartTime, s.StartTime), kit.SpanText(s.StartTime, s.EndTime), spanBar(line, s), spanTitle(s))
	}
	if line.OmittedNodes > 0 {
		out.Say("\nNot shown: %s that finished earlier.", model.Count(line.OmittedNodes, "node"))
	}
	return nil
}

// spanBar draws a span's place in the timeline, with at least one character.
func spanBar(line *types.Timeline, s types.Span) string {
	place := func(at int64) int {
		return int(min(max((at-line.StartTime)*timelineWidth/max(line.EndTime-line.StartTime, 1), 0), timelineWidth))
	}
	from := min(place(s.StartTime), timelineWidth-1)
	to := max(place(s.EndTime), from+1)
	return strings.Repeat(".", from) + strings.Repeat("#", to-from) + strings.Repeat(".", timelineWidth-to)
}

func spanTitle(s types.Span) string {
	title := kit.OneLine(s.Title)
	if s.Attempts > 0 {
		title += fmt.Sprintf(", attempt %d", s.Attempts)
	}
	return title + map[types.TaskState]string{types.TaskError: " (failed)", types.TaskStarted: " (not finished)"}[s.State]
}
