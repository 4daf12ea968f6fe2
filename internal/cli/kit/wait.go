package kit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
)

var ErrInterrupted = errors.New("interrupted")

// TaskWaiter waits for the server's tasks and reports their progress and results.
type TaskWaiter struct {
	conn     *connection
	Out      *Printer
	Progress *ProgressDisplay
	log      *commandLog
}

// Finish waits for a task and prints its result.
func (w *TaskWaiter) Finish(ctx context.Context, task *types.Task, label string) error {
	done, err := w.Follow(ctx, *task, label)
	if err != nil {
		return err
	}

	defer sayUndo(w.Out, done, label)
	return w.Out.PrintTask(done)
}

// Follow waits until a task has ended and shows its progress. If the task failed, the
// error is a *TaskError. An interrupt stops the waiting but not the task.
func (w *TaskWaiter) Follow(ctx context.Context, task types.Task, label string) (types.Task, error) {
	var err error
	if !task.State.Finished() {
		task, err = w.Watch(ctx, task, label)
	}
	w.Progress.showWarnings(task)
	if err == nil && task.State == types.TaskError {
		err = NewTaskError(task)
	}
	return task, err
}

// Watch shows the progress of a task until it has ended, and returns its last known state.
func (w *TaskWaiter) Watch(ctx context.Context, task types.Task, label string) (types.Task, error) {
	api, err := w.conn.API()
	if err != nil {
		return task, err
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	show, done := w.Progress.showTask(task, label)
	defer done()
	err = api.Tasks.Follow(ctx, task.ID, func(t types.Task) error {
		task = t
		show(t)
		w.log.Logger().Info("task", "id", t.ID, "operation", t.Operation, "state", t.State, "entity", t.Entity.ID)
		return nil
	})
	if err == nil || task.State.Finished() {
		return task, nil
	}
	if ctx.Err() != nil {
		err = ErrInterrupted
	}
	next := fmt.Sprintf(`follow it with "pleiad task monitor %s"`, task.ID)
	if _, refusal := operation.CancelEffect(convert.To[*model.Task](task)); refusal == nil {
		next += fmt.Sprintf(` or cancel it with "pleiad task cancel %s"`, task.ID)
	}
	return task, fmt.Errorf("%w; the task is still running, %s", err, next)
}

// LeaveRunning says how to follow a task.
func LeaveRunning(s *Session, task *types.Task, doing string) error {
	if s.Out.Format != FormatTable {
		return s.Out.PrintTask(*task)
	}
	s.Out.Say("%s. Follow it with \"pleiad task monitor %s\"", doing, task.ID)
	return nil
}
