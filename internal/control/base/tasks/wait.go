package tasks

import (
	"context"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Run starts a task and waits for its result. If another task is in the way, Run waits for that
// one and calls start again. start returns no task if there is nothing to do.
func Run(ctx context.Context, from store.Source, start func() (*model.Task, error)) error {
	finished := func(t *model.Task) bool { return t.State.Finished() }
	task, err := start()
	for other := blocker(err); other != ""; other = blocker(err) {
		if _, err := Await(ctx, from, store.Tasks, other, finished); err != nil {
			return err
		}
		task, err = start()
	}
	if err != nil || task == nil {
		return err
	}
	if task, err = Await(ctx, from, store.Tasks, task.ID, finished); task == nil {
		return err
	}
	for _, step := range task.Steps {
		if len(step.Errors) > 0 {
			return &step.Errors[0]
		}
	}
	return nil
}

// blocker returns the id of the task that caused an error, or "".
func blocker(err error) string {
	if e := model.AsError(err); e.Code == model.CodeConcurrentTask {
		return e.Data["task"]
	}
	return ""
}

// Await returns an object once it meets a condition, or nil once it is gone.
func Await[T any](ctx context.Context, from store.Source, c *store.Collection[T], id string, done func(*T) bool) (*T, error) {
	if yield, ok := ctx.Value(yieldKey{}).(func()); ok {
		return poll(ctx, from, c, id, done, yield)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	changes := c.Watch(ctx, from, store.WatchOptions{ID: id})
	if v, err := c.Get(from, id); err != nil || done(v) {
		return v, store.IgnoreNotFound(err)
	}
	for e := range changes {
		if e.New == nil || done(e.New) {
			return e.New, nil
		}
	}
	return nil, errInProgress(id)
}

func errInProgress(id string) error {
	return model.Errorf(model.CodeConcurrentTask, "the operation is still in progress").With("id", id).WithAction("repeat the request")
}

type yieldKey struct{}

// WithYield makes Await call yield between two looks at the store, instead of watching it.
// The simulation can then decide when a caller continues.
func WithYield(ctx context.Context, yield func()) context.Context {
	return context.WithValue(ctx, yieldKey{}, yield)
}

func poll[T any](ctx context.Context, from store.Source, c *store.Collection[T], id string, done func(*T) bool, yield func()) (*T, error) {
	for {
		if v, err := c.Get(from, id); err != nil || done(v) {
			return v, store.IgnoreNotFound(err)
		}

		yield()
		if ctx.Err() != nil {
			return nil, errInProgress(id)
		}
	}
}

// UntilGone is the condition for Await that no object meets.
func UntilGone[T any](*T) bool { return false }
