package client

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/pleiad/pleiad/client/types"
)

// Apply carries out a plan.
type Apply struct {
	Set  types.FileSet
	Plan *types.FilePlan
	// Upload calls Images.Create for the set's document with an index. Only a plan with images needs it.
	Upload func(ctx context.Context, document int) (*types.Task, error)
	// Progress, if set, gets each state of each step's task. Several goroutines call it at once.
	Progress func(types.ObjectChange, types.PlanStep, types.Task)
}

// ChangeError says why a change of a plan has failed.
type ChangeError struct {
	Change types.ObjectChange
	Err    error
}

func (e *ChangeError) Error() string { return e.Change.Object + ": " + e.Err.Error() }

// Unwrap returns Err.
func (e *ChangeError) Unwrap() error { return e.Err }

// sideBySide is how many changes run at once.
const sideBySide = 16

// Run makes all changes, also those that lose data, and waits for them. It stops after the first stage in
// which any fail, and returns a [ChangeError] for each. To continue, apply a new plan.
func (a Apply) Run(ctx context.Context, c *Client) error {
	if len(a.Plan.Problems) > 0 {
		return &a.Plan.Problems[0].Cause
	}
	for rest := a.Plan.Changes; len(rest) > 0; {
		size := slices.IndexFunc(rest, func(o types.ObjectChange) bool { return o.Stage != rest[0].Stage })
		if size < 0 {
			size = len(rest)
		}
		if err := a.runStage(ctx, c, rest[:size]); err != nil {
			return err
		}
		rest = rest[size:]
	}
	return nil
}

func (a Apply) runStage(ctx context.Context, c *Client, changes []types.ObjectChange) error {
	specs, errs := make([]types.StepSpec, len(changes)), make([]error, len(changes))
	slots := make(chan struct{}, sideBySide)
	var running sync.WaitGroup
	for i, change := range changes {
		specs[i] = a.firstStep(change)
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			errs[i] = a.runChange(ctx, c, change, &specs[i])
		})
	}
	running.Wait()
	for i, change := range changes {
		// The plan has made the changes one after the other. A refused one may have needed what an earlier one frees or creates.
		if len(changes) > 1 && refused(errs[i]) {
			errs[i] = a.runChange(ctx, c, change, &specs[i])
		}
		if errs[i] != nil {
			errs[i] = &ChangeError{change, errs[i]}
		}
	}
	return errors.Join(errs...)
}

func (a Apply) firstStep(change types.ObjectChange) types.StepSpec {
	spec := types.StepSpec{
		Set: a.Set.Name, Action: change.Action,
		Document: change.Current, ObjectID: change.ObjectID, Origin: change.Origin, Adopts: change.Adopts,
	}
	if change.Document != nil {
		spec.Document = a.Set.Documents[*change.Document]
	}
	for _, step := range change.Steps {
		spec.Approved = append(spec.Approved, step.ID)
	}
	return spec
}

// runChange takes the remaining steps of a change, and keeps spec up to date.
func (a Apply) runChange(ctx context.Context, c *Client, change types.ObjectChange, spec *types.StepSpec) error {
	for {
		result, err := c.Files.Step(ctx, *spec)
		if err != nil || result.Step == nil {
			return err
		}
		spec.ObjectID, spec.UploadTaskID = result.ObjectID, ""
		spec.Approved = slices.DeleteFunc(spec.Approved, func(id string) bool { return id == result.Step.ID })
		if result.Task == nil {
			if a.Upload == nil || change.Document == nil {
				return errors.New("the plan uploads an image, but Apply.Upload is nil")
			}
			if result.Task, err = a.Upload(ctx, *change.Document); err != nil {
				return err
			}
			spec.UploadTaskID = result.Task.ID
		}
		if err := a.await(ctx, c, change, result); err != nil {
			return err
		}
	}
}

func (a Apply) await(ctx context.Context, c *Client, change types.ObjectChange, result *types.StepResult) error {
	report := func(t types.Task) {
		if a.Progress != nil {
			a.Progress(change, *result.Step, t)
		}
	}
	if report(*result.Task); result.Task.State == types.TaskCompleted {
		return nil
	}
	_, err := c.Tasks.Wait(ctx, result.Task.ID, report)
	return err
}
