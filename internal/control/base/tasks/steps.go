package tasks

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// HasOpenStep reports whether a task has an unfinished step with that operation.
func HasOpenStep(t *model.Task, operation string) bool {
	return slices.ContainsFunc(t.Steps, func(s model.Step) bool { return s.Operation == operation && s.State != model.TaskCompleted })
}

// AddNextStep inserts a step before the first one that is not completed, unless the task has it.
func AddNextStep(t *model.Task, operation string) {
	if HasOpenStep(t, operation) {
		return
	}

	at := max(0, slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.State != model.TaskCompleted }))
	t.Steps = slices.Insert(t.Steps, at, model.Step{Operation: operation, State: model.TaskQueued, QueuedTime: t.QueuedTime})
	for i := range t.Steps {
		t.Steps[i].Sequence = i
	}
}

// CurrentStep returns the operation of the first step that is not completed.
func CurrentStep(t *model.Task) string {
	for _, s := range t.Steps {
		if s.State != model.TaskCompleted {
			return s.Operation
		}
	}
	return ""
}

// SetStep moves a step to a state and reports whether anything changed. A
// completed step does not change any more; one that failed may be retried.
func SetStep(t *model.Task, operation string, state model.TaskState, progress string, cause *model.Error, now int64) bool {
	i := slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.Operation == operation })
	if i < 0 {
		return false
	}
	s := &t.Steps[i]
	if s.State == model.TaskCompleted || (s.State == state && s.Progress == progress && state != model.TaskError) {
		return false
	}
	if state != model.TaskQueued && s.StartedTime == 0 {
		s.StartedTime = now
	}
	s.State, s.Progress, s.EndTime, s.Errors = state, progress, 0, nil
	if state.Finished() {
		s.EndTime = now
	}
	if cause != nil {
		s.Errors = []model.Error{*cause}
	}
	if t.State == model.TaskQueued && state != model.TaskQueued {
		t.State, t.StartedTime = model.TaskStarted, now
	}
	return true
}

// Finish ends a task: completed if all of its steps are, failed otherwise.
func Finish(t *model.Task, now int64) {
	if t.State.Finished() {
		return
	}
	if t.StartedTime == 0 {
		t.StartedTime = now
	}
	t.State, t.EndTime = model.TaskCompleted, now
	for _, s := range t.Steps {
		if s.State != model.TaskCompleted {
			t.State = model.TaskError
		}
	}
}

// End completes all steps of a task or, if cause is not nil, fails the task at its current
// step.
func End(t *model.Task, cause *model.Error, now int64) {
	if cause != nil {
		Fail(t, CurrentStep(t), cause, now)
		return
	}
	for _, s := range t.Steps {
		SetStep(t, s.Operation, model.TaskCompleted, s.Progress, nil, now)
	}
	Finish(t, now)
}

// Fail marks a task as failed and records the cause in the given step. A task can outlast its steps, and
// CurrentStep is then "". The last step gets the cause in that case.
func Fail(t *model.Task, operation string, cause *model.Error, now int64) {
	if operation == "" && len(t.Steps) > 0 {
		last := &t.Steps[len(t.Steps)-1]
		last.State, operation = model.TaskStarted, last.Operation
	}

	SetStep(t, operation, model.TaskError, "", cause, now)
	t.State, t.EndTime = model.TaskError, now
	if t.StartedTime == 0 {
		t.StartedTime = now
	}
}

// EndByID calls End on a stored task, unless the task was deleted or has already ended.
func EndByID(tx *store.Tx, id string, cause *model.Error, now int64) error {
	t, err := store.Tasks.Get(tx, id)
	if err != nil || t.State.Finished() {
		return store.IgnoreNotFound(err)
	}
	End(t, cause, now)
	return store.Tasks.Put(tx, t)
}

// SetFormerProject is like SetProject, for the task of an object that can outlive its project.
func SetFormerProject(r store.Reader, t *model.Task, projectID string) error {
	if err := SetProject(r, t, projectID); !errors.Is(err, model.ErrorOf(model.CodeProjectNotFound)) {
		return err
	}
	return nil
}

// SetProject makes a task visible in a project and its tenant.
func SetProject(r store.Reader, t *model.Task, projectID string) error {
	p, err := store.Lookup(r, store.Projects, projectID, model.CodeProjectNotFound)
	if err == nil {
		t.ProjectID, t.TenantID = p.ID, p.TenantID
	}
	return err
}
