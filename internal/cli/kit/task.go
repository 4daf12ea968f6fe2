package kit

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

var Tasks = Resource[types.Task, client.Tasks]{
	Noun: "task", Short: "Show tasks, and follow or cancel them", Example: "ID",
	Client: func(c *client.Client) client.Tasks { return c.Tasks },
	Ref:    func(t types.Task) Ref { return Ref{ID: t.ID} },
	Columns: []Column[types.Task]{
		{"ID", func(t types.Task) string { return t.ID }},
		{"State", func(t types.Task) string { return string(t.State) }},
		{"Operation", func(t types.Task) string { return t.Operation }},
		{"Start Time", func(t types.Task) string { return TimeText(t.StartedTime) }},
		{"Duration", func(t types.Task) string { return SpanText(t.StartedTime, t.EndTime) }},
	},
	Name:  &Column[types.Task]{"Requested by", func(t types.Task) string { return t.RequestedBy }},
	State: func(t types.Task) string { return string(t.State) },
	Scripted: map[string]func(types.Task) string{
		"Start Time": func(v types.Task) string { return fmt.Sprint(v.StartedTime) },
		"Duration":   func(v types.Task) string { return fmt.Sprint(max(v.EndTime-v.StartedTime, 0)) },
	},
	People: taskListing,
	List:   func(c client.Tasks, ctx context.Context, _ string) ([]types.Task, error) { return c.List(ctx) },
	Get:    client.Tasks.Get,
}

// SpanText formats the time from start to end. It returns "" if one is missing.
func SpanText(start, end int64) string {
	if start == 0 || end == 0 {
		return ""
	}
	return DurationText(BetweenMillis(start, end))
}

func TaskStateFlag(c *cobra.Command, state *string) {
	c.Flags().StringVarP(state, "state", "s", "", "list only tasks in this `STATE`: QUEUED, STARTED, COMPLETED or ERROR")
	Must(c.RegisterFlagCompletionFunc("state", cobra.FixedCompletions([]string{
		string(types.TaskQueued), string(types.TaskStarted), string(types.TaskCompleted), string(types.TaskError),
	}, cobra.ShellCompDirectiveNoFileComp)))
}

var taskListing = Listing[types.Task]{
	Columns: func(*Directory) []Column[types.Task] {
		return []Column[types.Task]{
			{"Task", func(t types.Task) string { return notation.ShortID(t.ID) }},
			{"Operation", func(t types.Task) string { return t.Operation }},
			{"Object", func(t types.Task) string { return cmp.Or(t.EntityName, t.Entity.Kind) }},
			{"State", func(t types.Task) string { return string(t.State) }},
			{"Age", func(t types.Task) string { return AgeText(t.QueuedTime) }},
			{"Duration", func(t types.Task) string { return SpanText(t.StartedTime, t.EndTime) }},
			{"Requested by", func(t types.Task) string { return t.RequestedBy }},
			{"Error", failureText},
		}
	},
	Order: func(a, b types.Task) int { return cmp.Compare(b.QueuedTime, a.QueuedTime) },
	limit: 30, identifies: true,
}

// failureText returns the first error of a task, or "".
func failureText(t types.Task) string {
	if causes := NewTaskError(t).Causes; len(causes) > 0 {
		return causes[0].Message
	}
	return ""
}
