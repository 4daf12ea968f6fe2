package systemcmd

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
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
)

var stepColumns = []kit.Column[types.Step]{
	{"Step", func(t types.Step) string { return t.Operation }},
	{"State", func(t types.Step) string { return string(t.State) }},
	{"Duration", func(t types.Step) string { return kit.SpanText(t.StartedTime, t.EndTime) }},
	{"Progress", func(t types.Step) string { return t.Progress }},
}

func init() { kit.Register(kit.ForEveryone, taskCommand) }

func taskCommand(s *kit.Session) *cobra.Command {
	return kit.Tasks.Command(s, taskList(s), taskShow(s), taskMonitor(s), taskCancel(s))
}

func taskList(s *kit.Session) *cobra.Command {
	var id, kind, state string
	c := &cobra.Command{
		Use: "list", Short: "List tasks", Args: kit.Args(0, 0), Example: "  pleiad task list --state ERROR",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			all, err := api.Tasks.List(ctx, client.Filter{Field: "entityId", Value: id},
				client.Filter{Field: "entityKind", Value: kind}, client.Filter{Field: "state", Value: state})
			if err != nil {
				return err
			}
			if len(all) == 0 && id != "" && uuid.Validate(id) != nil {
				_, _ = fmt.Fprintln(s.Env.Stderr, `Note: --entityId takes an id. For a name, use a command such as "pleiad cluster tasks NAME".`)
			}
			return kit.Tasks.PrintAll(ctx, s, all)
		}),
	}
	kit.TaskStateFlag(c, &state)
	c.Flags().StringVarP(&id, "entityId", "e", "", "list only tasks of the object with this `ID`")
	c.Flags().StringVarP(&kind, "entityKind", "k", "", "list only tasks of objects of this `KIND`")
	return c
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
	return nil, fmt.Errorf("the ids of %d tasks end with %s; use a whole one: %s", len(all), id, kit.Joined(all, ", ", func(t types.Task) string { return t.ID }))
}

// taskShow shows a task with its steps and, if it failed, the errors with their logs.
func taskShow(s *kit.Session) *cobra.Command {
	var timeline bool
	c := &cobra.Command{
		Use: "show ID", Short: "Show a task and its steps", Args: kit.Args(1, 1),
		Example: "  pleiad task show 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}
			if timeline {
				return showTimeline(ctx, s.Out, api, t.ID)
			}
			if s.Out.Format == kit.FormatBare {
				return kit.PrintScriptedTask(s.Out.W, t)
			}
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(t)
			}
			entity := kit.Column[types.Task]{"Entity", func(t types.Task) string { return kit.EntityText(t) }}
			columns := append([]kit.Column[types.Task]{entity, *kit.Tasks.Name}, kit.Tasks.Columns...)
			if err := kit.PrintObject(s.Out, columns, *t); err != nil {
				return err
			}
			s.Out.Say("")
			if err := kit.PrintTable(s.Out, stepColumns, t.Steps); err != nil {
				return err
			}
			if t.State == types.TaskError {
				for _, cause := range kit.NewTaskError(*t).Causes {
					s.Out.Say("")
					kit.WriteError(s.Out.W, cause.Code, cause.Message, s.LinkManual(cause.Action))
					kit.WriteLogs(s.Out.W, &cause)
				}
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&timeline, "timeline", false, "show when each step ran, and what each node did")
	return c
}

func taskMonitor(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "monitor ID", Short: "Follow a task until it ends", Args: kit.Args(1, 1),
		Example: "  pleiad task monitor 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}
			return s.Tasks.Finish(ctx, t, t.Entity.Kind+" "+t.Entity.ID)
		}),
	}
}

func taskCancel(s *kit.Session) *cobra.Command {
	var noWait bool
	c := &cobra.Command{
		Use: "cancel ID", Short: "Cancel a running task", Args: kit.Args(1, 1),
		Long: `Cancel a running task, and wait until its work is undone. A resize returns to the previous
size, an upgrade stops, and the evacuation of a host ends. Canceling the creation of a cluster,
VM, disk or backup deletes it. Deletions and restores cannot be canceled.`,
		Example: "  pleiad task cancel 019a3f6e-7c21-7b54-9d08-5e1f2a6c4b90",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			t, err := findTask(ctx, api, args[0])
			if err != nil {
				return err
			}

			cancel := kit.Destructive{Send: func(api *client.Client) (*types.Task, error) { return api.Tasks.Cancel(ctx, t.ID) }}
			if effect, refusal := operation.CancelEffect(convert.To[*model.Task](t)); refusal == nil { // otherwise the server says why not
				if err := cancel.ShowLosses(ctx, s, api); err != nil {
					return err
				}
				if err := s.Prompt.Confirm(fmt.Sprintf("cancel %s of %s and %s", t.Operation, kit.EntityText(*t), effect)); err != nil {
					return err
				}
			}
			undo, err := cancel.Send(api)
			switch {
			case err != nil:
				return err
			case !noWait:
				return s.Tasks.Finish(ctx, undo, kit.EntityText(*undo))
			case s.Out.Format != kit.FormatTable:
				return s.Out.PrintTask(*undo)
			}
			s.Out.Say("Canceled task %s. Follow the cleanup with \"pleiad task monitor %s\"", t.ID, undo.ID)
			return nil
		}),
	}
	c.Flags().BoolVar(&noWait, "no-wait", false, "return before the work is undone")
	return c
}
