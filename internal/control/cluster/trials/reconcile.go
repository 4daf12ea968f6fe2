package trials

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// interval is how often a step looks again if nothing wakes it.
const interval = 2 * time.Second

// Reconciler carries out trials.
type Reconciler struct {
	*clusters.Core
	// URLs returns where a node reaches the servers.
	URLs func(nodeID string) []string
	// Dial connects to a node's floating address.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Name implements reconcile.Noun.
func (Reconciler) Name() string { return "trial" }

// Place implements reconcile.Noun. The owner of a host copies its images.
func (r Reconciler) Place(id string) (string, bool) {
	t, err := records.Get(r.Store, id)
	if err != nil {
		return "", false
	}

	return t.HostID, true
}

// IDs implements reconcile.Noun.
func (r Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, records, func(t *trial) string { return t.ID })
}

// Watch implements reconcile.Noun.
func (r Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, records, func(e store.Event[trial]) {
		if e.New != nil && (e.Old == nil || e.Old.TaskID != e.New.TaskID) {
			w.Restart(e.ID) // a cancellation interrupts the copy of the image
		}
	})

	wake := func(projectID string) {
		if _, err := records.Get(r.Store, projectID); err == nil {
			w.Wake(projectID)
		}
	}
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if v := cmp.Or(e.New, e.Old); v != nil && v.Solo {
			wake(v.ProjectID)
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		if d := cmp.Or(e.New, e.Old); d != nil && d.IsScratch() {
			wake(d.ProjectID)
		}
	})
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if count, _ := records.Count(r.Store, store.Query{}); count == 0 { // it fails only for an unknown index
			return
		}
		if v, err := store.VMs.Get(r.Store, e.ID); err == nil {
			wake(v.ProjectID)
		}
	})
}

// outcome is the result of one pass over a step.
type outcome struct {
	state model.TaskState
	// text says what the step has shown, or what it waits for.
	text string
	// problem is why the step has failed. In a completed one, it is a warning.
	problem *model.Error
}

func waiting(text string) outcome       { return outcome{state: model.TaskStarted, text: text} }
func passed(text string) outcome        { return outcome{state: model.TaskCompleted, text: text} }
func failed(cause *model.Error) outcome { return outcome{state: model.TaskError, problem: cause} }

// step is a step of a trial's task. try is safe to repeat, and returns an error only if that may help.
type step struct {
	name string
	try  func(*pass, context.Context) (outcome, error)
}

var steps = []step{
	{model.StepTrialImage, (*pass).copyImage},
	{model.StepTrialStart, (*pass).startNode},
	{model.StepTrialReport, (*pass).hearNode},
	{model.StepTrialDisk, (*pass).writeDisk},
	{model.StepTrialFloating, (*pass).reachFloating},
	{model.StepTrialDelete, (*pass).deleteAll},
}

func stepNames() (names []string) {
	for _, s := range steps {
		names = append(names, s.name)
	}

	return names
}

// pass is one look at a step of a trial.
type pass struct {
	Reconciler
	w     *reconcile.Writer
	trial *trial
	// host and node are nil if they do not exist.
	host *model.Host
	node *model.VM
	// age is that of the step.
	age time.Duration
}

// Reconcile implements reconcile.Noun.
func (r Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	for {
		t, err := records.Get(r.Store, id)
		if err != nil {
			return 0, store.IgnoreNotFound(err)
		}

		p := &pass{Reconciler: r, w: w, trial: t}
		p.host, _ = store.Hosts.Get(r.Store, t.HostID) // check reports that it is gone
		p.node, _ = store.VMs.Get(r.Store, t.NodeID)   // likewise
		current := p.currentStep()

		result, err := p.try(ctx, current)
		if err != nil || ctx.Err() != nil {
			return 0, cmp.Or(err, ctx.Err())
		}

		if err := p.record(ctx, current, result); err != nil || !result.state.Finished() {
			return interval, err
		}
	}
}

