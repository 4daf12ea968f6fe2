package audit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Failures records the failure of each task that a user requested. The request's own entry says
// only that the task has started. The ids of this noun are those of tasks.
type Failures struct {
	*Recorder
}

// failureWindow is how long after its end a task is recorded. Without it, every restart would
// bring back the entries that were pruned before their tasks.
const failureWindow = 24 * time.Hour

// Name implements reconcile.Noun.
func (Failures) Name() string { return "failed-task" }

// Place implements reconcile.Noun.
func (Failures) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (f Failures) IDs() (ids []string, err error) {
	all, _, err := store.Tasks.List(f.Store, store.Query{})
	for _, t := range all {
		if f.applies(t) {
			ids = append(ids, t.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (f Failures) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Tasks, func(e store.Event[model.Task]) {
		if e.New != nil && f.applies(e.New) {
			w.Wake(e.ID)
		}
	})
}

func (f Failures) applies(t *model.Task) bool {
	return t.State == model.TaskError && t.RequestedBy != "" && f.Now()-t.EndTime < failureWindow.Milliseconds()
}

// Reconcile implements reconcile.Noun. It needs no fence, because all replicas derive the same id
// for the entry.
func (f Failures) Reconcile(ctx context.Context, _ *reconcile.Writer, id string) (time.Duration, error) {
	t, err := store.Tasks.Get(f.Store, id)
	if err != nil || !f.applies(t) {
		return 0, store.IgnoreNotFound(err)
	}
	e := failureOf(t)
	if _, err := store.AuditEntries.Get(f.Store, e.ID); !errors.Is(err, store.ErrNotFound) {
		return 0, err
	}
	e.Replica = f.Replica
	return 0, f.Record(ctx, e)
}

func failureOf(t *model.Task) model.AuditEntry {
	code := model.CodeInternalError
	for _, s := range t.Steps {
		if len(s.Errors) > 0 {
			code = s.Errors[0].Code
			break
		}
	}
	// Like all ids, it starts with its time, which keeps the log in order.
	id := fmt.Sprintf("%08x-%04x%s", t.EndTime>>16, t.EndTime&0xffff, uuid.NewSHA1(uuid.Nil, []byte(t.ID)).String()[13:])
	return model.AuditEntry{
		Meta: model.Meta{ID: id, Kind: noun, CreatedTime: t.EndTime},
		User: t.RequestedBy, Operation: "taskFailed", Object: t.Entity, Detail: t.Operation, Status: code.Status(), Error: code, TaskID: t.ID,
	}
}
