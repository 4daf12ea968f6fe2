package tasks

import (
	"log/slog"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Base holds the store, clock and logger that every part of the controller needs. The store is
// read-only, so reconcilers can write only through their fenced writer.
type Base struct {
	Store store.Source
	Clock func() time.Time
	Log   *slog.Logger
	// Causes keeps the texts of internal errors. It may be nil.
	Causes Explainer
}

// Now returns the time in milliseconds since the Unix epoch, as objects store it.
func (b Base) Now() int64 { return b.Clock().UnixMilli() }

// NewID returns an id that grows with time, so that lists are in order of creation.
func NewID() string { return uuid.Must(uuid.NewV7()).String() }

// NewMeta returns the common fields of a new object.
func (b Base) NewMeta(kind, name string) model.Meta {
	return model.Meta{ID: NewID(), Kind: kind, Name: name, CreatedTime: b.Now()}
}

// NewTask returns a task whose steps are all queued.
func (b Base) NewTask(operation string, entity model.Entity, steps ...string) *model.Task {
	now := b.Now()
	t := &model.Task{
		ID: NewID(), Kind: "task", Operation: operation, Entity: entity,
		State: model.TaskQueued, QueuedTime: now, Steps: make([]model.Step, len(steps)),
	}
	for i, s := range steps {
		t.Steps[i] = model.Step{Sequence: i, Operation: s, State: model.TaskQueued, QueuedTime: now}
	}
	return t
}

// CompletedTask returns the task of an operation that is complete once the
// transaction that records it is committed.
func (b Base) CompletedTask(operation string, entity model.Entity) *model.Task {
	t := b.NewTask(operation, entity, operation)
	End(t, nil, b.Now())
	return t
}

// ChangeOpen changes the unfinished task of an operation on an object, if there is one.
func (b Base) ChangeOpen(tx *store.Tx, entityID, operation string, change func(*model.Task)) error {
	tasks, _, err := store.Tasks.List(tx, store.Query{Index: "open", Value: entityID})
	if err != nil {
		return err
	}
	for _, t := range tasks {
		if t.Operation == operation {
			change(t)
			return store.Tasks.Put(tx, t)
		}
	}
	return nil
}

// EndOpen ends the unfinished task of an operation on an object, if there is one. A nil cause
// means success.
func (b Base) EndOpen(tx *store.Tx, entityID, operation string, cause *model.Error) error {
	return b.ChangeOpen(tx, entityID, operation, func(t *model.Task) { End(t, cause, b.Now()) })
}
