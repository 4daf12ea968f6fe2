package sets

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

func stale(format string, args ...any) error {
	return model.Errorf(model.CodePlanStale, "the plan is stale: "+format, args...).WithAction("review the changes again, and apply the new plan")
}

// step is one call of Service.Step.
type step struct {
	*Service
	*target
	user User
	spec model.StepSpec
	// previous and unchanged are read before the object is compared, so that a change in between refuses the step.
	previous  applied.Record
	unchanged *preconditions.Match
}

// maxDecisions is how often a step compares an object that changes between the comparison and the operation.
const maxDecisions = 16

// Step starts the next operation of a planned change. If none is left, it records the document as applied.
func (s *Service) Step(ctx context.Context, u User, spec model.StepSpec) (model.StepResult, error) {
	for range maxDecisions {
		if result, err := s.tryStep(ctx, u, spec); !errors.Is(err, model.ErrorOf(model.CodeVersionConflict)) {
			return result, err
		}
	}
	return model.StepResult{}, stale("the object keeps changing")
}

func (s *Service) tryStep(ctx context.Context, u User, spec model.StepSpec) (none model.StepResult, _ error) {
	d, err := read(spec.Document)
	if err := cmp.Or(model.ValidateName("set", spec.Set), err); err != nil {
		return none, err
	}
	st := &step{Service: s, user: u, spec: spec, previous: recordOf(s.Store, d.Key())}
	if spec.Action == model.ActionRelease {
		return none, st.release(ctx)
	}
	if spec.UploadTaskID != "" {
		if st.spec.ObjectID, err = s.uploaded(ctx, spec.UploadTaskID); err != nil {
			return none, err
		}
	}
	st.unchanged = preconditions.Unchanged(s.Store, objects.EntityOf(d.Key().Kind, st.spec.ObjectID))
	if st.target, err = locate(s.view(u), d, st.spec.ObjectID); err != nil {
		return none, err
	}
	if spec.Action == model.ActionDelete {
		return st.delete(ctx)
	}
	if st.Exists() && st.Entity.ID != st.spec.ObjectID {
		return none, stale("%s has been created since", d.Key())
	}
	return st.apply(ctx)
}

// uploaded returns the id of the image that the user has uploaded in a task.
func (s *Service) uploaded(ctx context.Context, taskID string) (string, error) {
	task, err := store.Tasks.Get(s.Store, taskID)
	if err != nil || task.Operation != "CREATE_IMAGE" || task.RequestedBy != tasks.UserOf(ctx) {
		return "", model.Errorf(model.CodeTaskNotFound, "uploadTaskId: you have uploaded no image in task %q", model.Clip(taskID))
	}
	return task.Entity.ID, nil
}

func (st *step) apply(ctx context.Context) (none model.StepResult, _ error) {
	if err := st.compare(manifest.Public(st.document)); err != nil {
		return none, err
	}
	if st.spec.Adopts && st.Exists() {
		if err := st.view(st.user).Require(policy.Delete, st.Entity); err != nil {
			return none, err
		}
		st.record.Creator = st.spec.Set
	}
	if st.spec.UploadTaskID != "" && st.Exists() {
		st.record.Creator, st.record.Unfinished = st.spec.Set, true
		if err := st.Update(ctx, st.recorder(ctx, st.effective, true).put); err != nil {
			return none, err
		}
	}
	op, err := st.Next(st.record.Unfinished)
	switch {
	case err != nil:
		return none, err
	case op != nil:
		return st.start(ctx, op)
	case manages(st.view(st.user), st.Entity) || st.record.Unfinished && st.record.User == tasks.UserOf(ctx):
		err = st.Update(ctx, st.recorder(ctx, st.document, false).put)
	}
	return model.StepResult{ObjectID: st.Entity.ID}, err
}

// delete spares another object of the same name.
func (st *step) delete(ctx context.Context) (model.StepResult, error) {
	if op := st.NextRemoval(); op != nil && st.Entity.ID == st.spec.ObjectID {
		return st.start(ctx, op)
	}
	if st.previous.Object.ID != st.spec.ObjectID {
		return model.StepResult{}, nil
	}
	return model.StepResult{}, st.release(ctx)
}

// release forgets the record, if the user manages it or has just deleted its object. The second case is needed
// because a role on an object is deleted with the object.
func (st *step) release(ctx context.Context) error {
	r := st.previous
	isOwnDeletion := st.spec.Action == model.ActionDelete && r.Unfinished && r.User == tasks.UserOf(ctx)
	if r.ID == "" || !isOwnDeletion && !managesRecord(st.view(st.user), &r) {
		return nil
	}
	return st.Update(ctx, func(tx *store.Tx) error { return store.IgnoreNotFound(applied.Records.Delete(tx, r.ID)) })
}

func (st *step) start(ctx context.Context, op *objects.Operation) (model.StepResult, error) {
	key := st.document.Key()
	result := model.StepResult{Step: &op.PlanStep, ObjectID: st.Entity.ID, Task: op.Running}
	switch {
	case op.Running != nil:
		return result, nil
	case !slices.Contains(st.spec.Approved, op.ID):
		return result, stale("%s has changed, and the next step would be to %s", key, op.Summary)
	case op.Upload != nil:
		return result, nil
	}
	r := st.recorder(ctx, st.effective, true)
	r.creates = op.Creates
	task, err := send(tasks.Guarded(tasks.Guarded(ctx, &preconditions.Request{Match: st.unchanged}), r), st.user, op.Request)
	if err != nil {
		return result, op.Explain(key.Kind, err)
	}
	result.Task, result.ObjectID = task, task.Entity.ID
	return result, nil
}

// send also returns the error of a task that has failed at once.
func send(ctx context.Context, u User, request objects.Request) (*model.Task, error) {
	task, err := u.Send(ctx, request)
	if err != nil {
		return nil, err
	}
	for _, s := range task.Steps {
		if len(s.Errors) > 0 {
			return nil, &s.Errors[0]
		}
	}
	return task, nil
}

func (st *step) recorder(ctx context.Context, d manifest.Document, unfinished bool) recorder {
	r := applied.Record{
		ID: d.Key().Folded(), Object: st.Entity, Document: manifest.Public(d), Unfinished: unfinished,
		Set: st.spec.Set, Creator: st.record.Creator, User: tasks.UserOf(ctx), Time: st.Now(), Origin: st.spec.Origin,
	}
	if r.Origin == (model.Origin{}) && st.previous.Set == r.Set {
		r.Origin = st.previous.Origin
	}
	if tenant := tenantOf(d.Key()); tenant != "" {
		r.TenantID = st.view(st.user).ID(manifest.KindTenant, tenant)
		r.ProjectID = st.view(st.user).ID(manifest.KindProject, manifest.Carry[manifest.InProject](d).Project)
	}
	return recorder{record: r, previous: st.previous.Object}
}
