// Package sidetask follows the work on a cluster that does not change its state: an action, a new
// login, larger disks, or a restart. Such work does not wait for the cluster to be ready, because it may be what
// mends the cluster.
//
// A task with a single step ends with that step. Any other belongs to the reconciler of clusters.
package sidetask

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// interval is the time between two checks of a step.
const interval = 500 * time.Millisecond

// Clusters gives access to the kinds of clusters, and to what these know.
type Clusters interface {
	KindOf(*model.Cluster) (kind.Kind, error)
	View(*model.Cluster) (kind.View, error)
}

// OperatorOf returns the operator of a cluster's kind, and the view for it.
func OperatorOf(from Clusters, cl *model.Cluster) (kind.Operator, kind.View, error) {
	k, err := from.KindOf(cl)
	if err != nil {
		return nil, kind.View{}, err
	}
	operator, err := operatorOf(k)
	if err != nil {
		return nil, kind.View{}, err
	}
	v, err := from.View(cl)
	return operator, v, err
}

func operatorOf(k kind.Kind) (kind.Operator, error) {
	operable, ok := k.(kind.Operable)
	if !ok {
		return nil, model.Errorf(model.CodeUnsupported, "clusters of type %s have no data disks, actions or logins", k.Type())
	}
	return operable.Operator(), nil
}

// Check reports on a step.
type Check func(kind.Kind, kind.View) (kind.Progress, error)

// AskOperator returns a Check for a step that only kinds with an operator have.
func AskOperator(check func(kind.Operator, kind.View) (kind.Progress, error)) Check {
	return func(k kind.Kind, v kind.View) (kind.Progress, error) {
		operator, err := operatorOf(k)
		if err != nil {
			return kind.Progress{}, err
		}
		return check(operator, v)
	}
}

// Follower keeps one step of tasks up to date. It implements reconcile.Noun for the ids of those tasks.
type Follower struct {
	tasks.Base
	Clusters Clusters
	// Step is the operation of the step.
	Step string
	// Limit, if set, is how long the step may take.
	Limit time.Duration
	// Act, if set, runs before each Check. An error for users fails the step.
	Act   func(context.Context, tasks.Writer, kind.View) error
	Check Check
	// End, if set, runs in the transaction that ends the step.
	End func(*store.Tx, *model.Cluster) error
}

// Name implements reconcile.Noun.
func (f Follower) Name() string { return strings.ReplaceAll(strings.ToLower(f.Step), "_", "-") }

// Place implements reconcile.Noun. The owner of the cluster knows best which nodes are silent.
func (f Follower) Place(id string) (string, bool) {
	t, err := store.Tasks.Get(f.Store, id)
	if err != nil {
		return "", false
	}
	return t.Entity.ID, true
}

// IDs implements reconcile.Noun.
func (f Follower) IDs() (ids []string, err error) {
	all, _, err := store.Tasks.List(f.Store, store.Query{})
	for _, t := range all {
		if f.follows(t) {
			ids = append(ids, t.ID)
		}
	}
	return ids, err
}

// Watch implements reconcile.Noun.
func (f Follower) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Tasks, func(e store.Event[model.Task]) {
		if e.New != nil && f.follows(e.New) {
			w.Wake(e.ID)
		}
	})
}

func (f Follower) follows(t *model.Task) bool {
	isOpen := func(s model.Step) bool { return s.Operation == f.Step && !s.State.Finished() }
	return t.Entity.Kind == "cluster" && !t.State.Finished() && slices.ContainsFunc(t.Steps, isOpen)
}

// Reconcile implements reconcile.Noun.
func (f Follower) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	t, err := store.Tasks.Get(f.Store, id)
	if err != nil || !f.follows(t) {
		return 0, store.IgnoreNotFound(err)
	}
	p, err := f.progress(ctx, w, t)
	if err != nil {
		return 0, err
	}
	return interval, w.Update(ctx, func(tx *store.Tx) error { return f.record(tx, id, p) })
}

func (f Follower) progress(ctx context.Context, w tasks.Writer, t *model.Task) (p kind.Progress, err error) {
	cl, err := store.Clusters.Get(f.Store, t.Entity.ID)
	switch {
	case errors.Is(err, store.ErrNotFound), err == nil && cl.State == model.ClusterPendingDelete:
		return Failed(model.Errorf(model.CodeConcurrentTask, "the cluster is being deleted")), nil
	case err != nil:
		return p, err
	}
	k, err := f.Clusters.KindOf(cl)
	if err != nil {
		return p, err
	}
	v, err := f.Clusters.View(cl)
	if err != nil {
		return p, err
	}
	if f.Act != nil {
		err = f.Act(ctx, w, v)
	}
	if cause, ok := errors.AsType[*model.Error](err); ok {
		return Failed(cause), nil
	} else if err != nil {
		return p, err
	}

	p, err = f.Check(k, v)
	if overdue := f.Limit > 0 && f.Now()-t.QueuedTime > f.Limit.Milliseconds(); overdue && !p.State.Finished() {
		p = Failed(model.Errorf(model.CodeNodeStepFailed, "the change has not reached all nodes in %.0f minutes: %s", f.Limit.Minutes(), p.Message).
			WithAction("Pleiad keeps trying; 'pleiad cluster check %s' shows what is wrong", cl.Name))
	}
	return p, err
}

// Failed returns the progress of a step that has failed.
func Failed(cause *model.Error) kind.Progress {
	return kind.Progress{State: model.TaskError, Error: cause}
}

func (f Follower) record(tx *store.Tx, id string, p kind.Progress) error {
	t, err := store.Tasks.Get(tx, id)
	if err != nil || !f.follows(t) || !tasks.SetStep(t, f.Step, p.State, p.Message, p.Error, f.Now()) {
		return store.IgnoreNotFound(err)
	}
	if p.State.Finished() && len(t.Steps) == 1 {
		t.Steps[0].Warnings = append(t.Steps[0].Warnings, p.Warnings...)
		tasks.Finish(t, f.Now())
	}
	if err := store.Tasks.Put(tx, t); err != nil || !p.State.Finished() || f.End == nil {
		return err
	}
	cl, err := store.Clusters.Get(tx, t.Entity.ID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	return f.End(tx, cl)
}
