package wizard

import (
	"context"
	"errors"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

// Result names what the wizard has created or found.
type Result struct {
	TenantID, ProjectID string
	ClusterID           string // empty if the plan has no cluster
	ClusterType         string // of the node image
}

// run is the state that the steps share during one call of Run.
type run struct {
	Wizard
	plan   Plan // with the answers so far
	server *Server

	subnetID  string // empty if the default subnet applies
	nodeImage *types.Image
	result    Result
}

// Run creates the parts of the plan that the server does not have. After an error, whatever it has
// created stays.
func (w Wizard) Run(ctx context.Context, plan Plan) (Result, error) {
	server, err := w.Login.Connect(ctx)
	if err != nil {
		return Result{}, err
	}
	r := &run{Wizard: w, plan: plan, server: server}
	if err := r.checkPlan(ctx); err != nil {
		return Result{}, err
	}
	steps := []struct {
		title string
		run   func(context.Context) error
	}{
		{"Administrator", r.ensureAdministrator},
		{"Host", hostStep{r}.ensureHost},
		{"Subnet", subnetStep{r}.ensureSubnet},
		{"Node image", imageStep{r}.ensureImage},
		{"Tenant and project", projectStep{r}.ensureProject},
		{"Cluster", clusterStep{r}.ensureCluster},
	}
	for i, step := range steps {
		r.Terminal.Say("\n[%d/%d] %s", i+1, len(steps), step.title)
		if err := r.attempt(ctx, step.run); err != nil {
			if i > 0 {
				r.Terminal.Hint(`The setup has stopped. What it has created stays; "pleiad setup" continues from here.`)
			}
			return Result{}, err
		}
	}
	return r.result, nil
}

func (r *run) ensureAdministrator(ctx context.Context) error {
	wasLoggedIn := r.server.Status != nil
	if err := r.Login.EnsureAdministrator(ctx); err != nil || wasLoggedIn {
		return err
	}
	return r.checkPlan(ctx) // the server would not say what it has before the login
}

// attempt runs a step. If it fails, a person can repeat it with other answers.
func (r *run) attempt(ctx context.Context, step func(context.Context) error) error {
	for before := r.plan; ; r.plan = before {
		err := r.refresh(ctx)
		if err == nil {
			err = step(ctx)
		}
		if err == nil || !r.Terminal.Interactive() {
			return err
		}
		if err := r.Terminal.OfferRetry(err); err != nil {
			return err
		}
	}
}

// refresh asks the server what is missing, unless there is no login yet.
func (r *run) refresh(ctx context.Context) error {
	if r.server.Status == nil {
		return nil
	}
	status, err := lookup.SetupStatus(ctx, r.server.API, r.plan.Image.ClusterType())
	if err == nil {
		r.server.Status = status
	}
	return err
}

func (r *run) done(step string) bool { return lookup.SetupStep(r.server.Status, step).Done }

// skip says why a step has nothing to do.
func (r *run) skip(step string) error {
	r.Terminal.Say("%s", r.server.SkipText(step))
	return nil
}

// blocked returns the error for a step that is not done although its object exists.
func (r *run) blocked(id string) error {
	step := lookup.SetupStep(r.server.Status, id)
	if step.Command != "" {
		step.Action = "run " + step.Command
	}
	return clierr.WithAction(errors.New(notation.OneLine(step.Message)), step.Action)
}

// await waits for the task that a call returned, and returns the id of its object.
func (r *run) await(ctx context.Context, task *types.Task, err error) (string, error) {
	if err != nil {
		return "", err
	}
	return r.Progress.Await(ctx, *task)
}

// awaitEarlier waits for the tasks of an operation that an interrupted setup has left running.
func (r *run) awaitEarlier(ctx context.Context, operation string) error {
	for _, state := range []types.TaskState{types.TaskQueued, types.TaskStarted} {
		running, err := r.server.API.Tasks.List(ctx, client.Filter{Field: "state", Value: string(state)})
		if err != nil {
			return err
		}
		for _, task := range running {
			if task.Operation != operation {
				continue
			}
			if _, err := r.Progress.Await(ctx, task); err != nil {
				return err
			}
		}
	}
	return r.refresh(ctx)
}