// currentStep returns the first step that has not ended, or the last one after a failure. It also sets the age.
func (p *pass) currentStep() step {
	last := steps[len(steps)-1]
	task, err := store.Tasks.Get(p.Store, p.trial.TaskID)
	if err != nil || task.State.Finished() {
		return last
	}

	i := slices.IndexFunc(task.Steps, func(s model.Step) bool { return s.State != model.TaskCompleted })
	if i < 0 || task.Steps[i].State == model.TaskError || task.Steps[i].Operation == last.name {
		return last
	}
	if started := task.Steps[i].StartedTime; started != 0 {
		p.age = time.Duration(p.Now()-started) * time.Millisecond
	}

	return steps[i]
}

// try turns the errors that are meant for users into the step's failure.
func (p *pass) try(ctx context.Context, s step) (outcome, error) {
	var result outcome
	err := p.check(s)
	if err == nil {
		result, err = s.try(p, tasks.ForStaff(ctx))
	}

	if cause, isForUsers := errors.AsType[*model.Error](err); isForUsers && s.name != model.StepTrialDelete {
		return failed(cause), nil
	}

	return result, err
}

// check returns an error if another operation has taken away what a step needs.
func (p *pass) check(s step) error {
	switch {
	case s.name == model.StepTrialDelete:
		return nil
	case p.host == nil:
		return model.Errorf(model.CodeHostNotFound, "the host was deleted")
	case p.host.State != model.HostReady:
		return checkReady(p.host)
	case p.trial.NodeID != "" && (p.node == nil || p.node.Deleting):
		return model.Errorf(model.CodeVMNotFound, "the trial node was deleted").WithAction("start the trial again")
	}

	return nil
}

// record shows an outcome in the trial's task. The end of the last step ends the task, and the trial.
func (p *pass) record(ctx context.Context, s step, result outcome) error {
	isEnd := s.name == model.StepTrialDelete && result.state.Finished()
	result.problem = p.masked(result.problem)

	return p.w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		tx.Frees()
		now, err := records.Get(tx, p.trial.ID)
		if err != nil || now.TaskID != p.trial.TaskID {
			return store.IgnoreNotFound(err)
		}
		if isEnd {
			if err := forget(tx, now); err != nil {
				return err
			}
		}

		task, err := store.Tasks.Get(tx, now.TaskID)
		if err != nil || task.State.Finished() || !p.show(task, s, result) {
			return store.IgnoreNotFound(err)
		}
		if isEnd {
			tasks.Finish(task, p.Now())
		}

		return store.Tasks.Put(tx, task)
	})
}

// show reports whether it has changed the task.
func (p *pass) show(task *model.Task, s step, result outcome) bool {
	if result.state == model.TaskError || result.problem == nil {
		return tasks.SetStep(task, s.name, result.state, result.text, result.problem, p.Now())
	}

	i := slices.IndexFunc(task.Steps, func(o model.Step) bool { return o.Operation == s.name })
	task.Steps[i].Warnings = []model.Error{*result.problem}

	return tasks.SetStep(task, s.name, result.state, result.text, nil, p.Now())
}

// masked returns an error without the host's password and other secrets, because people pass the report of a trial on.
func (p *pass) masked(cause *model.Error) *model.Error {
	if cause == nil {
		return nil
	}

	var known []string
	if secret, err := store.Secrets.Get(p.Store, p.trial.HostID); err == nil {
		for _, value := range secret.Values {
			known = append(known, string(value))
		}
	}
	masker := mask.New(known)

	clean := model.Errorf(cause.Code, "%s", masker.Text(cause.Message)).WithAction("%s", masker.Text(cause.Action))
	for key, value := range cause.Data {
		clean = clean.With(key, masker.Text(value))
	}

	return clean
}

// change updates the trial in a transaction. It fails if the trial has changed since the pass began, as a cancellation does.
func (p *pass) change(tx *store.Tx, update func(*trial)) error {
	now, err := records.Get(tx, p.trial.ID)
	if err != nil {
		return err
	}
	if *now != *p.trial {
		return errors.New("the trial has changed")
	}

	update(now)

	return records.Put(tx, now)
}
