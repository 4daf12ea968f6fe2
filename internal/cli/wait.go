package cli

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

var errInterrupted = errors.New("interrupted")

// taskWaiter waits for the server's tasks and reports their progress and results.
type taskWaiter struct {
	conn     *connection
	out      *printer
	progress *progressDisplay
	log      *commandLog
}

// finish waits for a task and prints its result.
func (w *taskWaiter) finish(ctx context.Context, task *types.Task, label string) error {
	done, err := w.follow(ctx, *task, label)
	if err != nil {
		return err
	}

	defer sayUndo(w.out, done, label)
	return w.out.printTask(done)
}

// follow waits until a task has ended and shows its progress. If the task failed, the
// error is a *taskError. An interrupt stops the waiting but not the task.
func (w *taskWaiter) follow(ctx context.Context, task types.Task, label string) (types.Task, error) {
	var err error
	if !task.State.Finished() {
		task, err = w.watch(ctx, task, label)
	}
	w.progress.showWarnings(task)
	if err == nil && task.State == types.TaskError {
		err = newTaskError(task)
	}
	return task, err
}

// watch shows the progress of a task until it has ended, and returns its last known state.
func (w *taskWaiter) watch(ctx context.Context, task types.Task, label string) (types.Task, error) {
	api, err := w.conn.api()
	if err != nil {
		return task, err
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	show, done := w.progress.showTask(task, label)
	defer done()
	err = api.Tasks.Follow(ctx, task.ID, func(t types.Task) error {
		task = t
		show(t)
		w.log.logger().Info("task", "id", t.ID, "operation", t.Operation, "state", t.State, "entity", t.Entity.ID)
		return nil
	})
	if err == nil || task.State.Finished() {
		return task, nil
	}
	if ctx.Err() != nil {
		err = errInterrupted
	}
	next := fmt.Sprintf(`follow it with "pleiad task monitor %s"`, task.ID)
	if _, refusal := operation.CancelEffect(convert.To[*model.Task](task)); refusal == nil {
		next += fmt.Sprintf(` or cancel it with "pleiad task cancel %s"`, task.ID)
	}
	return task, fmt.Errorf("%w; the task is still running, %s", err, next)
}
