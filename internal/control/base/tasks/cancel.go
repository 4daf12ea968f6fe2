package tasks

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/operation"
	"github.com/pleiad/pleiad/internal/store"
)

// Canceling returns a writer whose first commit also cancels a task, and fails if that task has
// ended. An operation that undoes a task's work uses it, so that it never undoes a task that has
// just completed. The writer is for one goroutine.
func (b Base) Canceling(w Writer, taskID string) Writer {
	return &cancelingWriter{base: b, writer: w, taskID: taskID}
}

type cancelingWriter struct {
	base      Base
	writer    Writer
	taskID    string
	committed bool
}

func (w *cancelingWriter) Update(ctx context.Context, fn func(*store.Tx) error) error {
	return w.update(ctx, w.writer.Update, fn)
}

func (w *cancelingWriter) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	return w.update(ctx, w.writer.UpdateLedgers, fn)
}

func (w *cancelingWriter) update(ctx context.Context, commit func(context.Context, func(*store.Tx) error) error, fn func(*store.Tx) error) error {
	if w.committed {
		return commit(ctx, fn)
	}
	cause := model.Errorf(model.CodeTaskCanceled, "the task was canceled")
	if user, _ := ctx.Value(userKey{}).(string); user != "" {
		cause.Message += " by " + user
	}
	err := commit(ctx, func(tx *store.Tx) error {
		t, err := store.Lookup(tx, store.Tasks, w.taskID, model.CodeTaskNotFound)
		if err != nil {
			return err
		}
		if _, err := operation.CancelEffect(t); err != nil {
			return err
		}
		End(t, cause, w.base.Now())
		if err := store.Tasks.Put(tx, t); err != nil {
			return err
		}
		return fn(tx)
	})
	w.committed = err == nil
	return err
}
