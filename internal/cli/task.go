package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
)

var tasks = resource[types.Task, client.Tasks]{
	noun: "task", short: "Show tasks, and follow or cancel them", example: "ID",
	client: func(c *client.Client) client.Tasks { return c.Tasks },
	ref:    func(t types.Task) ref { return ref{ID: t.ID} },
	columns: []column[types.Task]{
		{"ID", func(t types.Task) string { return t.ID }},
		{"State", func(t types.Task) string { return string(t.State) }},
		{"Operation", func(t types.Task) string { return t.Operation }},
		{"Start Time", func(t types.Task) string { return timeText(t.StartedTime) }},
		{"Duration", func(t types.Task) string { return spanText(t.StartedTime, t.EndTime) }},
	},
	name:  &column[types.Task]{"Requested by", func(t types.Task) string { return t.RequestedBy }},
	state: func(t types.Task) string { return string(t.State) },
	scripted: map[string]func(types.Task) string{
		"Start Time": func(v types.Task) string { return fmt.Sprint(v.StartedTime) },
		"Duration":   func(v types.Task) string { return fmt.Sprint(max(v.EndTime-v.StartedTime, 0)) },
	},
	people: taskListing,
	list:   func(c client.Tasks, ctx context.Context, _ string) ([]types.Task, error) { return c.List(ctx) },
	get:    client.Tasks.Get,
}

var stepColumns = []column[types.Step]{
	{"Step", func(t types.Step) string { return t.Operation }},
	{"State", func(t types.Step) string { return string(t.State) }},
	{"Duration", func(t types.Step) string { return spanText(t.StartedTime, t.EndTime) }},
	{"Progress", func(t types.Step) string { return t.Progress }},
}

// spanText formats the time from start to end. It returns "" if one is missing.
func spanText(start, end int64) string {
	if start == 0 || end == 0 {
		return ""
	}
	return durationText(betweenMillis(start, end))
}

func init() { register(forEveryone, taskCommand) }

func taskCommand(s *session) *cobra.Command {
	return tasks.command(s, taskList(s), taskShow(s), taskMonitor(s), taskCancel(s))
}

func taskList(s *session) *cobra.Command {
	var id, kind, state string
	c := &cobra.Command{
		Use: "list", Short: "List tasks", Args: args(0, 0), Example: "  pleiad task list --state ERROR",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			all, err := api.Tasks.List(ctx, client.Filter{Field: "entityId", Value: id},
				client.Filter{Field: "entityKind", Value: kind}, client.Filter{Field: "state", Value: state})
			if err != nil {
				return err
			}
			if len(all) == 0 && id != "" && uuid.Validate(id) != nil {
				fmt.Fprintln(s.env.Stderr, `Note: --entityId takes an id. For a name, use a command such as "pleiad cluster tasks NAME".`)
			}
			return tasks.printAll(ctx, s, all)
		}),
	}
	taskStateFlag(c, &state)
	c.Flags().StringVarP(&id, "entityId", "e", "", "list only tasks of the object with this `ID`")
	c.Flags().StringVarP(&kind, "entityKind", "k", "", "list only tasks of objects of this `KIND`")
	return c
}

func taskStateFlag(c *cobra.Command, state *string) {
	c.Flags().StringVarP(state, "state", "s", "", "list only tasks in this `STATE`: QUEUED, STARTED, COMPLETED or ERROR")
	must(c.RegisterFlagCompletionFunc("state", cobra.FixedCompletions([]string{
		string(types.TaskQueued), string(types.TaskStarted), string(types.TaskCompleted), string(types.TaskError),
	}, cobra.ShellCompDirectiveNoFileComp)))
}

// findTask returns the task with an id, or with the end of one as lists show it.
func findTask(ctx context.Context, api *client.Client, id string) (*types.Task, error) {
	if !notation.IsShortID(id) {
		return api.Tasks.Get(ctx, id)
	}

	all, err := api.Tasks.List(ctx)
	if err != nil {
		return nil, err
	}

	all = slices.DeleteFunc(all, func(t types.Task) bool { return !strings.EqualFold(notation.ShortID(t.ID), id) })
	switch len(all) {
	case 0:
		return api.Tasks.Get(ctx, id) // for the server's refusal
	case 1:
		return &all[0], nil
	}
	return nil, fmt.Errorf("the ids of %d tasks end with %s; use a whole one: %s", len(all), id, joined(all, ", ", func(t types.Task) string { return t.ID }))
}

// taskShow shows a task with its steps and, if it failed, the errors with their logs.
func taskShow(s *session) *cobra.Command {
	var timeline bool
	c := &cobra.Command{
		Use: "show ID", Short: "Show a task and its steps", Args: args(1, 1),
		Example: "  pleiad task show 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}
			if timeline {
				return showTimeline(ctx, s.out, api, t.ID)
			}
			if s.out.format == formatBare {
				return printScriptedTask(s.out.w, t)
			}
			if s.out.format.structured() {
				return s.out.printDocument(t)
			}
			entity := column[types.Task]{"Entity", func(t types.Task) string { return entityText(t) }}
			if err := printObject(s.out, append([]column[types.Task]{entity, *tasks.name}, tasks.columns...), *t); err != nil {
				return err
			}
			s.out.say("")
			if err := printTable(s.out, stepColumns, t.Steps); err != nil {
				return err
			}
			if t.State == types.TaskError {
				for _, cause := range newTaskError(*t).causes {
					s.out.say("")
					writeError(s.out.w, cause.Code, cause.Message, s.linkManual(cause.Action))
					writeLogs(s.out.w, &cause)
				}
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&timeline, "timeline", false, "show when each step ran, and what each node did")
	return c
}

func taskMonitor(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "monitor ID", Short: "Follow a task until it ends", Args: args(1, 1),
		Example: "  pleiad task monitor 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}
			return s.tasks.finish(ctx, t, t.Entity.Kind+" "+t.Entity.ID)
		}),
	}
}

func taskCancel(s *session) *cobra.Command {
	var noWait bool
	c := &cobra.Command{
		Use: "cancel ID", Short: "Cancel a running task", Args: args(1, 1),
		Long: `Cancel a running task, and wait until its work is undone. A resize returns to the previous
size, an upgrade stops, and the evacuation of a host ends. Canceling the creation of a cluster,
VM, disk or backup deletes it. Deletions and restores cannot be canceled.`,
		Example: "  pleiad task cancel 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}

			cancel := destructive{send: func(api *client.Client) (*types.Task, error) { return api.Tasks.Cancel(ctx, t.ID) }}
			if effect, refusal := operation.CancelEffect(convert.To[*model.Task](t)); refusal == nil { // otherwise the server says why not
				if err := cancel.showLosses(ctx, s, api); err != nil {
					return err
				}
				if err := s.prompt.confirm(fmt.Sprintf("cancel %s of %s and %s", t.Operation, entityText(*t), effect)); err != nil {
					return err
				}
			}
			undo, err := cancel.send(api)
			switch {
			case err != nil:
				return err
			case !noWait:
				return s.tasks.finish(ctx, undo, entityText(*undo))
			case s.out.format != formatTable:
				return s.out.printTask(*undo)
			}
			s.out.say("Canceled task %s. Follow the cleanup with \"pleiad task monitor %s\"", t.ID, undo.ID)
			return nil
		}),
	}
	c.Flags().BoolVar(&noWait, "no-wait", false, "return before the work is undone")
	return c
}
